// The reset of a group's offsets, and its deletion; see changes.h. A reset commits the offsets that
// the preview showed, so "to the end" skips no record that came while the visitor read it.
#include <fmt/format.h>

#include <ranges>

#include "client/reset/offset_reset.h"
#include "client/share_groups.h"
#include "services/console/changes.h"

namespace kronika::web {
namespace {

constexpr std::size_t kResetPartitionsMax = 20'000;  // their offsets fit into the body of a request

Result<client::SeekTarget> TargetOf(const Form& form) {
  using enum client::SeekTarget::To;
  if (form.from == "oldest") return client::SeekTarget{.to = kEarliest};
  if (form.from == "newest") return client::SeekTarget{.to = kLatest};
  if (form.from == "offset" && form.at)
    return client::SeekTarget{.to = kOffset, .number = *form.at};
  if (form.from == "time" && form.at) return client::SeekTarget{.to = kTime, .number = *form.at};
  return Fail(ErrorCode::kInvalidArgument,
              "oldest or newest is expected, or offset or time with 'at'", "parameter 'from'");
}

Result<client::GroupKind> KindOfIdleGroup(client::Coordinator& coordinator, Inquiry& inquiry) {
  KRONIKA_ASSIGN(const auto info, client::DescribeGroup(coordinator, inquiry.CallDeadline()));
  KRONIKA_TRY(client::RequireNoMembers(info));
  return info.kind;
}

Status DescribeTopicsToReset(const Form& form, client::Coordinator& coordinator,
                             client::GroupKind kind, Inquiry& inquiry) {
  if (!form.topic.empty()) return inquiry.DescribeTopic(form.topic);
  KRONIKA_ASSIGN(const auto committed,
                 client::FetchGroupOffsets(coordinator, kind, inquiry.CallDeadline()));
  if (committed.empty())
    return Fail(ErrorCode::kNotFound, "the group has no committed offsets; specify a topic");
  std::set<std::string> topics;
  for (const auto& [where, offset] : committed) topics.insert(where.topic);
  return inquiry.Describe(std::vector(topics.begin(), topics.end()));
}

struct Previewed {
  std::map<std::string, std::string> topic_ids;
  client::CommittedOffsets offsets;
};

Status RequireSameTopics(const Previewed& previewed, Inquiry& inquiry) {
  const auto topics = std::views::keys(previewed.topic_ids);
  KRONIKA_TRY(inquiry.Describe(std::vector<std::string>(topics.begin(), topics.end())));
  for (const auto& [topic, id] : previewed.topic_ids) KRONIKA_TRY(inquiry.RequireId(topic, id));
  return {};
}

Result<Previewed> PreviewedOf(const Form& form) {
  const auto malformed = Fail(ErrorCode::kInvalidArgument, "the offsets of a preview are expected",
                              "parameter 'value'");
  Previewed out;
  for (const auto& [topic, list] : form.pairs) {
    if (!list || !list->contains(':') || topic.size() > kTopicBytesMax) return malformed;
    const std::size_t colon = list->find(':');
    out.topic_ids[topic] = list->substr(0, colon);
    for (const auto part : std::views::split(std::string_view(*list).substr(colon + 1), '_')) {
      const std::string_view pair(part.begin(), part.end());
      const std::size_t dot = pair.find('.');
      const auto partition = ParseNatural(pair.substr(0, dot));
      const auto offset = dot == pair.npos ? std::nullopt : ParseNatural(pair.substr(dot + 1));
      if (!partition || *partition > INT32_MAX || !offset ||
          out.offsets.size() == kResetPartitionsMax)
        return malformed;
      out.offsets[{topic, static_cast<std::int32_t>(*partition)}] = {.offset = *offset};
    }
  }
  if (out.offsets.empty()) return malformed;
  return out;
}

}  // namespace

Status PreviewReset(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_ASSIGN(const auto target, TargetOf(form));
  if (form.partition && form.topic.empty())
    return Fail(ErrorCode::kInvalidArgument, "name the topic of this partition");
  std::vector<client::TopicChoice> choices;
  if (!form.topic.empty()) choices.push_back({.topic = form.topic});
  if (form.partition) choices.front().partitions = {static_cast<std::int32_t>(*form.partition)};
  client::Coordinator coordinator(inquiry.cluster(), form.group);
  KRONIKA_ASSIGN(const auto kind, KindOfIdleGroup(coordinator, inquiry));
  // The ids come first, so that an old topic's offsets never go with a new topic's id.
  KRONIKA_TRY(DescribeTopicsToReset(form, coordinator, kind, inquiry));
  KRONIKA_ASSIGN(const auto moves,
                 client::PlanReset(coordinator, kind, choices, target, inquiry.CallDeadline()));
  if (moves.size() > kResetPartitionsMax) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the reset covers more than {} partitions; choose a topic, or use "
                            "`kronika group reset-offsets`",
                            kResetPartitionsMax));
  }
  out.Objects("offsets", moves, [&](const client::OffsetMove& each) {
    out.Set("topic", each.where.topic);
    out.Set("id", inquiry.IdOf(each.where.topic));
    out.Set("partition", each.where.partition);
    out.Set("from", each.from);
    out.Set("to", each.to);
  });
  return {};
}

Status ResetOffsets(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmed(form, form.group));
  KRONIKA_ASSIGN(const auto previewed, PreviewedOf(form));
  const auto& offsets = previewed.offsets;
  client::Coordinator coordinator(inquiry.cluster(), form.group);
  KRONIKA_ASSIGN(const auto kind, KindOfIdleGroup(coordinator, inquiry));
  KRONIKA_TRY(RequireSameTopics(previewed, inquiry));
  KRONIKA_ASSIGN(const auto refused,
                 client::SetGroupOffsets(coordinator, kind, offsets, inquiry.CallDeadline()));
  for (const auto& [where, code] : refused) {
    const Error why = client::FromKafka(code, where.Describe());
    if (refused.size() == offsets.size()) return std::unexpected(why);
    inquiry.Note(Sentence(why));
  }
  out.Set("changed", offsets.size() - refused.size());
  return {};
}

Status DeleteGroup(const Question& question, Inquiry& inquiry, Json&) {
  KRONIKA_TRY(RequireConfirmed(question.form, question.form.group));
  client::Coordinator coordinator(inquiry.cluster(), question.form.group);
  return client::DeleteGroup(coordinator, inquiry.CallDeadline());
}

}  // namespace kronika::web

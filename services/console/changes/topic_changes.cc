// The changes of topics; see changes.h.
#include "client/admin/topic_changes.h"

#include <fmt/format.h>

#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/admin/trim.h"
#include "metadata/configs/topic_policy.h"
#include "services/console/changes.h"

namespace kronika::web {
namespace {

Status RequireConfirmedTopic(const Form& form, Inquiry& inquiry) {
  KRONIKA_TRY(RequireConfirmed(form, form.topic));
  KRONIKA_TRY(RequireNotInternal(form.topic));
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  return inquiry.RequireId(form.topic, form.id);
}

}  // namespace

Status CreateTopic(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireNotInternal(form.topic));
  client::NewTopic topic{
      .name = form.topic,
      .partitions = static_cast<std::int32_t>(form.partitions.value_or(-1)),
      .replication_factor = static_cast<std::int16_t>(form.replicas.value_or(-1))};
  for (const auto& [name, value] : form.pairs) topic.configs.emplace_back(name, value.value_or(""));
  return client::CreateTopic(inquiry.cluster(), topic);
}

Status AlterTopic(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmedTopic(form, inquiry));
  if (form.pairs.empty()) return Fail(ErrorCode::kInvalidArgument, "a config name is required");
  std::vector<client::ConfigEdit> edits;
  edits.reserve(form.pairs.size());
  for (const auto& [name, value] : form.pairs) edits.push_back({name, value});
  return client::AlterConfigs(inquiry.cluster(), client::ConfigOwner::Topic(form.topic), edits,
                              false);
}

Status SetTopicPolicy(const Question& question, Inquiry& inquiry, Json&) {
  if (question.form.pairs.size() != 1)
    return Fail(ErrorCode::kInvalidArgument, "the name of one policy is required");
  const auto& [name, rules] = question.form.pairs.front();
  return client::AlterConfigs(inquiry.cluster(), {.kind = client::ConfigOwner::Kind::kAllBrokers},
                              {{std::string(metadata::kTopicPolicyPrefix) + name, rules}}, false);
}

Status AddPartitions(const Question& question, Inquiry& inquiry, Json&) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmedTopic(form, inquiry));
  return client::AddPartitions(inquiry.cluster(), form.topic,
                               static_cast<std::int32_t>(form.partitions.value_or(0)), false);
}

Status DeleteTopic(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(RequireConfirmedTopic(form, inquiry));
  KRONIKA_ASSIGN(const auto terms, client::ReadDeletionTerms(inquiry.cluster()));
  if (const std::string why = terms.WhyUnexpectedlyFinal(form.topic);
      !why.empty() && !form.permanent) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the deletion could not be undone, because {}; select \"Delete "
                            "permanently\" to proceed",
                            why));
  }
  KRONIKA_ASSIGN(
      const auto kept,
      client::RemoveTopic(inquiry.cluster(), inquiry.info().topics.front(), form.permanent));
  if (kept) out.Set("until_ms", kept->until_ms);
  return {};
}

Status UndeleteTopic(const Question& question, Inquiry& inquiry, Json&) {
  KRONIKA_ASSIGN(const auto deleted, client::ListHiddenTopics(inquiry.cluster()));
  for (const auto& each : deleted) {
    if (each.id.ToString() == question.form.id)
      return client::UndeleteTopic(inquiry.cluster(), each, question.form.topic);
  }
  return Fail(
      ErrorCode::kNotFound,
      "this topic is not among the deleted ones: it was already restored or permanently deleted");
}

Status EmptyTopic(const Question& question, Inquiry& inquiry, Json&) {
  const std::string& topic = question.form.topic;
  KRONIKA_TRY(RequireConfirmedTopic(question.form, inquiry));
  // Fixed offsets, so that a retry deletes nothing that was produced meanwhile.
  KRONIKA_ASSIGN(const auto ends, client::ListOffsets(inquiry.cluster(), topic, client::kEndOfLog,
                                                      inquiry.CallDeadline()));
  const auto results =
      client::TrimPartitions(inquiry.cluster(), topic, ends, inquiry.CallDeadline());
  for (const auto& [partition, result] : results) {
    if (result.error.empty()) continue;
    const std::string& why = result.error;
    const bool everywhere =
        std::ranges::all_of(results, [&](const auto& each) { return each.second.error == why; });
    if (everywhere && result.denied) return Fail(ErrorCode::kDenied, why);
    if (everywhere && result.refused) return Fail(ErrorCode::kInvalidArgument, why);
    return Fail(ErrorCode::kUnavailable, why, fmt::format("partition {}", partition));
  }
  return {};
}

}  // namespace kronika::web

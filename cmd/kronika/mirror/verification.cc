// `kronika mirror verify`; see verification.h.
#include "cmd/kronika/mirror/verification.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plural.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kronika/mirror/invocation.h"
#include "cmd/kronika/mirror/report_view.h"
#include "services/mirror/inspect_compare.h"

namespace kronika::cmd::mirrors {
namespace {

namespace inspect = mirror::inspect;

constexpr std::size_t kStepRangesMax = 1000;
constexpr client::Milliseconds kProgressInterval{10'000};

Result<std::vector<inspect::VerifyRange>> CopiedRanges(const broker::MirrorTopicReport& topic) {
  std::vector<inspect::VerifyRange> out;
  for (std::int32_t number = 0; const auto& partition : topic.partitions) {
    if (partition.copied_end < 0) {
      return Fail(ErrorCode::kUnavailable,
                  "the partition has no leader; see `kronika cluster health`",
                  fmt::format("{}-{}", topic.name, number));
    }
    std::int64_t stable = std::min(partition.copied_end, partition.stable_offset);
    // The source may have committed a transaction that the end of the mirror aborted.
    for (const auto& open : partition.transactions) stable = std::min(stable, open.first_offset);
    out.push_back({.partition = number++, .to = partition.copied_end, .stable_to = stable});
  }
  return out;
}

Result<inspect::VerifyRequest::Response> TakeStep(const VerifyCall& step,
                                                  const inspect::VerifyRequest& request) {
  auto results = step(request);
  if (results && (results->empty() || results->size() > request.ranges.size()))
    return Fail(ErrorCode::kCorruption, "the broker responded for other partitions than requested");
  return results;
}

// Either log may have compacted a record away because of one that came after the compared range.
Status SupersedeByLaterKeys(const VerifyCall& step, const Uuid& topic,
                            const inspect::VerifyRange& compared, inspect::KeyFold& fold) {
  for (const inspect::Side side : {inspect::Side::kSource, inspect::Side::kMirror}) {
    inspect::VerifyRange rest{compared.partition, compared.from, INT64_MAX, INT64_MAX};
    while (fold.FirstDifference()) {
      KRONIKA_ASSIGN(const auto results, TakeStep(step, {topic, side, {rest}}));
      const inspect::VerifiedRange& read = results.front();
      fold.Supersede(read.keys);
      if (read.finished()) break;
      rest = {compared.partition, read.next, read.to, read.to};
    }
  }
  return {};
}

// The comparison of all but the records.
struct OtherFindings {
  mirror::control::Differences differences;
  std::vector<std::string> problems;  // each makes the mirror differ
  std::vector<std::string> notes;
};

Result<OtherFindings> CompareOthers(const Invocation& call, const metadata::MirrorLink& link) {
  using mirror::control::Effect;
  const inspect::CompareRequest request{
      .link = link, .topics = call.arguments.List("--topic"), .reads_producers = true};
  KRONIKA_ASSIGN(auto response, call.admin.Inspect(request));
  OtherFindings out{.differences = response.differences, .notes = std::move(response.problems)};
  // A new topic takes a moment to appear, like a new record.
  mirror::control::Differences new_topics;
  mirror::control::Differences erased;
  mirror::control::Differences others;
  for (const auto& each : out.differences) {
    using enum mirror::control::DifferenceKind;
    auto& part = each.kind == kErasedRecords ? erased : others;
    (each.kind == kTopicMissing ? new_topics : part).push_back(each);
  }
  out.problems = DescribeDifferences(erased, Effect::kDeletes);
  std::ranges::move(DescribeDifferences(new_topics, Effect::kBlocks),
                    std::back_inserter(out.notes));
  for (const Effect effect : {Effect::kBlocks, Effect::kLoses})
    std::ranges::move(DescribeDifferences(others, effect), std::back_inserter(out.problems));
  for (const Effect effect :
       {Effect::kDeletes, Effect::kPending, Effect::kRestarts, Effect::kStays, Effect::kLeftOut})
    std::ranges::move(DescribeDifferences(others, effect), std::back_inserter(out.notes));
  return out;
}

std::string_view VerdictText(bool equal, const mirror::control::Differences& differences) {
  if (!equal) return "the mirror differs";
  const auto is_deleted = [](const auto& each) { return IsDeletedAtSource(each.kind); };
  return std::ranges::any_of(differences, is_deleted)
             ? "they are equal, and the mirror has older ones too"
             : "no differences";
}

}  // namespace

Result<TopicVerdict> VerifyTopic(const broker::MirrorTopicReport& topic, const VerifyCall& step) {
  KRONIKA_ASSIGN(auto ranges, CopiedRanges(topic));
  TopicVerdict out;
  inspect::KeyFold fold;
  for (std::span left(ranges); !left.empty();) {
    const auto asked = left.first(std::min(left.size(), kStepRangesMax));
    KRONIKA_ASSIGN(const auto results,
                   TakeStep(step, {.topic = topic.id, .ranges = {asked.begin(), asked.end()}}));
    for (const inspect::VerifiedRange& result : results) {
      inspect::VerifyRange& range = left.front();
      if (result.from > range.from) fold = {};  // retention has overtaken the comparison
      fold.Apply(result.keys);
      out.records += result.records;
      range.from = result.next;
      if (!result.finished()) break;
      if (!result.difference) KRONIKA_TRY(SupersedeByLaterKeys(step, topic.id, range, fold));
      if (const auto first = result.difference ? result.difference : fold.FirstDifference())
        out.differences[range.partition] = *first;
      fold = {};
      left = left.subspan(1);
    }
  }
  return out;
}

Result<int> VerifyLink(const Invocation& call) {
  KRONIKA_ASSIGN(const auto link, call.admin.Link(call.name));
  KRONIKA_ASSIGN(const auto topics, SelectTopics(link, call.arguments.List("--topic")));
  Table differences({{"TOPIC", "topic"},
                     {"PARTITION", "partition", CellKind::kNumber},
                     {"OFFSET", "offset", CellKind::kNumber},
                     {"FIRST-DIFFERENCE", "text"}});
  std::size_t partitions = 0;
  std::int64_t records = 0;
  client::Moment next_notice = client::Now() + kProgressInterval;
  for (const auto& topic : topics) {
    const auto step = [&](const inspect::VerifyRequest& request) {
      if (client::Now() >= next_notice) {
        const inspect::VerifyRange& range = request.ranges.front();
        PrintMessage(
            fmt::format("comparing {}-{} at offset {}", topic.name, range.partition, range.from));
        next_notice = client::Now() + kProgressInterval;
      }
      return call.admin.Inspect(request);
    };
    KRONIKA_ASSIGN(const auto verdict, VerifyTopic(topic, step));
    partitions += topic.partitions.size();
    records += verdict.records;
    for (const auto& [number, first] : verdict.differences)
      differences.Add(
          {topic.name, std::to_string(number), std::to_string(first.offset), first.text});
  }
  KRONIKA_ASSIGN(const auto others, CompareOthers(call, link.link));
  const bool equal = differences.empty() && others.problems.empty();
  if (ForPeople(call.format)) {
    if (!differences.empty()) Print(call.format, differences);
    for (const std::string& note : others.notes) PrintLine("note: " + Printable(note));
    for (const std::string& text : others.problems) PrintLine("problem: " + Printable(text));
    PrintLine(fmt::format("Compared {} in {}: {}.", Plural(records, "record"),
                          Plural(partitions, "partition"), VerdictText(equal, others.differences)));
  } else {
    kafka::JsonText json;
    json.BeginObject();
    AddField(json, "link", call.name);
    AddField(json, "partitions", partitions);
    AddField(json, "records", records);
    AddField(json, "differences", differences);
    AddField(json, "other_differences", DifferencesTable(others.differences));
    AddList(json, "problems", others.problems);
    AddList(json, "notes", others.notes);
    json.EndObject();
    PrintDocument(call.format, json.Take());
  }
  return equal ? kExitOk : kExitUnhealthy;
}

}  // namespace kronika::cmd::mirrors

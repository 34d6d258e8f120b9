// See queue_reader.h.
#include "cmd/verify/queue_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>

#include "base/text/parse_number.h"
#include "client/admin/admin.h"
#include "client/share_groups.h"
#include "cmd/verify/committed_reader.h"
#include "cmd/verify/queue_load.h"

namespace kronika::verify {
namespace {

using GroupStarts = std::map<Place, std::int64_t>;

// The partitions in which the group is not known to be at the end.
Result<Findings> FindUndrained(client::Cluster& cluster, const QueueRun& run,
                               const GroupStarts& starts, client::Moment deadline) {
  Findings out;
  for (const Role role : kQueueRoles) {
    const std::string topic = TopicOf(run.name, role);
    KRONIKA_ASSIGN(const auto ends,
                   client::ListOffsets(cluster, topic, client::kEndOfLog, deadline));
    for (const auto& [partition, end] : ends) {
      const auto found = starts.find({role, partition});
      const std::int64_t start = found == starts.end() ? -1 : found->second;
      if (std::max<std::int64_t>(start, 0) >= end) continue;
      out.Add({.kind = FindingKind::kHanging,
               .partition = partition,
               .offset = start,
               .text = fmt::format("the group is making no progress, and the partition ends at {}",
                                   end),
               .topic = topic});
    }
  }
  return out;
}

std::string_view DeadLetterHeader(const wal::RecordView& letter, std::string_view name) {
  for (const auto& header : wal::ParseHeaders(letter)) {
    if (header.key == fmt::format("__dlq.errors.{}", name))
      return AsText(header.value.value_or(Bytes{}));
  }
  return {};
}

bool TakeDeadLetter(const wal::RecordView& letter, QueueHistory& history) {
  const auto* role = std::ranges::find_if(kQueueRoles, [&](Role each) {
    return TopicOf(history.run.name, each) == DeadLetterHeader(letter, "topic");
  });
  const auto partition = ParseWhole<std::int32_t>(DeadLetterHeader(letter, "partition"));
  const auto offset = ParseWhole<std::int64_t>(DeadLetterHeader(letter, "offset"));
  const auto deliveries = ParseWhole<std::int64_t>(DeadLetterHeader(letter, "delivery.count"));
  if (role == std::end(kQueueRoles) || !partition || !offset || !deliveries ||
      DeadLetterHeader(letter, "group") != history.run.Group())
    return false;
  Seen seen = SeenOf(letter);
  seen.offset = *offset;
  history.records[{Place{*role, *partition}, *offset}].dead_letters.push_back({seen, *deliveries});
  return true;
}

}  // namespace

Result<std::vector<GroupPosition>> SamplePositions(client::Coordinator& group, const QueueRun& run,
                                                   HistoryFile& history) {
  client::Cluster& cluster = group.cluster();
  KRONIKA_ASSIGN(const auto told, client::DescribeShareOffsets(group, cluster.RequestDeadline()));
  std::vector<GroupPosition> out;
  for (const Role role : kQueueRoles) {
    const std::string topic = TopicOf(run.name, role);
    const auto starts =
        client::ListKnownOffsets(cluster, topic, client::kStartOfLog, client::Now());
    for (const auto& [partition, log_start] : starts.offsets) {
      const auto found = told.find({topic, partition});
      if (found == told.end() || found->second.start_offset < 0) continue;
      out.push_back({{role, partition}, found->second.start_offset, log_start});
      history.Add(PositionLine(out.back()));
    }
  }
  return out;
}

Result<Findings> DrainQueue(client::Cluster& cluster, const QueueRun& run,
                            client::Milliseconds settle, HistoryFile& history) {
  std::deque<QueueWorker> workers;
  for (const Role role : kQueueRoles) workers.emplace_back(cluster.options(), run, role, history);
  client::Coordinator group(cluster, run.Group());
  GroupStarts starts;
  for (client::Moment deadline = client::Now() + settle;;) {
    for (QueueWorker& worker : workers) {
      KRONIKA_ASSIGN(const auto held, worker.Poll({}));
      for (const auto& each : held) worker.Acknowledge(each, client::AcknowledgeType::kAccept);
      worker.Commit();
    }
    const auto positions = SamplePositions(group, run, history);
    if (!positions && (client::IsDenied(positions) || client::Now() >= deadline))
      return std::unexpected(positions.error());
    if (!positions) continue;
    for (const GroupPosition& each : *positions) {
      if (each.group_start <= starts[each.place]) continue;
      starts[each.place] = each.group_start;
      deadline = client::Now() + settle;
    }
    KRONIKA_ASSIGN(auto undrained, FindUndrained(cluster, run, starts, client::Now() + settle));
    if (!undrained.empty() && client::Now() < deadline) continue;
    for (QueueWorker& worker : workers) worker.Close();
    return undrained;
  }
}

Status ReadDeadLetters(client::Cluster& cluster, client::Milliseconds settle, QueueHistory& history,
                       Findings& findings) {
  const std::string topic = history.run.DeadLetterTopic();
  KRONIKA_ASSIGN(const auto ends,
                 client::ListOffsets(cluster, topic, client::kEndOfLog, client::Now() + settle));
  std::map<std::int32_t, std::int64_t> starts;
  for (const auto& [partition, end] : ends) starts[partition] = 0;
  client::TopicReader reader(cluster, topic, std::move(starts));
  reader.limits.wait_max = client::Milliseconds(0);
  const auto take = [&](std::int32_t partition, const auto&, const wal::RecordView& letter) {
    if (TakeDeadLetter(letter, history)) return;
    findings.Add({.kind = FindingKind::kUnexpected,
                  .partition = partition,
                  .offset = letter.offset,
                  .text = "its headers name no record of this run",
                  .topic = topic});
  };
  const auto is_read = [&](const auto& at) { return at.second >= ends.at(at.first); };
  while (!std::ranges::all_of(reader.positions(), is_read)) {
    KRONIKA_TRY(reader.Round(take));
    if (auto stuck = reader.StuckFor(settle)) return std::unexpected(std::move(*stuck));
  }
  return {};
}

}  // namespace kronika::verify

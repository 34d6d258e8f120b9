#include "tests/sim/cluster/cluster_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/brokers/replica_levels.h"
#include "tests/sim/cluster/queue_check.h"
#include "tests/sim/oracles/cluster_records.h"

namespace kronika::sim {

FinalCheck::FinalCheck(SimCluster& cluster)
    : cluster_(cluster),
      queues_(cluster.queues() ? std::make_unique<QueueCheck>(cluster) : nullptr) {}

FinalCheck::~FinalCheck() = default;

Duration FinalCheck::Patience() {
  return std::chrono::seconds(60) +
         std::chrono::milliseconds(queues_ ? 2 * queues_->ClockErrorMs() : 0);
}

std::string FinalCheck::QueuesUnrest() {
  return queues_ ? queues_->Unrest() : "";
}

std::optional<std::vector<OracleRecord>> FinalCheck::ReadReplica(SimBroker& broker,
                                                                 const LogId& log) {
  std::vector<OracleRecord> records;
  const auto* there = broker.FindReplica(log.topic, log.partition);
  const std::int64_t start = there ? there->Status().log_start_offset : 0;
  for (;;) {
    auto* replica = broker.FindReplica(log.topic, log.partition);
    if (!replica) return std::nullopt;
    const auto next = start + static_cast<std::int64_t>(records.size());
    const auto read =
        AwaitRead(cluster_.scheduler(), *replica,
                  {.offset = next, .bytes_max = 256 << 10, .first_batch_whole = true});
    if (!read || read->error != broker::KafkaError::kNone) return std::nullopt;
    if (read->records.empty()) return records;
    if (!ParseRecords(read->records, next, records)) return std::nullopt;
  }
}

// All replicas of a log are level, and its readers have come to its end.
bool FinalCheck::LogConverged(const LogId& log) {
  std::int64_t high_watermark = -1;
  std::optional<std::int64_t> start;
  for (auto& broker : cluster_.brokers()) {
    if (!broker->broker().Image()->FindTopic(log.topic)) return false;
    auto* replica = broker->FindReplica(log.topic, log.partition);
    if (!replica) continue;
    if (!replica->Status().readable) return false;
    const std::int64_t mine = replica->Status().high_watermark;
    if (high_watermark >= 0 && mine != high_watermark) return false;
    const std::int64_t begins = replica->Status().log_start_offset;
    if (start && *start != begins) return false;
    start = begins;
    high_watermark = mine;
  }
  return high_watermark >= 0 && cluster_.load().ReadersAt(log, high_watermark);
}

// Everybody serves, and every producer was answered.
bool FinalCheck::Converged() {
  if (!cluster_.load().settled() || !cluster_.NothingMoves()) return false;
  for (auto& broker : cluster_.brokers()) {
    if (!broker->ready()) return false;
    if (!broker->fenced().empty()) return false;
    if (!Whole(*broker->broker().Image())) return false;
  }
  if (!cluster_.TransactionsUnrest().empty() || !QueuesUnrest().empty()) return false;
  if (cluster_.load().keyed() && !LogConverged(cluster_.load().keyed()->log())) return false;
  return std::ranges::all_of(cluster_.load().Logs(),
                             [this](const LogId& log) { return LogConverged(log); });
}

// On exactly the replicas that the image places.
void FinalCheck::CheckLog(const LogId& log) {
  std::optional<std::vector<OracleRecord>> first;
  for (auto& broker : cluster_.brokers()) {
    const auto where = fmt::format("{}-{} on broker {}: ", log.topic.ToString(), log.partition,
                                   broker->id().value);
    const auto topic = broker->broker().Image()->FindTopic(log.topic);
    if (!topic) return cluster_.Violation(where + "the topic is unknown");
    const auto& place = topic->partitions[static_cast<std::size_t>(log.partition)];
    if (!place->members.ReplicaOf(broker->id()).valid()) continue;
    auto records = ReadReplica(*broker, log);
    if (!records) return cluster_.Violation(where + "cannot be read");
    const std::int64_t start =
        broker->FindReplica(log.topic, log.partition)->Status().log_start_offset;
    if (auto wrong = cluster_.oracle().CheckReplica(log, start, *records); !wrong.empty())
      return cluster_.Violation(where + wrong);
    if (!first) first = records;
    if (*first == *records) continue;
    std::size_t at = 0;
    while (at < first->size() && at < records->size() && (*first)[at] == (*records)[at]) ++at;
    return cluster_.Violation(
        where + fmt::format("differs from the first replica from offset {} on; it has "
                            "{} records, the other {}",
                            at, records->size(), first->size()));
  }
  if (!first)
    cluster_.Violation(fmt::format("nobody has {}-{}", log.topic.ToString(), log.partition));
}

// All that one replica of the compacted topic holds: not dense, and not the same on every replica.
std::string FinalCheck::CheckKeyed(SimBroker& broker) {
  const SimKeyed& keyed = *cluster_.load().keyed();
  const auto topic = broker.broker().Image()->FindTopic(keyed.log().topic);
  if (topic && !topic->partitions.front()->members.ReplicaOf(broker.id()).valid()) return "";
  std::vector<KeyedWrite> records;
  for (std::int64_t next = 0;;) {
    auto* replica = broker.FindReplica(keyed.log().topic, 0);
    if (!replica) return "there is no replica";
    const auto read =
        AwaitRead(cluster_.scheduler(), *replica,
                  {.offset = next, .bytes_max = 256 << 10, .first_batch_whole = true});
    if (!read || read->error != broker::KafkaError::kNone)
      return fmt::format("it cannot be read at {}", next);
    if (next == read->high_watermark) break;
    const std::int64_t before = next;
    if (!ParseKeyed(read->records, next, records)) return fmt::format("malformed from {} on", next);
    if (next == before) return fmt::format("nothing at {} below {}", next, read->high_watermark);
  }
  cluster_.Count("keyed records left", records.size());
  return keyed.CheckReplica(records, cluster_.scheduler().Now());
}

// Folders of replaced and removed replicas do not stay.
void FinalCheck::CheckFolders() {
  for (auto& broker : cluster_.brokers()) {
    auto none_put_aside = [&] {
      return std::ranges::none_of(
          broker->FileNames(), [](const std::string& name) { return name.contains("-delete/"); });
    };
    if (!cluster_.RunUntilTrue(none_put_aside, std::chrono::seconds(10)))
      return cluster_.Violation(
          fmt::format("broker {} keeps a folder put aside", broker->id().value));
  }
}

void FinalCheck::CheckEverything() {
  for (const auto& log : cluster_.load().Logs()) {
    if (!cluster_.Failed()) CheckLog(log);
  }
  for (auto& broker : cluster_.brokers()) {
    if (cluster_.Failed() || !cluster_.load().keyed()) break;
    if (auto wrong = CheckKeyed(*broker); !wrong.empty())
      cluster_.Violation(
          fmt::format("compacted topic on broker {}: {}", broker->id().value, wrong));
  }
  if (cluster_.load().transactions()) CheckTransactions();
  if (queues_ && !cluster_.Failed()) queues_->CheckEverything();
  if (!cluster_.Failed())
    CheckFolders();  // last: it may have to wait, and what is converged moves on
}

}  // namespace kronika::sim

// See deletion_check.h.
#include "tests/sim/mixed/deletion_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "raft/agreed_clock.h"
#include "tests/sim/cluster/tier_check.h"

namespace kronika::sim {

namespace {

constexpr std::int64_t kWatchedRecords = 40;  // about six seconds of a writer

std::int64_t LocalStartOf(const broker::Partition& replica) {
  return std::max(replica.Tiers().value_or(broker::TierStatus{}).local_start_offset,
                  replica.Status().log_start_offset);
}

}  // namespace

metadata::ImagePtr FindNewestImage(const SimCluster& cluster) {
  metadata::ImagePtr newest;
  for (const auto& broker : cluster.brokers()) {
    const metadata::ImagePtr image = broker->running() ? broker->broker().Image() : nullptr;
    if (image && (!newest || image->applied > newest->applied)) newest = image;
  }
  return newest;
}

void DeletionCheck::Start() {
  WatchConfigsAndClocks();
  WatchReplicas();
}

void DeletionCheck::OnRollback() {
  is_rolled_back_ = true;
  observed_ = {};
  allowed_to_go_.clear();
}

void DeletionCheck::WatchConfigsAndClocks() {
  load_.world().After(10, 10, [this] { WatchConfigsAndClocks(); });
  const std::int64_t now_ms = load_.world().loop.WallNowMs();
  for (SimBroker* broker : cluster_.Responsive()) {
    const std::int64_t error_ms = std::abs(broker->loop().WallNowMs() - now_ms);
    if (error_ms <= raft::AgreedClock::kAgreeMs)
      clock_error_ms_ = std::max(clock_error_ms_, error_ms);
  }
  const metadata::ImagePtr image = FindNewestImage(cluster_);
  if (!image || image->applied <= observed_) return;
  observed_ = image->applied;
  for (auto& [name, ledger] : load_.ledgers()) {
    if (const auto topic = image->FindTopic(name)) ledger.configs.Observe(topic->configs, now_ms);
  }
}

void DeletionCheck::WatchReplicas() {
  load_.world().After(500, 1500, [this] { WatchReplicas(); });
  for (SimBroker* broker : cluster_.Responsive()) {
    for (const auto& [topic, ledger] : load_.ledgers()) {
      const broker::Partition* replica = broker->FindReplica(topic, 0);
      if (!replica || !replica->Status().readable) continue;
      CheckGone(broker->id(), topic, 0, replica->Status().log_start_offset);
      if (topic == kPolicyTopic)
        ReadOn(broker->id(), topic, replica->Status().high_watermark - kWatchedRecords);
    }
  }
}

void DeletionCheck::ReadOn(BrokerId broker, std::string_view topic, std::int64_t from) {
  if (cluster_.scenario().IndexOf(broker) >= cluster_.brokers().size() ||
      cluster_.BrokerOf(broker).paused())
    return;
  broker::Partition* replica = cluster_.BrokerOf(broker).FindReplica(topic, 0);
  if (!replica || !replica->Status().readable) return;
  from = std::max(from, LocalStartOf(*replica));
  auto on_read = [this, broker, topic, from](const broker::ReadResult& read) {
    if (read.records.empty()) return;
    const std::int64_t next = CheckRead(broker, topic, from, read.records);
    if (next > from && next < read.high_watermark)
      load_.world().loop.Post([this, broker, topic, next] { ReadOn(broker, topic, next); });
  };
  replica->Read({.offset = from, .bytes_max = 1 << 20, .first_batch_whole = true}, on_read);
}

std::int64_t DeletionCheck::CheckRead(BrokerId broker, std::string_view topic, std::int64_t from,
                                      const Slices& batches) {
  const Ledger& ledger = load_.ledgers().at(topic);
  std::vector<KeyedWrite> records;
  std::int64_t end = from;
  if (!ParseKeyed(batches, end, records))
    cluster_.Violation(
        fmt::format("{}-0 on broker {} is malformed at {}", topic, broker.value, end));
  for (const KeyedWrite& record : records) {
    CheckGone(broker, topic, std::exchange(from, record.offset + 1), record.offset);
    const auto known = ledger.acknowledged.find(record.offset);
    if (known == ledger.acknowledged.end() || ledger.writes[known->second].value == record.value)
      continue;
    cluster_.Violation(fmt::format("{}-0 on broker {}: offset {} is not the acknowledged record",
                                   topic, broker.value, record.offset));
  }
  CheckGone(broker, topic, from, end);
  return end;
}

void DeletionCheck::CheckGone(BrokerId broker, std::string_view topic, std::int64_t from,
                              std::int64_t end) {
  const Ledger& ledger = load_.ledgers().at(topic);
  const std::int64_t now_ms = load_.world().loop.WallNowMs();
  std::set<std::int64_t>& allowed = allowed_to_go_[topic];
  for (auto at = ledger.acknowledged.lower_bound(from);
       at != ledger.acknowledged.end() && at->first < end; ++at) {
    if (!allowed.insert(at->first).second) continue;
    cluster_.Count("deletions audited");
    if (topic == kLimitsTopic) cluster_.Count("expired records audited");
    if (ledger.MayBeGone(at->first, now_ms, clock_error_ms_)) continue;
    const std::int64_t sent_ms = ledger.writes[at->second].sent_ms;
    return cluster_.Violation(fmt::format(
        "{}-0 on broker {}: offset {} is gone {} ms after it was sent, and no config allowed "
        "that:{}",
        topic, broker.value, at->first, now_ms - sent_ms, ledger.configs.DescribeSince(sent_ms)));
  }
}

void DeletionCheck::CheckReplica(SimBroker& broker, std::string_view topic) {
  for (std::int64_t next = 0; !cluster_.Failed();) {
    broker::Partition* replica = broker.FindReplica(topic, 0);
    if (!replica || !replica->Status().readable) return;
    const std::int64_t start = replica->Status().log_start_offset;
    CheckGone(broker.id(), topic, next, start);
    // Retention has deleted objects of that topic in the time that was undone.
    next =
        std::max(next, is_rolled_back_ && topic == kLimitsTopic ? LocalStartOf(*replica) : start);
    if (next >= replica->Status().high_watermark) return;
    const auto read = AwaitRead(cluster_.scheduler(), *replica,
                                {.offset = next, .bytes_max = 1 << 20, .first_batch_whole = true});
    if (read && (read->log_start_offset > next || !broker.FindReplica(topic, 0))) continue;
    const std::int64_t end = read ? CheckRead(broker.id(), topic, next, read->records) : next;
    if (std::exchange(next, end) < end) continue;
    cluster_.Violation(fmt::format("{}-0 on broker {}: offset {} cannot be read from the {}: {}",
                                   topic, broker.id().value, next,
                                   read && read->from_bucket ? "bucket" : "disk",
                                   read ? kafka::Name(read->error) : "no answer"));
  }
}

void DeletionCheck::CheckEverything() {
  for (const auto& [topic, ledger] : load_.ledgers()) {
    const auto has_all = [topic, end = ledger.end_offset()](const auto& broker) {
      const broker::Partition* replica = broker->FindReplica(topic, 0);
      return replica && replica->Status().readable && replica->Status().high_watermark >= end;
    };
    const auto is_complete = [&] {
      const metadata::ImagePtr image = FindNewestImage(cluster_);
      const metadata::TopicPtr known = image ? image->FindTopic(topic) : nullptr;
      return known && std::ranges::count_if(cluster_.brokers(), has_all) >=
                          std::ssize(known->partitions[0]->members.voters);
    };
    if (!PollUntil(cluster_, is_complete, std::chrono::seconds(60)))
      return cluster_.Violation(fmt::format("a replica of {}-0 ends before {}:{}", topic,
                                            ledger.end_offset(),
                                            DescribeGroups(cluster_.brokers())));
    for (const auto& broker : cluster_.brokers()) CheckReplica(*broker, topic);
  }
}

}  // namespace kronika::sim

// See mixed_cluster.h.
#include "tests/sim/mixed/mixed_cluster.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/bucket/bucket_parts.h"
#include "broker/node/health_warnings.h"
#include "broker/replicas/deletion_guard.h"
#include "tests/sim/cluster/tier_check.h"

namespace kronika::sim {

namespace {

bool DisputesBucket(SimBroker* each) {
  const auto& owner = each->broker().bucket_parts().owner;
  return owner && owner->NeedsClaim();
}

bool IsUnimpaired(SimBroker* each) {
  broker::Broker& broker = each->broker();
  const auto& owner = broker.bucket_parts().owner;
  return broker.Image()->format_version == metadata::kFormatVersion &&
         !broker.fitness().own().any() && broker.deletion_guard().AllowsRulesByTime() &&
         (!owner || owner->MayUpload());
}

}  // namespace

void MixedCluster::Start() {
  load.AwaitConfigs(ConfigOwner::kBrokers, "", {{"log.cleaner.backoff.ms", "150"}});
  load.CreateTopic(kKeptTopic, {{"retention.ms", "3600000"},
                                {"local.retention.ms", "3000"},
                                {"local.retention.bytes", "-2"},
                                {"segment.ms", "1000"}});
  // A tiered topic cannot become compacted.
  load.CreateTopic(kPolicyTopic, {{"cleanup.policy", "delete"},
                                  {"min.cleanable.dirty.ratio", "0.01"},
                                  {"remote.storage.enable", "false"},
                                  {"segment.ms", "500"}});
  load.CreateTopic(kLimitsTopic, {{"segment.ms", "500"}});
  if (cluster.queues()) queue.emplace(cluster, load).Start();
  for (const char* topic : {kKeptTopic, kPolicyTopic, kLimitsTopic}) load.StartWriter(topic);
  load.StartReader();
  configs.Start();
  deletions.Start();
  health.Start();
}

void MixedCluster::StopWriters() {
  for (const auto& [topic, ledger] : load.ledgers()) load.StopWriter(topic);
}

SimBroker* MixedCluster::LeaderOf(std::string_view topic) const {
  SimBroker* out = nullptr;
  std::int32_t epoch = -1;
  for (SimBroker* each : cluster.Responsive()) {
    const broker::Partition* replica = each->FindReplica(topic, 0);
    if (!replica || !replica->Status().leads || replica->Status().leader_epoch < epoch) continue;
    epoch = replica->Status().leader_epoch;
    out = each;
  }
  return out;
}

bool MixedCluster::HasLeftTheDisks(std::string_view topic, std::int64_t offset) const {
  return std::ranges::all_of(cluster.brokers(), [&](const auto& each) {
    const broker::Partition* replica = each->FindReplica(topic, 0);
    return !replica || replica->Tiers().value_or(broker::TierStatus{}).local_start_offset >= offset;
  });
}

bool MixedCluster::Expect(std::string_view what, std::chrono::seconds limit,
                          const std::function<bool()>& condition) {
  if (PollUntil(cluster, condition, limit)) return !cluster.Failed();
  std::string text = fmt::format("expected within {} s: {}", limit.count(), what);
  for (SimBroker* each : cluster.Responsive()) {
    for (const auto& warning : broker::FindHealthWarnings(each->broker()))
      text += "\n  " + warning.text;
  }
  cluster.Violation(text + DescribeGroups(cluster.brokers()));
  return false;
}

bool MixedCluster::WhileSound(const std::function<bool()>& fault) {
  cluster.HealFaults();
  if (cluster.scenario().tiers) cluster.bucket().Heal();
  for (const auto& each : cluster.brokers()) each->SetWallClockOffsetMs(0);
  cluster.load().mover().Rest();
  // Requests that the store has lost end, and the brokers look at their disks and the owner marks.
  cluster.RunFor(BucketFaults{}.deadline + 2 * kMarkInterval);
  const auto is_disputed = [this] {
    return std::ranges::any_of(cluster.Responsive(), DisputesBucket);
  };
  const auto is_sound = [this] {
    return cluster.load().mover().rests() && cluster.NothingMoves() &&
           EveryReplicaLevel(cluster.brokers()) &&
           std::ranges::all_of(cluster.Responsive(), IsUnimpaired) &&
           LeaderOf(kKeptTopic) != nullptr;
  };
  const bool happened =
      PollUntil(
          cluster, [&] { return is_disputed() || is_sound(); }, std::chrono::seconds(10)) &&
      !is_disputed() && fault();
  cluster.load().mover().Resume();
  return happened;
}

}  // namespace kronika::sim

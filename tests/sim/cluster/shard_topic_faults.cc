// Moments at which the main loop and the further shards could disagree about a topic. A start must
// not take that for lost data, and a producer's batches must keep their order.
//
//   pause a shard ─▶ create the topic ─▶ checkpoint of the main shard ─▶ crash
//   store the image ─▶ delete the topic ─▶ checkpoints of the further shards ─▶ crash
//   a batch is refused ─▶ create the topic ─▶ the producer's next batch arrives
//
// One thread. The topic has no other clients, and is deleted afterwards. Source: SAFETY A3.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "broker/model/store_keys.h"
#include "broker/rpc/operations.h"
#include "proto/kafka/produce.h"
#include "tests/sim/cluster/cluster_faults.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr const char* kShardedTopic = "sharded";
constexpr std::int32_t kShardedPartitions = 8;  // so that each of four shards gets some
constexpr int kCheckpointTries = 5;

bool AwaitTopic(SimCluster& cluster, SimBroker& victim, bool exists) {
  const auto is_applied = [&] {
    return victim.running() &&
           (victim.broker().Image()->FindTopic(kShardedTopic) != nullptr) == exists;
  };
  return cluster.RunUntilTrue(is_applied, seconds(3));
}

// These two are true once the victim's image shows the outcome. The controller may refuse, for
// example while a broker is drained.
bool CreateShardedTopic(SimCluster& cluster, SimBroker& victim) {
  const std::string payload = broker::EncodePayload(broker::op::CreateTopics::Request{
      .topics = {
          {.name = kShardedTopic, .partitions = kShardedPartitions, .replication_factor = 3}}});
  return victim.running() &&
         cluster.AskController(victim, broker::CallKind::kCreateTopics, payload) &&
         AwaitTopic(cluster, victim, /*exists=*/true);
}

bool DeleteShardedTopic(SimCluster& cluster, SimBroker& victim) {
  if (!victim.running()) return false;
  const metadata::TopicPtr topic = victim.broker().Image()->FindTopic(kShardedTopic);
  if (!topic) return true;
  const std::string payload = broker::EncodePayload(broker::op::DeleteTopics::Request{
      {.id = topic->id, .intent = metadata::DeleteIntent::kForGood}});
  return cluster.AskController(victim, broker::CallKind::kDeleteTopics, payload) &&
         AwaitTopic(cluster, victim, /*exists=*/false);
}

// Those of the topic that the victim's image places on the victim.
std::vector<GroupId> PlacedGroups(SimBroker& victim) {
  std::vector<GroupId> out;
  const auto topic = victim.running() ? victim.broker().Image()->FindTopic(kShardedTopic) : nullptr;
  if (!topic) return out;
  for (const auto& partition : topic->partitions) {
    if (partition->members.ReplicaOf(victim.id()).valid()) out.push_back(partition->group);
  }
  return out;
}

// Creates the topic, and returns the victim's groups once they are durable. Empty: it has none.
std::vector<GroupId> PrepareTopic(SimCluster& cluster, SimBroker& victim) {
  const bool is_whole =
      CreateShardedTopic(cluster, victim) &&
      cluster.RunUntilTrue([&] { return cluster.Sound() && !victim.broker().shards().AreBehind(); },
                           seconds(8));
  return is_whole ? PlacedGroups(victim) : std::vector<GroupId>();
}

// Whether one was completed. A checkpoint is postponed while creations or removals are pending.
bool TakeCheckpoint(SimCluster& cluster, SimBroker& victim, broker::ShardId shard) {
  for (int tries = 0; tries < kCheckpointTries && victim.running(); ++tries) {
    const auto completed = std::make_shared<std::optional<bool>>();
    victim.shards()[shard]->checkpointer().Run(
        broker::Checkpointer::Purpose::kRoom,
        [completed](const Status& status) { *completed = status.has_value(); });
    cluster.RunUntilTrue([&] { return completed->has_value(); }, seconds(3));
    if (completed->value_or(false)) return true;
    cluster.RunFor(milliseconds(50));
  }
  return false;
}

// The replay of the metadata may remove a fence in the turn that set it, so `groups` are watched in
// the store, where a fence stays until the journal has the removal.
void CrashAndExpectNoFence(SimCluster& cluster, SimBroker& victim,
                           const std::vector<GroupId>& groups) {
  const auto report = [&](GroupId group, std::string_view why) {
    cluster.Violation(fmt::format("broker {} fenced group {} after a crash: {}", victim.id().value,
                                  group.value, why));
  };
  const auto has_outcome = [&] {
    for (const GroupId group : groups) {
      const auto found = victim.store().pairs().find(broker::FencedKey(group));
      if (found == victim.store().pairs().end()) continue;
      report(group, broker::DecodeFenced(found->second).value_or(broker::FencedReplica()).why);
    }
    return cluster.Failed() || victim.ready() || victim.ended();
  };
  cluster.LosePower(victim);
  victim.Start();
  cluster.RunUntilTrue(has_outcome, seconds(20));
  // Until the shards have applied the image that made the broker ready.
  cluster.RunUntilTrue([&] { return has_outcome() && victim.fenced().empty(); }, milliseconds(500));
  for (const auto& [group, fenced] : victim.fenced()) report(group, fenced.why);
}

// One record for each partition. Returns their errors, or nothing if no response came.
std::vector<kafka::KafkaError> ProduceToAll(SimCluster& cluster, SimClient& client, BrokerId broker,
                                            std::int64_t producer_id, std::int32_t sequence) {
  kafka::ProduceRequest request{.transactional_id = std::nullopt, .acks = -1, .timeout_ms = 1000};
  auto& topic = request.topic_data.emplace_back();
  topic.name = kShardedTopic;
  for (std::int32_t number = 0; number < kShardedPartitions; ++number) {
    wal::RecordBuilder builder(
        {.producer_id = producer_id,
         .producer_epoch = static_cast<std::int16_t>(producer_id < 0 ? -1 : 0),
         .base_sequence = sequence});
    builder.Add({.timestamp = client.world().loop.WallNowMs(), .value = "v"});
    topic.partition_data.push_back({.index = number, .records = builder.Build()});
  }
  std::optional<std::vector<kafka::KafkaError>> errors;
  client.Ask(broker, request, /*version=*/9,
             [&errors](const Result<kafka::ProduceResponse>& response) {
               errors.emplace();
               if (!response) return;
               for (const auto& partition : response->responses.at(0).partition_responses)
                 errors->push_back(partition.error_code);
             });
  if (!cluster.RunUntilTrue([&] { return errors.has_value(); }, 2 * SimClient::kPatience))
    client.Stop();
  return errors.value_or(std::vector<kafka::KafkaError>());
}

// The paused shard removes the old topic's folders only after the new one has got records. Those
// must not be in them, or the checkpoints would refer to files that are gone.
void ResumeBehindWrites(SimCluster& cluster, SimBroker& victim) {
  SimClient client(cluster.load().world(), "successor-producer");
  cluster.RunFor(milliseconds(500));
  for (const auto& broker : cluster.brokers())
    ProduceToAll(cluster, client, broker->id(), /*producer_id=*/-1, /*sequence=*/-1);
  for (broker::ShardId shard = 1; shard <= CountFurtherShards(victim); ++shard) {
    if (!victim.LoopOf(shard).paused()) TakeCheckpoint(cluster, victim, shard);
  }
  victim.Resume();
  cluster.RunFor(milliseconds(500));
}

bool CrashAfterCreation(SimCluster& cluster, SimBroker& victim) {
  // The new topic's replicas wait for folders that the paused shard has yet to give up.
  const bool recreates = cluster.rng().Chance(0.5);
  std::vector<GroupId> groups;
  if (recreates) groups = PrepareTopic(cluster, victim);
  if (recreates ? groups.empty() : !DeleteShardedTopic(cluster, victim)) return false;
  if (recreates && cluster.rng().Chance(0.5)) TakeCheckpoint(cluster, victim, broker::kMainShard);
  const std::size_t shards = CountFurtherShards(victim);
  if (shards == 0) return false;
  const broker::ShardId paused = 1 + cluster.rng().Below(shards);
  victim.LoopOf(paused).Pause();
  if (!DeleteShardedTopic(cluster, victim) || !CreateShardedTopic(cluster, victim)) return false;
  const std::vector<GroupId> created = PlacedGroups(victim);
  const auto is_paused = [&](GroupId group) { return raft::ShardOfGroup(group, shards) == paused; };
  if (std::ranges::none_of(created, is_paused)) return false;
  groups.insert(groups.end(), created.begin(), created.end());
  // Either outcome is right, as long as the new image stays out of the store.
  TakeCheckpoint(cluster, victim, broker::kMainShard);
  if (!victim.running()) return false;
  if (recreates && cluster.rng().Chance(0.5)) ResumeBehindWrites(cluster, victim);
  CrashAndExpectNoFence(cluster, victim, groups);
  if (recreates) cluster.Count("topic created again during a shard's pause");
  return true;
}

bool CrashAfterDeletion(SimCluster& cluster, SimBroker& victim) {
  const std::vector<GroupId> groups = PrepareTopic(cluster, victim);
  if (groups.empty() || !TakeCheckpoint(cluster, victim, broker::kMainShard) ||
      !DeleteShardedTopic(cluster, victim))
    return false;
  // Entries that are not applied yet may keep the first checkpoint from passing the removals.
  for (int round = 0; round < 2; ++round) {
    cluster.RunFor(milliseconds(250));
    for (broker::ShardId shard = 1; shard <= CountFurtherShards(victim); ++shard)
      TakeCheckpoint(cluster, victim, shard);
  }
  if (!victim.running()) return false;
  CrashAndExpectNoFence(cluster, victim, groups);
  return true;
}

// A partition lets an unknown producer begin at any sequence, so the retry would come too late.
bool SendBehindRefusal(SimCluster& cluster, SimBroker& victim) {
  SimClient client(cluster.load().world(), "early-producer");
  const auto producer_id =
      static_cast<std::int64_t>((1ULL << 50) + cluster.rng().Below(1ULL << 40));
  if (!DeleteShardedTopic(cluster, victim)) return false;
  const auto first = ProduceToAll(cluster, client, victim.id(), producer_id, 0);
  if (!std::ranges::contains(first, kafka::KafkaError::kUnknownTopicOrPartition) ||
      PrepareTopic(cluster, victim).empty())
    return false;
  if (std::ranges::contains(ProduceToAll(cluster, client, victim.id(), producer_id, 1),
                            kafka::KafkaError::kNone))
    cluster.Violation(
        fmt::format("broker {} took a batch behind one that it had refused", victim.id().value));
  return true;
}

bool RunAndDeleteTopic(SimCluster& cluster, SimBroker& victim,
                       bool (*fault)(SimCluster&, SimBroker&)) {
  return WhileSoundWithShards(cluster, victim, [&] {
    const bool happened = fault(cluster, victim);
    if (victim.paused()) victim.Resume();
    if (!cluster.Failed()) DeleteShardedTopic(cluster, victim);  // one that stays does no harm
    return happened;
  });
}

}  // namespace

bool CreateTopicDuringShardPause(SimCluster& cluster, SimBroker& victim) {
  return RunAndDeleteTopic(cluster, victim, CrashAfterCreation);
}

bool DeleteTopicBeforeShardCheckpoints(SimCluster& cluster, SimBroker& victim) {
  return RunAndDeleteTopic(cluster, victim, CrashAfterDeletion);
}

bool ProduceBeforeTopicExists(SimCluster& cluster, SimBroker& victim) {
  return RunAndDeleteTopic(cluster, victim, SendBehindRefusal);
}

}  // namespace kronika::sim

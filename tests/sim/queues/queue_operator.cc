#include "tests/sim/queues/queue_operator.h"

#include <fmt/format.h>

#include <utility>

#include "proto/kafka/alter_share_group_offsets.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/delete_share_group_offsets.h"
#include "proto/kafka/incremental_alter_configs.h"

namespace kronika::sim {

using kafka::KafkaError;

namespace {

constexpr std::int32_t kOperatorTimeoutMs = 1000;

// At most `back` before the end of what was acknowledged.
std::int64_t RecentOffset(Rng& rng, const TransactionalLog& log, std::uint64_t back) {
  const std::int64_t end = log.acknowledged.empty() ? 0 : log.acknowledged.rbegin()->first + 1;
  return std::max<std::int64_t>(0, end - static_cast<std::int64_t>(rng.Below(back)));
}

Call<kafka::AlterShareGroupOffsetsRequest> ResetCall(std::string_view group, std::int64_t start) {
  kafka::AlterShareGroupOffsetsRequest request{.group_id = group};
  request.topics.push_back({.topic_name = kTimedTopic, .partitions = {{0, start}}});
  return {{Target::kGroup, std::string(group)}, request, 0};
}

}  // namespace

template <class Request>
void QueueOperator::Insist(Call<Request> call, const Then& then, KafkaError as_well) {
  caller_.Send<Request>(call, [this, call, then, as_well](Outcome outcome, const auto&) {
    if (outcome.ok() || outcome.error == as_well) return then();
    world_.After(50, 200, [this, call, then, as_well] { Insist(call, then, as_well); });
  });
}

void QueueOperator::CreateTopic(const char* name, std::int32_t partitions, const Then& then) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kOperatorTimeoutMs;
  request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = 3});
  Insist<kafka::CreateTopicsRequest>({{}, request, 7}, then, KafkaError::kTopicAlreadyExists);
}

void QueueOperator::SetConfigs(std::int8_t resource_type, std::string_view name, Configs configs,
                               const Then& then) {
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = resource_type, .resource_name = name});
  for (const auto& [config, value] : configs_.emplace_back(std::move(configs)))
    request.resources[0].configs.push_back({.name = config, .value = value});
  Insist<kafka::IncrementalAlterConfigsRequest>({{}, request, 1}, then);
}

void QueueOperator::Prepare(const Then& then) {
  const Then configure = [this, then] {
    SetConfigs(kafka::kTopicResource, kTimedTopic,
               {{"kronika.delivery.headers", "true"}, {"segment.ms", "500"}}, [this, then] {
                 SetConfigs(kafka::kTopicResource, kDeadLetterTopic,
                            {{"errors.deadletterqueue.group.enable", "true"}}, then);
               });
  };
  CreateTopic(kTimedTopic, 1, [this, configure] {
    CreateTopic(kDeadLetterTopic, kDeadLetterPartitions, configure);
  });
}

void QueueOperator::Configure(const ShareGroupPlan& group, const Then& then) {
  Configs configs{
      {"share.session.timeout.ms", "1500"},
      {"share.heartbeat.interval.ms", "200"},
      {"share.auto.offset.reset", group.latest ? "latest" : "earliest"},
      {"share.isolation.level", group.read_committed ? "read_committed" : "read_uncommitted"},
      {"share.record.lock.duration.ms", std::to_string(group.lock_ms)},
      {"share.partition.max.record.locks", std::to_string(group.locks_max)},
      {"share.delivery.count.limit", std::to_string(group.delivery_limit)},
      {"kronika.share.retry.backoff.ms", std::to_string(group.backoff_ms)},
      {"kronika.share.retry.backoff.max.ms", std::to_string(group.backoff_max_ms)},
      {"kronika.share.delay.ms", std::to_string(group.delay_ms)},
      {"kronika.share.unfinished.max", std::to_string(group.unfinished_max)}};
  if (group.dead_letters) configs["errors.deadletterqueue.topic.name"] = kDeadLetterTopic;
  if (group.copies_records) configs["errors.deadletterqueue.copy.record.enable"] = "true";
  SetConfigs(kafka::kGroupResource, group.name, std::move(configs),
             [this, &group, then] { AwaitConfigs(group.name, then); });
}

void QueueOperator::AwaitConfigs(const std::string& group, const Then& then) {
  if (oracle_.insight().AllHaveConfigsOf(group)) return then();
  world_.After(20, 50, [this, &group, then] { AwaitConfigs(group, then); });
}

void QueueOperator::BeginPass(Queue& queue, const Then& then) {
  const std::string& group = queue.group.name;
  const auto begin = [this, &queue, then](std::int64_t from, const char* count) {
    return [this, &queue, then, from, count] {
      queue.passes.push_back({.from = from});
      world_.Count(count);
      then();
    };
  };
  if (world_.rng.Chance(0.6)) {
    const std::int64_t start = RecentOffset(world_.rng, queue.log, 100);
    return Insist(ResetCall(group, start), begin(start, "share groups reset"));
  }
  if (world_.rng.Chance(0.5)) {
    kafka::DeleteGroupsRequest request;
    request.groups_names.push_back(group);
    return Insist<kafka::DeleteGroupsRequest>({{Target::kGroup, group}, request, 2},
                                              begin(0, "share groups deleted"),
                                              KafkaError::kGroupIdNotFound);
  }
  // A reset first, so that there is a group with offsets to delete.
  Insist(ResetCall(group, RecentOffset(world_.rng, queue.log, 1)),
         [this, &group, done = begin(0, "share offsets deleted")] {
           kafka::DeleteShareGroupOffsetsRequest request{.group_id = group};
           request.topics.push_back({.topic_name = kTimedTopic});
           Insist<kafka::DeleteShareGroupOffsetsRequest>(
               {{Target::kGroup, group}, request, 0}, done, KafkaError::kUnknownTopicOrPartition);
         });
}

void QueueOperator::DeleteRecords(const TransactionalLog& log, const Then& then) {
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = kOperatorTimeoutMs;
  request.topics.push_back(
      {.name = log.topic, .partitions = {{log.partition, RecentOffset(world_.rng, log, 150)}}});
  caller_.Send<kafka::DeleteRecordsRequest>(
      {{Target::kLeader, log.topic, log.partition}, request, 2},
      [then](Outcome, const auto&) { then(); });
}

}  // namespace kronika::sim

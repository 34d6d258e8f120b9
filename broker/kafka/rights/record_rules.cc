// The rules of the APIs that write, read and place records.
//
// The request's loop. Source: Kafka's KafkaApis; KIP-98, KIP-679.
#include <algorithm>

#include "broker/kafka/request/replica_dirs_answer.h"
#include "broker/kafka/rights/needs.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/share_acknowledge.h"
#include "proto/kafka/share_fetch.h"
#include "wal/record_batch.h"

namespace kronika::broker::rights {
namespace {

// A partition takes one batch, so the first header is the only one.
bool IsTransactional(const kafka::ProduceRequest::Partition& data) {
  if (!data.records || data.restore) return false;
  const auto header = wal::ParseBatchHeader(data.records->bytes());
  return header && header->magic == 2 && header->transactional();
}

// The batches decide, not the request's transactional id (CVE-2018-17196). An idempotent batch
// needs no more than any other.
void CheckBatches(Check<kafka::ProduceRequest>& check) {
  const auto& request = check.request();
  const bool restores = std::ranges::any_of(request.topic_data, [](const auto& topic) {
    return std::ranges::any_of(topic.partition_data,
                               [](const auto& data) { return data.restore.has_value(); });
  });
  if (restores) check.Demand(ProduceNeeds::kRestore, metadata::kClusterResource.name);
  const bool conditional = std::ranges::any_of(request.topic_data, [](const auto& topic) {
    return std::ranges::any_of(topic.partition_data,
                               [](const auto& data) { return data.condition.has_value(); });
  });
  if (conditional) check.Demand(ProduceNeeds::kCondition, metadata::kClusterResource.name);
  const bool transactional = std::ranges::any_of(request.topic_data, [](const auto& topic) {
    return std::ranges::any_of(topic.partition_data, IsTransactional);
  });
  if (!transactional) return;
  if (request.transactional_id)
    return check.Demand(ProduceNeeds::kTransaction, *request.transactional_id);
  if (check.access().is_enforced() && !check.is_answered())
    check.Refuse(DenialOf(ProduceNeeds::kTransaction));
}

}  // namespace

void ApplyRule(Check<kafka::ProduceRequest>& check) {
  constexpr std::int16_t kFirstWithTopicIds = 13;
  const bool by_id = check.version() >= kFirstWithTopicIds;
  CheckBatches(check);
  check.RefuseEach(
      &kafka::ProduceRequest::topic_data, &kafka::ProduceResponse::responses,
      [&](const auto& topic) { return check.JudgeTopic(ProduceNeeds::kTopic, topic, by_id); });
}

void ApplyRule(Check<kafka::AlterReplicaLogDirsRequest>& check) {
  using Needs = AlterReplicaLogDirsNeeds;
  if (check.access().Allows(Needs::kCluster, metadata::kClusterResource.name)) return;
  const auto deny = [](auto...) { return DenialOf(Needs::kCluster); };
  check.AnswerWith(AnswerEachReplica(check.request(), deny));
}

// A denied topic has to stay in the request, and so in its session: records/fetch_call.cc asks for
// each topic before it reads, and again before it answers.
void ApplyRule(Check<kafka::FetchRequest>&) {}

void ApplyRule(Check<kafka::InitProducerIdRequest>& check) {
  if (const auto id = check.request().transactional_id)
    return check.Demand(InitProducerIdNeeds::kTransaction, *id);
  if (!check.access().AllowsAny(InitProducerIdNeeds::kAnyTopic))
    check.Refuse(KafkaError::kClusterAuthorizationFailed);
}

// The topics of these two are those of a session, and are checked in api/share_call.cc.
void ApplyRule(Check<kafka::ShareFetchRequest>& check) {
  check.Demand(ShareFetchNeeds::kGroup, check.request().group_id.value_or(""));
}

void ApplyRule(Check<kafka::ShareAcknowledgeRequest>& check) {
  check.Demand(ShareAcknowledgeNeeds::kGroup, check.request().group_id.value_or(""));
}

}  // namespace kronika::broker::rights

// See bystander.h.
#include "tests/sim/bystander/bystander.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/produce.h"
#include "wal/record_builder.h"

namespace kronika::sim {

template <class Request>
std::optional<typename Request::Response> Bystander::Await(const Target& to, Request request,
                                                           std::int16_t version) {
  using Response = Request::Response;
  if (cluster_.Failed()) return std::nullopt;
  const auto answer = std::make_shared<std::optional<std::pair<Outcome, Response>>>();
  caller_.Send<Request>(
      {to, std::move(request), version, /*attempts=*/10'000},
      [answer](Outcome outcome, const Response& response) { answer->emplace(outcome, response); });
  if (cluster_.RunUntilTrue([&] { return answer->has_value(); }, patience_)) {
    const auto& [outcome, response] = answer->value();
    if (outcome.ok()) return response;
  }
  cluster_.Violation(fmt::format("the bystander's {} for {} had no success within {} s: {}",
                                 Request::kName, to.name, patience_ / std::chrono::seconds(1),
                                 caller_.last_failure()));
  return std::nullopt;
}

void Bystander::Step() {
  Write(kTopic, 0);
  CommitOffsets();
  if (steps_++ % 20 == 0) CommitTransaction();
}

void Bystander::Write(const std::string& topic, std::int32_t partition) {
  wal::RecordBuilder builder({});
  for (std::int32_t i = 0; i < kPartitions; ++i)
    builder.Add({.timestamp = cluster_.load().world().loop.WallNowMs(), .value = filling_});
  kafka::ProduceRequest request{.transactional_id = std::nullopt, .acks = -1, .timeout_ms = 1000};
  request.topic_data.push_back(
      {.name = topic, .partition_data = {{.index = partition, .records = builder.Build()}}});
  const auto answer = Await({Target::kLeader, topic, partition}, std::move(request), 9);
  if (answer && topic == kTopic)
    end_offset_ = answer->responses.at(0).partition_responses.at(0).base_offset + kPartitions;
}

void Bystander::CreateTopic(const std::string& name, std::int32_t partitions) {
  kafka::CreateTopicsRequest request{.timeout_ms = 1000};
  request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = 3});
  Await({.name = name}, std::move(request), 7);
}

void Bystander::CommitOffsets() {
  kafka::OffsetCommitRequest request{.group_id = group_.name, .generation_id_or_member_epoch = -1};
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    topic.partitions.push_back(
        {.partition_index = partition, .committed_offset = steps_, .committed_metadata = filling_});
  }
  Await(group_, std::move(request), 8);
}

void Bystander::CommitTransaction() {
  const auto granted = Await(transaction_,
                             kafka::InitProducerIdRequest{.transactional_id = transaction_.name,
                                                          .transaction_timeout_ms = 60'000},
                             2);
  if (!granted) return;
  const auto stamped = [&](auto request) {
    request.transactional_id = transaction_.name;
    request.producer_id = granted->producer_id;
    request.producer_epoch = granted->producer_epoch;
    return request;
  };
  auto add = stamped(kafka::AddPartitionsToTxnRequest());
  add.topics.push_back({.name = kTopic, .partitions = {0}});
  Await(transaction_, std::move(add), 3);
  Await(transaction_, stamped(kafka::EndTxnRequest{.committed = true}), 3);
}

}  // namespace kronika::sim

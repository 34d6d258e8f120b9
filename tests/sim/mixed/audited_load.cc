// See audited_load.h.
#include "tests/sim/mixed/audited_load.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "proto/kafka/features.h"
#include "proto/kafka/update_features.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::seconds;

constexpr std::int32_t kAuditedRequestMs = 1000;

Call<kafka::DeleteTopicsRequest> DeleteTopicCall(const char* topic) {
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kAuditedRequestMs;
  request.topics.push_back({.name = topic});
  return {{}, request, 6};
}

Call<kafka::IncrementalAlterConfigsRequest> SetConfigsCall(ConfigOwner owner, const char* name,
                                                           const ConfigTexts& configs) {
  constexpr std::int8_t kSet = 0;
  constexpr std::int8_t kRemove = 1;
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = std::to_underlying(owner), .resource_name = name});
  for (const auto& [config, value] : configs) {
    request.resources[0].configs.push_back(
        {.name = config, .config_operation = value.empty() ? kRemove : kSet, .value = value});
  }
  return {{}, request, 1};
}

AuditedLoad::AuditedLoad(SimCluster& cluster)
    : cluster_(cluster),
      world_{.loop = loop_,
             .rng = rng_,
             .wires = wires_,
             .oracle = cluster.oracle(),
             .report = cluster.load().world().report,
             .batch_bytes_max = cluster.load().world().batch_bytes_max,
             .first_id = cluster.scenario().first_id,
             .log = &cluster.log()} {}

AuditedLoad::~AuditedLoad() {
  for (const auto& broker : cluster_.brokers()) broker->Kill();
  if (cluster_.joiner()) cluster_.joiner()->Kill();
  loop_.Kill();
}

template <class Request>
void AuditedLoad::Insist(const Call<Request>& call, const Then& then, KafkaError as_well) {
  operator_.Send<Request>(call, [=, this](Outcome outcome, const auto&) {
    if (outcome.ok() || outcome.error == as_well) return then();
    world_.After(50, 200, [=, this] { Insist(call, then, as_well); });
  });
}

void AuditedLoad::AwaitRequest(const char* subject, const std::function<void(const Then&)>& send) {
  const auto done = std::make_shared<bool>(false);
  send([done] { *done = true; });
  if (cluster_.RunUntilTrue([&] { return *done || cluster_.Failed(); }, seconds(30))) return;
  cluster_.Violation(
      fmt::format("a request about '{}' keeps failing: {}", subject, operator_.last_failure()));
}

// On chosen brokers, so that the balancer leaves it alone until its pin is released.
void AuditedLoad::CreateTopic(const char* topic, const ConfigTexts& configs) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kAuditedRequestMs;
  const std::int32_t first = world_.AnyBroker().value;
  const auto after = [&](int n) { return world_.first_id + (first - world_.first_id + n) % 3; };
  request.topics.push_back({.name = topic,
                            .num_partitions = -1,
                            .replication_factor = -1,
                            .assignments = {{0, {first, after(1), after(2)}}}});
  for (const auto& [name, value] : configs)
    request.topics[0].configs.push_back({.name = name, .value = value});
  AwaitRequest(topic, [&](const Then& then) {
    Insist<kafka::CreateTopicsRequest>({{}, request, 7}, then, KafkaError::kTopicAlreadyExists);
  });
}

void AuditedLoad::DeleteTopic(const char* topic) {
  ledgers_.erase(topic);
  AwaitRequest(topic, [&](const Then& then) {
    Insist(DeleteTopicCall(topic), then, KafkaError::kUnknownTopicOrPartition);
  });
}

void AuditedLoad::AwaitConfigs(ConfigOwner owner, const char* name, const ConfigTexts& configs) {
  AwaitRequest(name, [&](const Then& then) { SetConfigs(owner, name, configs, then); });
}

void AuditedLoad::SetConfigs(ConfigOwner owner, const char* name, const ConfigTexts& configs,
                             const Then& then) {
  Insist(SetConfigsCall(owner, name, configs), then);
}

void AuditedLoad::RaiseMetadataVersion() {
  kafka::UpdateFeaturesRequest request;
  request.timeout_ms = kAuditedRequestMs;
  request.feature_updates.push_back(
      {.feature = kafka::kMetadataVersionFeature, .max_version_level = metadata::kFormatVersion});
  Insist<kafka::UpdateFeaturesRequest>({{}, request, 2},
                                       [this] { world_.Count("metadata version raised"); });
}

void AuditedLoad::StartWriter(const char* topic) {
  written_topics_.insert(topic);
  progress_[{"write", topic}] = 0;
  Write(writers_.emplace_back(world_, fmt::format("writer-of-{}", topic)), topic);
}

void AuditedLoad::StopWriter(std::string_view topic) {
  written_topics_.erase(topic);
  cluster_.RunUntilTrue([&] { return !progress_.contains({"write", topic}); }, seconds(10));
}

void AuditedLoad::Write(SimCaller& writer, const char* topic) {
  if (!written_topics_.contains(topic)) {
    progress_.erase({"write", topic});
    return;
  }
  const std::size_t place = ledgers_[topic].writes.size();
  LedgerWrite& write = ledgers_[topic].writes.emplace_back();
  write.sent_ms = loop_.WallNowMs();
  write.key = rng_.Chance(0.1) ? fmt::format("once{}", place) : fmt::format("k{}", rng_.Below(4));
  write.value = fmt::format("{}.{}", write.sent_ms, std::string(rng_.Below(800), 'v'));
  wal::RecordBuilder builder(wal::RecordBuilder::Options{});
  builder.Add({.timestamp = write.sent_ms, .key = write.key, .value = write.value});
  const Slice batch = builder.Build();
  write.batch_bytes = static_cast<std::int64_t>(batch.size());

  kafka::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = kAuditedRequestMs;
  request.topic_data.push_back({.name = topic, .partition_data = {{0, batch}}});
  const auto answered = [this, &writer, topic, place](Outcome outcome,
                                                      const kafka::ProduceResponse& answer) {
    world_.After(30, 250, [this, &writer, topic] { Write(writer, topic); });
    Ledger& ledger = ledgers_.at(topic);
    ledger.writes[place].is_answered =
        outcome.error != KafkaError::kNetworkException || !outcome.in_doubt;
    if (!outcome.ok()) return;
    ++progress_[{"write", topic}];
    const std::int64_t offset = answer.responses[0].partition_responses[0].base_offset;
    if (offset < ledger.end_offset())
      world_.Violation(fmt::format("{}-0: a record is acknowledged at {}, after one at {}", topic,
                                   offset, ledger.end_offset() - 1));
    ledger.acknowledged[offset] = place;
  };
  writer.Send<kafka::ProduceRequest>({{Target::kLeader, topic}, request, 11}, answered);
}

void AuditedLoad::Read() {
  const std::int64_t offset =
      sought_.value_or(std::max<std::int64_t>(0, ledgers_[kKeptTopic].end_offset() - 1));
  kafka::FetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = request.max_bytes = 1;
  request.topics.push_back(
      {.topic = kKeptTopic,
       .partitions = {{.partition = 0, .fetch_offset = offset, .partition_max_bytes = 1}}});
  const auto answered = [this, offset](Outcome outcome, const kafka::FetchResponse& answer) {
    world_.After(100, 400, [this] { Read(); });
    if (!outcome.ok() ||
        TotalSize(answer.responses[0].partitions[0].records.value_or(Slices{})) == 0)
      return;
    ++progress_[{"read", kKeptTopic}];
    if (sought_ == offset) sought_.reset();
  };
  reader_.Send<kafka::FetchRequest>({{Target::kLeader, kKeptTopic}, request, 11}, answered);
}

}  // namespace kronika::sim

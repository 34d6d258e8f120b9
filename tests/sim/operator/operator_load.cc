#include "tests/sim/operator/operator_load.h"

#include <fmt/format.h>

#include <utility>

#include "broker/rpc/operations.h"
#include "tests/sim/oracles/cluster_records.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using std::chrono::seconds;

void OperatorLoad::CreateTopic(const std::string& name, std::int32_t partitions) {
  const std::string payload = broker::EncodePayload(broker::op::CreateTopics::Request{
      .topics = {{.name = name, .partitions = partitions, .replication_factor = 3}}});
  broker::Broker& asked = cluster_.brokers().front()->broker();
  asked.controller().Ask(broker::CallKind::kCreateTopics, Slice::CopyOf(payload),
                         cluster_.scheduler().Now() + seconds(10), [](Result<Slice>) {});
  const auto there = [&] {
    const auto topic = asked.Image()->FindTopic(name);
    if (topic) topics_[topic->id] = partitions;
    return topic && EveryReplicaLevel(cluster_.brokers());
  };
  if (!cluster_.Await(there, seconds(20)))
    cluster_.Violation(fmt::format("topic {} was not created within 20 s", name));
}

void OperatorLoad::Write() {
  for (const BrokerId id : cluster_.Running()) {
    for (const auto& [topic, partitions] : topics_) {
      for (std::int32_t number = 0; number < partitions; ++number) {
        auto* partition = cluster_.MachineOf(id)->FindReplica(topic, number);
        if (partition && partition->Status().leads) WriteTo(*partition, {topic, number}, id);
      }
    }
  }
}

void OperatorLoad::WriteTo(broker::Partition& partition, const LogId& log, BrokerId leader) {
  const std::string value = fmt::format("i{}:{}", log.partition, ++values_);
  oracle_.Sent(value);
  wal::RecordBuilder batch({});
  batch.Add({.timestamp = 1, .key = {}, .value = value, .headers = {}});
  partition.Append({.batch = batch.Build()}, [this, log, value, leader](auto result) {
    if (result.error != broker::KafkaError::kNone) return;
    acknowledged_by_.insert(leader);
    if (auto wrong = oracle_.Acknowledged(log, result.base_offset, value); !wrong.empty())
      cluster_.Violation(wrong);
  });
}

// As 'cluster elect-leaders'. A broker that has just joined may miss the first election of its
// partition, and would get it back only after leader.imbalance.check.interval.seconds.
void OperatorLoad::ElectLeaders(const std::string& name) {
  broker::Broker& asked = cluster_.brokers().front()->broker();
  const Uuid topic = asked.Image()->FindTopic(name)->id;
  std::vector<broker::PartitionId> partitions;
  partitions.reserve(static_cast<std::size_t>(topics_.at(topic)));
  for (std::int32_t number = 0; number < topics_.at(topic); ++number)
    partitions.push_back({topic, number});
  asked.admin().ElectPreferred(std::move(partitions), cluster_.scheduler().Now() + seconds(10),
                               [](const std::vector<broker::ElectionOutcome>&) {});
}

void OperatorLoad::CheckServing() {
  CreateTopic("u", static_cast<std::int32_t>(cluster_.brokers().size()));
  if (!cluster_.Failed()) ElectLeaders("u");
  acknowledged_by_.clear();
  const auto all = [this] {
    Write();
    return acknowledged_by_.size() == cluster_.brokers().size();
  };
  if (!cluster_.Failed() && !cluster_.Await(all, seconds(20)))
    cluster_.Violation(fmt::format("only {} of {} brokers take records:{}", acknowledged_by_.size(),
                                   cluster_.brokers().size(), DescribeGroups(cluster_.brokers())));
}

void OperatorLoad::CheckRecords() {
  cluster_.scheduler().RunFor(seconds(2));  // what was written last is acknowledged
  for (auto& broker : cluster_.brokers()) {
    for (const auto& [topic, partitions] : topics_) {
      for (std::int32_t number = 0; number < partitions && !cluster_.Failed(); ++number)
        CheckReplica(*broker, {topic, number});
    }
  }
}

void OperatorLoad::CheckReplica(SimBroker& broker, const LogId& log) {
  const auto replica = [&] { return broker.FindReplica(log.topic, log.partition); };
  if (!replica()) return;
  // A follower learns of the last commits with the next beat.
  cluster_.scheduler().RunUntilTrue(
      [&] { return !replica() || replica()->Status().high_watermark >= oracle_.End(log); },
      seconds(5));
  if (!replica())
    return cluster_.Violation(
        fmt::format("broker {} lost a replica while it was checked", broker.id().value));
  const auto read = AwaitRead(cluster_.scheduler(), *replica(),
                              {.offset = 0, .bytes_max = 1 << 20, .first_batch_whole = true});
  std::vector<OracleRecord> records;
  const std::string name =
      fmt::format("partition {} on broker {}", log.partition, broker.id().value);
  if (!read || !ParseRecords(read->records, 0, records))
    return cluster_.Violation(name + " cannot be read");
  if (const auto wrong = oracle_.CheckReplica(log, 0, records); !wrong.empty())
    cluster_.Violation(name + ": " + wrong);
}

}  // namespace kronika::sim

#include "tests/sim/cluster/queue_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/text/parse_number.h"
#include "raft/agreed_clock.h"

namespace kronika::sim {
namespace {

constexpr Duration kWatchInterval = std::chrono::milliseconds(20);
constexpr std::size_t kStatesKept = 300;

// Null: the broker has no such replica, or its log is not open.
const broker::ReplicaLog* OpenLogOf(SimBroker& broker, const metadata::Topic& topic,
                                    std::int32_t partition) {
  const GroupId group = topic.partitions[static_cast<std::size_t>(partition)]->group;
  broker::Replica* replica = broker.FindReplica(group);
  return replica && replica->log().is_open() ? &replica->log() : nullptr;
}

const broker::ShareGroupState* StateOf(SimBroker& broker, const Queue& queue) {
  const auto topic = broker.broker().Image()->FindTopic(queue.log.topic);
  const auto* replica = topic ? OpenLogOf(broker, *topic, queue.log.partition) : nullptr;
  return replica ? replica->shares().Find(queue.group.name) : nullptr;
}

std::string DescribeShares(const broker::ShareGroupState& state) {
  std::string out = fmt::format("epoch {}.{}, cursor {}, unfinished", state.epoch.leader_epoch,
                                state.epoch.offset, state.cursor);
  for (const auto& [range, value] : state.unfinished.Within({0, state.cursor}, 8)) {
    out +=
        fmt::format(" {}..{} ({} deliveries, letter {}, at {})", range.first, range.end - 1,
                    value.deliveries, std::to_underlying(value.dead_letter), value.not_before_ms);
  }
  return out;
}

std::string DescribeShares(const broker::ShareState& state) {
  std::string out;
  for (const auto& [group, own] : state.groups())
    out += fmt::format("\n    {}: {}", group, DescribeShares(own));
  return out;
}

}  // namespace

QueueCheck::QueueCheck(SimCluster& cluster) : cluster_(cluster), load_(*cluster.queues()) {
  load_.oracle().set_insight(*this);
  Watch();
}

BrokerInsight::Leadership QueueCheck::LeadershipOf(BrokerId id, const Queue& queue) {
  if (cluster_.scenario().IndexOf(id) >= cluster_.brokers().size()) return {};
  SimBroker& broker = cluster_.BrokerOf(id);
  const broker::Partition* replica = broker.FindReplica(queue.log.topic, queue.log.partition);
  if (!replica) return {};
  const broker::PartitionStatus status = replica->Status();
  if (!status.leads) return {};
  Leadership out{.term = status.leader_epoch, .end = status.high_watermark};
  if (const auto* state = StateOf(broker, queue)) out.epoch = state->epoch;
  return out;
}

bool QueueCheck::AllHaveConfigsOf(const std::string& group) {
  return std::ranges::all_of(cluster_.brokers(), [&](const auto& broker) {
    return broker->running() && broker->broker().Image()->group_configs.Find(group) != nullptr;
  });
}

std::int64_t QueueCheck::ClockErrorMs() {
  for (const auto& broker : cluster_.brokers()) {
    if (!broker->running()) continue;
    for (broker::Shard* shard : broker->shards()) {
      const std::int64_t agreed_ms = shard->groups().AgreedWallMs();
      const auto error_ms = std::abs(agreed_ms - load_.world().loop.WallNowMs());
      if (error_ms <= raft::AgreedClock::kAgreeMs)
        clock_error_ms_ = std::max(clock_error_ms_, error_ms);
    }
  }
  return clock_error_ms_;
}

void QueueCheck::Watch() {
  ClockErrorMs();
  for (const auto& broker : cluster_.brokers()) {
    if (!broker->running()) continue;
    const metadata::ImagePtr image = broker->broker().Image();
    const auto look = [&](std::string_view name, std::int32_t partition) {
      const auto topic = image->FindTopic(name);
      const auto* replica = topic ? OpenLogOf(*broker, *topic, partition) : nullptr;
      if (replica) Compare(*broker, *replica, *topic, partition);
    };
    look(kTimedTopic, 0);
    for (const auto& log : cluster_.load().transactions()->logs()) look(log.topic, log.partition);
  }
  load_.world().loop.RunAfter(kWatchInterval, [this] { Watch(); });
}

void QueueCheck::Compare(SimBroker& broker, const broker::ReplicaLog& replica,
                         const metadata::Topic& topic, std::int32_t partition) {
  ShareHistory& history = histories_[replica.group_id()];
  const Index applied = replica.group()->applied().start().index;
  if (std::exchange(history.seen[broker.id()], applied) == applied) return;
  const broker::ShareState& state = replica.shares();
  const auto where = [&] {
    return fmt::format("{}-{} at index {} on broker {}", topic.name, partition, applied.value,
                       broker.id().value);
  };
  if (const auto known = history.states.find(applied); known != history.states.end()) {
    cluster_.Count("share states compared");
    if (known->second.state == state) return;
    return cluster_.Violation(fmt::format(
        "{} has other share groups:{}\n  than on broker {}:{}", where(), DescribeShares(state),
        known->second.broker.value, DescribeShares(known->second.state)));
  }
  history.states.emplace(applied, AppliedShares{broker.id(), state});
  if (history.states.size() > kStatesKept) history.states.erase(history.states.begin());
  const broker::Partition* served = broker.FindReplica(topic.name, partition);
  if (!served) return;
  for (ShareGroupModel& group : load_.groups()) {
    const broker::ShareGroupState* own = state.Find(group.plan.name);
    for (Queue& queue : group.queues) {
      if (own && queue.log.topic == topic.name && queue.log.partition == partition)
        load_.oracle().Applied(queue, *own, served->Status().log_start_offset);
    }
  }
}

std::string QueueCheck::Unrest() {
  if (!load_.settled()) return "\n  the writer or the operator of queues has not ended";
  for (const ShareGroupModel& group : load_.groups()) {
    for (const Queue& queue : group.queues) {
      for (const auto& broker : cluster_.brokers()) {
        const auto* replica = broker->FindReplica(queue.log.topic, queue.log.partition);
        if (!replica) continue;
        const std::int64_t end = replica->Status().high_watermark;
        const broker::ShareGroupState* state = StateOf(*broker, queue);
        if (state && state->start_offset() == end) continue;
        return fmt::format("\n  {} on broker {} ends at {}: {}", queue.Describe(),
                           broker->id().value, end, state ? DescribeShares(*state) : "no state");
      }
    }
  }
  return "";
}

void QueueCheck::TakeDeadLetter(const wal::RecordView& record) {
  std::map<std::string_view, std::string_view> headers;
  for (const auto& [key, value] : wal::ParseHeaders(record))
    headers[key] = AsText(value.value_or(Bytes{}));
  const auto number = [&](std::string_view name) {
    return ParseWhole<std::int64_t>(headers[name]).value_or(-1);
  };
  DeadLetter letter{.offset = number("__dlq.errors.offset"),
                    .deliveries = number("__dlq.errors.delivery.count")};
  if (record.value) letter.value = AsText(*record.value);
  for (const ShareGroupModel& group : load_.groups()) {
    for (const Queue& queue : group.queues) {
      if (group.plan.name == headers["__dlq.errors.group"] &&
          queue.log.topic == headers["__dlq.errors.topic"] &&
          queue.log.partition == number("__dlq.errors.partition"))
        return load_.oracle().Lettered(queue, letter);
    }
  }
  cluster_.Violation(fmt::format("the dead letter at {} is of no queue", record.offset));
}

void QueueCheck::ReadDeadLetters(SimBroker& broker, std::int32_t partition) {
  for (std::int64_t next = 0;;) {
    broker::Partition* replica = broker.FindReplica(kDeadLetterTopic, partition);
    if (!replica || !replica->Status().readable) return;
    const auto read = AwaitRead(cluster_.scheduler(), *replica,
                                {.offset = next, .bytes_max = 1 << 20, .first_batch_whole = true});
    if (!read || read->records.empty()) return;
    const Slice bytes = Flatten(read->records);
    for (Bytes rest = bytes.bytes(); !rest.empty();) {
      const auto header = wal::ParseCheckedBatch(rest);
      if (!header) return cluster_.Violation("a batch of dead letters is malformed");
      wal::RecordReader reader(rest.first(header->total_bytes), *header);
      for (auto record = reader.Next(); record && *record; record = reader.Next())
        TakeDeadLetter(**record);
      rest = rest.subspan(header->total_bytes);
      next = header->next_offset();
    }
  }
}

void QueueCheck::CheckEverything() {
  for (const auto& broker : cluster_.brokers()) {
    for (std::int32_t partition = 0; partition < kDeadLetterPartitions; ++partition)
      ReadDeadLetters(*broker, partition);
  }
  for (ShareGroupModel& group : load_.groups()) {
    for (Queue& queue : group.queues) {
      // A pass that was never given a record has no epoch by which the oracle could know it.
      for (const auto& broker : cluster_.brokers()) {
        const auto* replica = broker->FindReplica(queue.log.topic, queue.log.partition);
        const auto* state = replica ? StateOf(*broker, queue) : nullptr;
        if (!state) continue;
        queue.passes.back().done.Set({replica->Status().log_start_offset, state->start_offset()},
                                     true);
      }
      load_.oracle().CheckEnded(queue);
    }
  }
}

}  // namespace kronika::sim

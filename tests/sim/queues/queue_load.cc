#include "tests/sim/queues/queue_load.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proto/kafka/produce.h"
#include "wal/delivery_times.h"
#include "wal/record_builder.h"

namespace kronika::sim {
namespace {

constexpr std::int32_t kDeliveryLimitOutOfReach = 100;

}  // namespace

QueueLoad::QueueLoad(ClientWorld& world, TransactionLoad& transactions)
    : world_(world),
      transactions_(transactions),
      oracle_(world, transactions.oracle()),
      operator_(world, oracle_),
      writer_(world, "timed-writer") {}

std::vector<std::string> QueueLoad::RequiredCounts() {
  return {"acknowledgement NONE",
          "acknowledgement INVALID_RECORD_STATE",
          "redeliveries",
          "renewals",
          "records after a back-off",
          "records with a delivery time",
          "dead letters",
          "dead letters at the limit",
          "cursors at their bound",
          "share consumers ended",
          "share groups reset",
          "share groups deleted",
          "share offsets deleted",
          "share states compared",
          "aborts, second version",
          "records compacted away",
          "segments expired",
          "installs",
          "moves begun",
          "broker replaced"};
}

void QueueLoad::Repeat(std::uint64_t least_ms, std::uint64_t most_ms,
                       const std::function<void(const QueueOperator::Then&)>& step) {
  world_.After(least_ms, most_ms, [=, this] {
    if (finishing_) return;
    ++under_way_;
    step([=, this] {
      --under_way_;
      Repeat(least_ms, most_ms, step);
    });
  });
}

void QueueLoad::Start() {
  Repeat(10, 150, [this](const auto& then) { Write(then); });
  operator_.Prepare([this] {
    prepared_ = true;
    StartGroups();
    Repeat(500, 4000, [this](const auto& then) { operator_.DeleteRecords(timed_log_, then); });
  });
}

ShareGroupPlan QueueLoad::DrawPlan(std::string name, std::vector<std::string> topics,
                                   bool dead_letters) {
  const auto between = [this](std::int32_t least, std::uint64_t span) {
    return least + static_cast<std::int32_t>(world_.rng.Below(span));
  };
  ShareGroupPlan out{.name = std::move(name), .topics = std::move(topics)};
  out.dead_letters = dead_letters;
  out.copies_records = dead_letters && world_.rng.Chance(0.5);
  out.lock_ms = between(300, 900);
  out.locks_max = world_.rng.Chance(0.3) ? between(5, 30) : 2000;
  out.delivery_limit = dead_letters ? between(2, 5) : kDeliveryLimitOutOfReach;
  out.backoff_ms = world_.rng.Chance(0.6) ? between(20, 200) : 0;
  out.backoff_max_ms = between(220, 600);
  out.delay_ms = world_.rng.Chance(0.2) ? between(50, 500) : 0;
  out.unfinished_max = world_.rng.Chance(0.5) ? between(10, 30) : 100'000;
  return out;
}

ShareGroupModel& QueueLoad::AddGroup(ShareGroupPlan plan, int consumers,
                                     const QueueOperator::Then& then) {
  groups_.push_back({.plan = std::move(plan), .finishing = finishing_});
  ShareGroupModel& group = groups_.back();
  const auto subscribe = [&](const TransactionalLog& log) {
    if (std::ranges::count(group.plan.topics, log.topic) == 0) return;
    group.queues.push_back({group.plan, log, std::deque<QueuePass>(1)});
    if (!group.plan.latest) group.queues.back().passes[0].from = 0;
  };
  subscribe(timed_log_);
  std::ranges::for_each(transactions_.logs(), subscribe);
  operator_.Configure(group.plan, [this, &group, consumers, then] {
    for (int number = 1; number <= consumers; ++number)
      group.consumers.emplace_back(world_, oracle_, group, number).Start();
    then();
  });
  return group;
}

void QueueLoad::StartGroups() {
  std::vector<std::string> topics;
  for (const TransactionalLog& log : transactions_.logs()) {
    if (log.partition == 0) topics.push_back(log.topic);
  }
  ShareGroupPlan committed = DrawPlan("committed", topics, true);
  committed.read_committed = true;
  AddGroup(std::move(committed), 2, [] {});
  ShareGroupPlan latest = DrawPlan("latest", {kMainTopic}, false);
  latest.latest = true;
  AddGroup(std::move(latest), 1, [] {});
  AddGroup(DrawPlan("timed", {kTimedTopic}, world_.rng.Chance(0.7)), 3,
           [this, place = groups_.size()] {
             Repeat(2000, 9000, [this, &group = groups_[place]](const auto& then) {
               for (auto& consumer : group.consumers) consumer.Stop();
               operator_.BeginPass(group.queues.front(), [&group, then] {
                 for (auto& consumer : group.consumers) consumer.Start();
                 then();
               });
             });
           });
}

ShareGroupModel& QueueLoad::NewGroup() {
  ShareGroupPlan plan = DrawPlan(fmt::format("scheduled-{}", groups_.size()), {kTimedTopic}, true);
  plan.latest = true;
  plan.lock_ms = 2000;
  plan.delay_ms = 0;
  ShareGroupModel& group = AddGroup(std::move(plan), 1, [] {});
  group.fetches = false;
  return group;
}

SimShareSession& QueueLoad::NewSession(const ShareGroupModel& group, BrokerId broker) {
  return scheduled_.emplace_back(
      world_, oracle_,
      SimShareSession::Identity{group.plan.name, fmt::format("aimed-{}", scheduled_.size()),
                                broker});
}

// Without a producer id: a batch whose answer is lost is owed to nobody.
void QueueLoad::Write(const QueueOperator::Then& then) {
  wal::RecordBuilder builder(
      {.codec = world_.rng.Chance(0.3) ? wal::Codec::kLz4 : wal::Codec::kNone});
  std::vector<TransactionalWrite> writes(1 + world_.rng.Below(4));
  const std::int64_t now_ms = world_.loop.WallNowMs();
  // Only a clock that has jumped gets there, and the oracle excuses no such record.
  const auto after_the_run = std::to_string(now_ms + 900'000);
  for (auto& write : writes) {
    write.value = fmt::format("q{}.{}", written_++, std::string(world_.rng.Below(200), 'v'));
    const auto soon = std::to_string(now_ms + static_cast<std::int64_t>(world_.rng.Below(1500)));
    wal::NewRecord record{.timestamp = now_ms, .value = write.value};
    if (world_.rng.Chance(0.2)) {
      record.headers.emplace_back(kDeliverAtHeader, soon);
    } else if (world_.rng.Chance(0.05)) {
      write.key = kExpiringKey;
      record.headers.emplace_back(wal::kExpiresAtHeader, soon);
    } else if (written_ % 2 == 0) {
      record.headers.emplace_back(wal::kExpiresAtHeader, after_the_run);
    }
    record.key = write.key;
    builder.Add(record);
  }
  kafka::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = 1000;
  request.topic_data.push_back({.name = kTimedTopic, .partition_data = {{0, builder.Build()}}});
  writer_.Send<kafka::ProduceRequest>(
      {{Target::kLeader, kTimedTopic}, request, 11},
      [this, writes, then](Outcome outcome, const auto& answer) {
        if (!outcome.ok()) return then();
        std::int64_t offset = answer.responses[0].partition_responses[0].base_offset;
        for (const auto& write : writes)
          transactions_.oracle().Acknowledged(timed_log_, offset++, write);
        then();
      });
}

void QueueLoad::Finish() {
  finishing_ = true;
  for (ShareGroupModel& group : groups_) group.finishing = group.fetches = true;
}

std::string QueueLoad::Describe() const {
  std::string out = fmt::format("\n  queues: {} steps under way; the operator's last failure: {}",
                                under_way_, operator_.last_failure());
  for (const ShareGroupModel& group : groups_) {
    for (const auto& consumer : group.consumers) out += consumer.Describe();
  }
  return out;
}

}  // namespace kronika::sim

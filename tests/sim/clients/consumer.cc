// A consumer's life, and its side of KIP-848; see consumer.h.
#include "tests/sim/clients/consumer.h"

#include <fmt/format.h>

#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"
#include "tests/sim/clients/transaction_producer.h"

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::milliseconds;

namespace {

constexpr std::uint64_t kReleaseMsMax = 700;
constexpr std::int32_t kRebalanceMs = 10'000;  // so long that only the session ends a lease
constexpr std::int32_t kLeaves = -1;
constexpr std::int32_t kLeavesForAWhile = -2;

}  // namespace

SimConsumer::SimConsumer(ClientWorld& world, ConsumerGroupModel& group, int number)
    : world_(world),
      group_(group),
      coordinator_{Target::kGroup, group.name},
      caller_(world, fmt::format("{}{}", group.name, number)),
      instance_(world.rng.Chance(0.3) ? std::optional(caller_.name()) : std::nullopt) {
  group.members.push_back(this);
}

void SimConsumer::Start() {
  life_ = {.classic = world_.rng.Chance(group_.classic_share), .by_regex = world_.rng.Chance(0.2)};
  if (!life_.classic) life_.member = fmt::format("{}-{}", caller_.name(), ++lives_);
  Beat();
}

void SimConsumer::Wrong(const std::string& what) const {
  if (what.empty()) return;
  world_.Violation(fmt::format("group {}, member {} in epoch {}: {}", group_.name, life_.member,
                               life_.epoch, what));
}

void SimConsumer::Own(const Partitions& partitions) {
  life_.owned.insert(partitions.begin(), partitions.end());
  for (const SimConsumer* other : group_.members) {
    if (other == this || !Leased() || !other->Leased()) continue;
    if (life_.classic && !other->life_.classic) world_.Count("assignments in mixed groups");
    for (const std::int32_t partition : life_.owned) {
      if (other->life_.owned.contains(partition))
        Wrong(fmt::format("{} has not released partition {}", other->life_.member, partition));
    }
  }
}

void SimConsumer::LoseMembership() {
  life_ = {.classic = life_.classic, .by_regex = life_.by_regex, .member = life_.member};
}

void SimConsumer::Rest() {
  world_.After(20, 400, [this] { Work(); });
}

void SimConsumer::Work() {
  if (!finishing_ && world_.rng.Chance(0.04)) return EndLife();
  if (life_.owned.empty()) return Beat();
  if (life_.epoch_missed || world_.rng.Chance(0.25)) return Commit();
  world_.rng.Chance(0.2) ? FetchOffset() : Beat();
}

void SimConsumer::Beat() {
  if (!life_.classic) return Heartbeat();
  life_.epoch == 0 ? Join() : ClassicHeartbeat();
}

void SimConsumer::Commit() {
  const std::int32_t partition = *life_.owned.rbegin();
  const std::int64_t offset = group_.offsets.NextOffset(partition);
  kafka::OffsetCommitRequest request;
  request.group_id = group_.name;
  request.generation_id_or_member_epoch = life_.epoch;
  request.member_id = life_.member;
  request.group_instance_id = instance_;
  request.topics.push_back(
      {.name = kMainTopic, .topic_id = topic_id_, .partitions = {{partition, offset}}});
  caller_.Send<kafka::OffsetCommitRequest>(
      {coordinator_, request, life_.classic ? world_.Version(7, 9) : world_.Version(9, 10)},
      [this, partition, offset](Outcome outcome, const auto&) {
        if (outcome.ok()) {
          group_.offsets.Committed(partition, offset);
          world_.Count(life_.epoch_missed ? "commits with an older epoch" : "offsets committed");
        } else if (!life_.classic && Leased() && !kafka::IsRetriable(outcome.error)) {
          Wrong(fmt::format("it owns partition {}: {}", partition, caller_.last_failure()));
        }
        Beat();
      });
}

void SimConsumer::FetchOffset() {
  const std::int32_t partition = *life_.owned.rbegin();
  kafka::OffsetFetchRequest request;
  auto& group = request.groups.emplace_back();
  group.group_id = group_.name;
  if (!life_.classic) {
    group.member_id = life_.member;
    group.member_epoch = life_.epoch;
  }
  group.topics->push_back({kMainTopic, topic_id_, {partition}});
  caller_.Send<kafka::OffsetFetchRequest>(
      {coordinator_, request, life_.classic ? world_.Version(8, 9) : world_.Version(9, 10)},
      [this, partition, floor = group_.offsets.offset_floor(partition)](
          Outcome outcome, const kafka::OffsetFetchResponse& answer) {
        if (outcome.ok()) {
          const auto& fetched = answer.groups[0].topics[0].partitions[0];
          Wrong(group_.offsets.Fetched(partition, floor, fetched.committed_offset));
        }
        Beat();
      });
}

void SimConsumer::EndLife() {
  const bool says_so = life_.epoch > 0 && world_.rng.Chance(0.7);
  LoseMembership();
  const auto restart = [this] { world_.After(50, 2000, [this] { Start(); }); };
  if (!says_so) return restart();
  if (life_.classic) return ClassicLeave(restart);
  auto request = BareHeartbeat();
  request.member_epoch = instance_ ? kLeavesForAWhile : kLeaves;
  caller_.Send<kafka::ConsumerGroupHeartbeatRequest>(
      {coordinator_, request, 1}, [restart](Outcome, const auto&) { restart(); });
}

kafka::ConsumerGroupHeartbeatRequest SimConsumer::BareHeartbeat() const {
  return {.group_id = group_.name,
          .member_id = life_.member,
          .member_epoch = life_.epoch,
          .instance_id = instance_};
}

// As stock clients do, it sends every field when it joins and after a failure, else what changed.
void SimConsumer::Heartbeat() {
  const Instant now = world_.loop.Now();
  if (life_.owned != life_.assigned && now >= life_.release_at) {
    life_.owned = life_.assigned;
    world_.Count("partitions released");
  }
  auto request = BareHeartbeat();
  const bool whole = life_.epoch == 0 || life_.answers_lost > 0;
  if (whole) {
    request.rebalance_timeout_ms = kRebalanceMs;
    request.subscribed_topic_names.emplace(life_.by_regex ? 0 : 1, kMainTopic);
    request.subscribed_topic_regex = life_.by_regex ? "t[a]" : "";
    if (instance_) request.server_assignor = "range";
  }
  if (std::exchange(life_.reported, life_.owned) != life_.owned || whole) {
    auto& topics = request.topic_partitions.emplace();
    if (!life_.owned.empty())
      topics.push_back({topic_id_, {life_.owned.begin(), life_.owned.end()}});
  }
  caller_.Send<kafka::ConsumerGroupHeartbeatRequest>(
      {coordinator_, request, 1}, [this, now](Outcome outcome, const auto& answer) {
        outcome.ok() ? TakeAnswer(now, answer) : HeartbeatFailed(outcome);
        Rest();
      });
}

void SimConsumer::HeartbeatFailed(Outcome outcome) {
  if (kafka::IsRetriable(outcome.error)) {
    ++life_.answers_lost;
    return;
  }
  // The coordinator remembers one earlier epoch.
  const bool too_old = life_.answers_lost > 1 && outcome.error == KafkaError::kFencedMemberEpoch;
  if (Leased() && !too_old) Wrong("its session has not ended: " + caller_.last_failure());
  LoseMembership();
}

void SimConsumer::TakeAnswer(Instant sent, const kafka::ConsumerGroupHeartbeatResponse& answer) {
  if (answer.member_epoch < life_.epoch) Wrong(fmt::format("told epoch {}", answer.member_epoch));
  if (answer.member_epoch != life_.epoch && world_.rng.Chance(0.2)) {
    ++life_.answers_lost;
    life_.epoch_missed = true;
    return;
  }
  if (std::exchange(life_.epoch_missed, false)) world_.Count("heartbeats repeated");
  life_.answers_lost = 0;
  life_.epoch = answer.member_epoch;
  life_.lease_end = sent + milliseconds(kConsumerSessionMs);
  if (answer.assignment) {
    if (life_.owned == life_.assigned)
      life_.release_at = sent + milliseconds(world_.rng.Below(kReleaseMsMax));
    life_.assigned.clear();
    for (const auto& topic : answer.assignment->topic_partitions) {
      topic_id_ = topic.topic_id;
      life_.assigned.insert(topic.partitions.begin(), topic.partitions.end());
    }
  }
  Own(life_.assigned);
}

std::string SimConsumer::Describe() const {
  if (settled()) return "";
  return fmt::format("\n  {} consumer {} has {} partitions in epoch {}; last failure: {}",
                     life_.classic ? "classic" : "new", caller_.name(), life_.owned.size(),
                     life_.epoch, caller_.last_failure());
}

}  // namespace kronika::sim

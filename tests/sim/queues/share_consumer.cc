#include "tests/sim/queues/share_consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "proto/kafka/share_group_heartbeat.h"

namespace kronika::sim {

using kafka::KafkaError;

SimShareConsumer::SimShareConsumer(ClientWorld& world, QueueOracle& oracle, ShareGroupModel& group,
                                   int number)
    : world_(world),
      oracle_(oracle),
      group_(group),
      caller_(world, fmt::format("{}-{}", group.plan.name, number)) {}

void SimShareConsumer::Later(std::uint64_t least_ms, std::uint64_t most_ms,
                             std::function<void()> step) {
  world_.After(least_ms, most_ms, [this, ended = lives_ended_, step = std::move(step)] {
    if (ended == lives_ended_) step();
  });
}

void SimShareConsumer::Start() {
  members_.push_back(fmt::format("{}.{}", caller_.name(), members_.size()));
  life_.version = world_.Version(1, 2);
  Heartbeat();
  FindLeaders();
}

void SimShareConsumer::Stop() {
  ++lives_ended_;
  const Life life = std::exchange(life_, {});
  for (const auto& [broker, session] : life.sessions) session->Abandon();
  if (life.epoch == 0 || world_.rng.Chance(0.3)) return;
  caller_.Send<kafka::ShareGroupHeartbeatRequest>(
      {{Target::kGroup, group_.plan.name},
       {.group_id = group_.plan.name, .member_id = members_.back(), .member_epoch = -1},
       1},
      [](Outcome, const auto&) {});
}

void SimShareConsumer::Heartbeat() {
  if (!group_.finishing && group_.fetches && life_.epoch > 0 && world_.rng.Chance(0.02)) {
    world_.Count("share consumers ended");
    Stop();
    return Later(0, 500, [this] { Start(); });
  }
  kafka::ShareGroupHeartbeatRequest request{
      .group_id = group_.plan.name, .member_id = members_.back(), .member_epoch = life_.epoch};
  if (!life_.subscribed)
    request.subscribed_topic_names.emplace(group_.plan.topics.begin(), group_.plan.topics.end());
  caller_.Send<kafka::ShareGroupHeartbeatRequest>(
      {{Target::kGroup, group_.plan.name}, request, 1},
      [this, ended = lives_ended_](Outcome outcome, const auto& answer) {
        if (ended != lives_ended_) return;
        life_.subscribed = outcome.ok();
        if (outcome.ok()) life_.epoch = answer.member_epoch;
        if (!outcome.ok() && !kafka::IsRetriable(outcome.error)) {
          life_.epoch = 0;
          life_.assigned.clear();
        }
        if (answer.assignment) {
          life_.assigned.clear();
          life_.routes_in_doubt = true;
          for (const auto& topic : answer.assignment->topic_partitions) {
            for (const auto index : topic.partitions)
              life_.assigned.insert({topic.topic_id, index});
          }
        }
        Later(100, 300, [this] { Heartbeat(); });
      });
}

void SimShareConsumer::FindLeaders() {
  const auto go_on = [this] {
    OpenSessions();
    Later(50, 150, [this] { FindLeaders(); });
  };
  if (!std::exchange(life_.routes_in_doubt, false)) return go_on();
  kafka::MetadataRequest request;
  for (const std::string& topic : group_.plan.topics) request.topics->push_back({.name = topic});
  request.allow_auto_topic_creation = false;
  caller_.Send<kafka::MetadataRequest>(
      {{}, request, 12}, [this, go_on, ended = lives_ended_](Outcome, const auto& answer) {
        if (ended != lives_ended_) return;
        for (Queue& queue : group_.queues) {
          for (const auto& topic : answer.topics) {
            if (topic.name != queue.log.topic) continue;
            for (const auto& partition : topic.partitions) {
              if (partition.partition_index != queue.log.partition) continue;
              life_.routes[{topic.topic_id, queue.log.partition}] = {&queue,
                                                                     BrokerId{partition.leader_id}};
            }
          }
        }
        if (answer.topics.empty()) life_.routes_in_doubt = true;
        go_on();
      });
}

void SimShareConsumer::OpenSessions() {
  if (!group_.fetches) return;
  for (const LogId& log : life_.assigned) {
    const auto route = life_.routes.find(log);
    if (route == life_.routes.end() || route->second.leader.value < 0) {
      life_.routes_in_doubt = true;
      continue;
    }
    SimShareSession*& session = life_.sessions[route->second.leader];
    if (session && !session->ended()) continue;
    session =
        &sessions_.emplace_back(world_, oracle_,
                                SimShareSession::Identity{group_.plan.name, members_.back(),
                                                          route->second.leader, life_.version});
    Work(*session);
  }
}

QueuesById SimShareConsumer::QueuesAt(BrokerId broker) const {
  QueuesById out;
  for (const auto& [log, route] : life_.routes) {
    if (route.leader == broker && life_.assigned.contains(log)) out.emplace(log, route.queue);
  }
  return out;
}

ShareAcks SimShareConsumer::Decide(SimShareSession& session, bool may_renew) {
  ShareAcks out;
  const double trouble = group_.finishing ? 0 : world_.rng.Chance(0.15) ? 0.8 : 0.05;
  const auto held = session.held();
  for (const auto& [log, offsets] : held) {
    for (const auto& [offset, has_record] : offsets) {
      if (!has_record || !world_.rng.Chance(trouble)) {
        out[log][offset] = has_record ? AckType::kAccept : AckType::kGap;
        continue;
      }
      // Above 7 it is kept for the next time.
      const std::uint64_t choice = world_.rng.Below(10);
      if (choice < 4) out[log][offset] = AckType::kRelease;
      if (choice == 4) out[log][offset] = AckType::kReject;
      if (choice == 5) session.Forget(log, offset);
      if ((choice == 6 || choice == 7) && may_renew) {
        out[log][offset] = AckType::kRenew;
        world_.Count("renewals");
      }
    }
  }
  return out;
}

void SimShareConsumer::Work(SimShareSession& session) {
  const auto then = [this, &session](bool ok) {
    if (!ok) life_.routes_in_doubt = true;
    if (session.ended()) return;
    const bool stalls = !group_.finishing && world_.rng.Chance(0.03);
    const auto lock_ms = static_cast<std::uint64_t>(group_.plan.lock_ms);
    Later(ok ? 1 : 30, stalls ? 2 * lock_ms : 60, [this, &session] { Work(session); });
  };
  QueuesById queues = QueuesAt(session.identity().broker);
  const bool closes =
      session.opened() && (queues.empty() || (!group_.finishing && world_.rng.Chance(0.02)));
  ShareAcks acks = Decide(session, life_.version >= 2 && !closes);
  if (closes) return session.Close(acks, then);
  if (!acks.empty() && world_.rng.Chance(0.4)) return session.Acknowledge(acks, then);
  const bool small = !group_.finishing && world_.rng.Chance(0.3);
  session.Fetch({.queues = std::move(queues),
                 .acks = std::move(acks),
                 .wait_ms = static_cast<std::int32_t>(world_.rng.Below(400)),
                 .records_max = static_cast<std::int32_t>(1 + world_.rng.Below(small ? 3 : 60)),
                 .bytes_max = world_.rng.Chance(0.2) ? 500 : 1 << 20,
                 .record_limit = world_.rng.Chance(0.5)},
                then);
}

std::string SimShareConsumer::Describe() const {
  return fmt::format("\n  {} has epoch {} and {} partitions; last failure: {}", caller_.name(),
                     life_.epoch, life_.assigned.size(), caller_.last_failure());
}

}  // namespace kronika::sim

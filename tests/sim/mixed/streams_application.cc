// See streams_application.h.
#include "tests/sim/mixed/streams_application.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/offset_commit.h"

namespace kronika::sim {

namespace {

using StreamsBeat = kafka::StreamsGroupHeartbeatRequest;

constexpr const char* kApplication = "application";
constexpr const char* kApplicationInput = "application-input";  // has one partition
constexpr const char* kApplicationRepartition = "application-repartition";
constexpr int kApplicationThreads = 6;
constexpr std::size_t kStatefulTasks = 3;
constexpr std::chrono::milliseconds kStreamsSession{1500};

// A stateless subtopology feeds a stateful one.
StreamsBeat::Topology ApplicationTopology() {
  StreamsBeat::Topology out;
  out.subtopologies.push_back({.subtopology_id = "0",
                               .source_topics = {kApplicationInput},
                               .repartition_sink_topics = {kApplicationRepartition}});
  out.subtopologies.push_back(
      {.subtopology_id = "1",
       .state_changelog_topics = {{.name = "application-changelog"}},
       .repartition_source_topics = {{.name = kApplicationRepartition,
                                      .partitions = static_cast<std::int32_t>(kStatefulTasks)}}});
  return out;
}

}  // namespace

StreamsApplication::Thread::Thread(ClientWorld& world, int number)
    : caller(world, fmt::format("streams-thread-{}", number)),
      process(fmt::format("process-{}", number / 2)) {}

void StreamsApplication::Start() {
  mixed_.load.CreateTopic(kApplicationInput, {});
  // This is repeated until the metadata version allows it.
  mixed_.load.SetConfigs(ConfigOwner::kGroup, kApplication,
                         {{"streams.heartbeat.interval.ms", "200"},
                          {"streams.initial.rebalance.delay.ms", "300"},
                          {"streams.num.standby.replicas", "1"},
                          {"streams.session.timeout.ms", "1500"}},
                         [this] {
                           for (int i = 0; i < kApplicationThreads; ++i)
                             BeginLife(threads_.emplace_back(world_, i));
                         });
}

void StreamsApplication::Wrong(const Thread& thread, const std::string& what) const {
  world_.Violation(fmt::format("streams group, member {} of {} in epoch {}: {}", thread.life.member,
                               thread.process, thread.life.epoch, what));
}

void StreamsApplication::BeginLife(Thread& thread) {
  thread.life = {.member = fmt::format("thread-{}", ++lives_)};
  Heartbeat(thread);
}

void StreamsApplication::Work(Thread& thread) {
  if (stopped_) return;
  if (!finishing_ && world_.rng.Chance(0.04)) return EndLife(thread);
  const Tasks& active = thread.life.owned.active;
  if (!active.empty() && active.rbegin()->first == "1" && world_.rng.Chance(0.2))
    return Commit(thread, active.rbegin()->second);
  Heartbeat(thread);
}

void StreamsApplication::EndLife(Thread& thread) {
  const bool says_so = thread.life.epoch > 0 && world_.rng.Chance(0.7);
  thread.life = {.member = thread.life.member};
  const auto restart = [this, &thread] {
    world_.After(50, 2000, [this, &thread] { BeginLife(thread); });
  };
  if (!says_so) return restart();
  const StreamsBeat request{
      .group_id = kApplication, .member_id = thread.life.member, .member_epoch = -1};
  thread.caller.Send<StreamsBeat>({{Target::kGroup, kApplication}, request, 1},
                                  [restart](Outcome, const auto&) { restart(); });
}

void StreamsApplication::Commit(Thread& thread, std::int32_t partition) {
  kafka::OffsetCommitRequest request;
  request.group_id = kApplication;
  request.generation_id_or_member_epoch = thread.life.epoch;
  request.member_id = thread.life.member;
  request.topics.push_back({.name = kApplicationRepartition, .partitions = {{partition, 0}}});
  thread.caller.Send<kafka::OffsetCommitRequest>(
      {{Target::kGroup, kApplication}, request, 9}, [this, &thread](Outcome outcome, const auto&) {
        if (!outcome.ok() && Leased(thread) && !kafka::IsRetriable(outcome.error))
          Wrong(thread, "K8: its commit for an active task: " + thread.caller.last_failure());
        Heartbeat(thread);
      });
}

void StreamsApplication::Heartbeat(Thread& thread) {
  if (stopped_) return;
  Life& life = thread.life;
  const Instant now = world_.loop.Now();
  if (now >= life.release_at) life.owned = life.assigned;
  StreamsBeat request{
      .group_id = kApplication, .member_id = life.member, .member_epoch = life.epoch};
  if (life.epoch == 0) {
    request.rebalance_timeout_ms = 60'000;  // so long that only the session ends a lease
    request.topology = ApplicationTopology();
    request.process_id = thread.process;
  }
  const auto list = [](const Tasks& tasks) {
    std::vector<StreamsBeat::TaskIds> out;
    for (const auto& [id, number] : tasks) out.push_back({id == "0" ? "0" : "1", {number}});
    return out;
  };
  request.active_tasks = list(life.owned.active);
  request.standby_tasks = list(life.owned.standby);
  request.warmup_tasks.emplace();
  const auto answered = [this, &thread, now](Outcome outcome, const auto& answer) {
    if (outcome.ok()) {
      TakeAnswer(thread, now, answer);
    } else if (kafka::IsRetriable(outcome.error)) {
      ++thread.life.answers_lost;
    } else {
      // The coordinator remembers one earlier epoch.
      const bool too_old =
          thread.life.answers_lost > 1 && outcome.error == kafka::KafkaError::kFencedMemberEpoch;
      if (Leased(thread) && !too_old)
        Wrong(thread, "its session has not ended: " + thread.caller.last_failure());
      thread.life = {.member = thread.life.member};
    }
    world_.After(20, 400, [this, &thread] { Work(thread); });
  };
  thread.caller.Send<StreamsBeat>({{Target::kGroup, kApplication}, request, world_.Version(0, 1)},
                                  answered);
}

void StreamsApplication::TakeAnswer(Thread& thread, Instant sent,
                                    const kafka::StreamsGroupHeartbeatResponse& answer) {
  Life& life = thread.life;
  if (answer.member_epoch < life.epoch) Wrong(thread, "its epoch goes back");
  if (answer.member_epoch != life.epoch && world_.rng.Chance(0.2)) {
    ++life.answers_lost;
    return;
  }
  life.answers_lost = 0;
  life.epoch = answer.member_epoch;
  life.lease_end = sent + kStreamsSession;
  if (!answer.active_tasks || !answer.standby_tasks) return;
  const auto take = [](const auto& lists, Tasks& owned) {
    Tasks out;
    for (const auto& each : lists) {
      for (const std::int32_t number : each.partitions) out.emplace(each.subtopology_id, number);
    }
    owned.insert(out.begin(), out.end());
    return out;
  };
  if (life.owned == life.assigned)
    life.release_at = sent + std::chrono::milliseconds(world_.rng.Below(900));
  life.assigned = {take(*answer.active_tasks, life.owned.active),
                   take(*answer.standby_tasks, life.owned.standby)};
  if (Leased(thread)) CheckOwners(thread);
}

void StreamsApplication::CheckOwners(const Thread& thread) const {
  const Owned& mine = thread.life.owned;
  const auto apart = [&](const Tasks& a, const Tasks& b, const Thread& other, const char* rule) {
    for (const auto& task : a) {
      if (!b.contains(task)) continue;
      Wrong(thread, fmt::format("K6: {}: {} also has {}_{}", rule, other.life.member, task.first,
                                task.second));
    }
  };
  for (const Thread& other : threads_) {
    if (!Leased(other)) continue;
    const Owned& its = other.life.owned;
    if (&other != &thread) apart(mine.active, its.active, other, "an active task has one owner");
    if (other.process != thread.process) continue;
    const char* const once = "a process has a task once";
    apart(mine.active, its.standby, other, once);
    apart(mine.standby, its.active, other, once);
    if (&other != &thread) apart(mine.standby, its.standby, other, once);
  }
  if (!mine.standby.empty()) world_.Count("standby tasks checked");
}

bool StreamsApplication::Settled() const {
  std::size_t active = 0, standby = 0;
  for (const Thread& each : threads_) {
    if (!Leased(each) || each.life.owned != each.life.assigned) return false;
    active += each.life.owned.active.size();
    standby += each.life.owned.standby.size();
  }
  return active == kStatefulTasks + 1 && standby == kStatefulTasks;
}

void StreamsApplication::Finish() {
  finishing_ = true;
  if (!mixed_.cluster.Failed()) {
    mixed_.Expect("every task of the streams group has its owners", std::chrono::seconds(60),
                  [this] { return Settled(); });
  }
  stopped_ = true;
}

}  // namespace kronika::sim

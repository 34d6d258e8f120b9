// StreamsApplication: three processes with two threads each in one streams group, which has a
// repartition topic, a changelog and standbys. Threads are slow to release tasks, lose answers,
// commit, leave, and die without a word.
//
// One thread. A heartbeat that succeeds gives a lease: the coordinator cannot have timed the member
// out before that ends. Among members with a lease (safety rules K6 and K8):
// 1. No two own the same active task, and no two of one process own a task in any role.
// 2. None is fenced, and commits for their active tasks are taken.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <utility>

#include "proto/kafka/streams_group_heartbeat.h"
#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

class StreamsApplication {
 public:
  explicit StreamsApplication(MixedCluster& mixed) : mixed_(mixed) {}

  void Start();
  // In a cluster without faults: every task gets an active owner, and the stateful ones a standby.
  // Then all threads stop.
  void Finish();

 private:
  using Tasks = std::set<std::pair<std::string, std::int32_t>>;  // subtopology and partition
  struct Owned {
    Tasks active = {};
    Tasks standby = {};
    bool operator==(const Owned&) const = default;
  };
  struct Life {
    std::string member;
    std::int32_t epoch = 0;
    Owned owned = {};
    Owned assigned = {};
    Instant release_at = {};  // of what is owned and no longer assigned
    Instant lease_end = {};
    int answers_lost = 0;  // since the last one that was taken
  };
  struct Thread {
    Thread(ClientWorld& world, int number);
    SimCaller caller;
    const std::string process;
    Life life;
  };

  bool Leased(const Thread& thread) const { return world_.loop.Now() < thread.life.lease_end; }
  void Wrong(const Thread& thread, const std::string& what) const;
  void BeginLife(Thread& thread);
  void Work(Thread& thread);
  void EndLife(Thread& thread);
  void Commit(Thread& thread, std::int32_t partition);
  void Heartbeat(Thread& thread);
  void TakeAnswer(Thread& thread, Instant sent, const kafka::StreamsGroupHeartbeatResponse& answer);
  void CheckOwners(const Thread& thread) const;
  bool Settled() const;

  MixedCluster& mixed_;
  ClientWorld& world_ = mixed_.load.world();
  std::deque<Thread> threads_;
  int lives_ = 0;
  bool finishing_ = false;
  bool stopped_ = false;
};

}  // namespace kronika::sim

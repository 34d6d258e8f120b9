// AuditedQueue: a share group whose dead-letter topic changes, with one consumer that rejects many
// records.
//
// One thread. A record ends only by an accept, with a dead letter, or rejected while the committed
// configs named no topic for letters (safety rules Q11 and G1).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "proto/kafka/share_fetch.h"
#include "tests/sim/mixed/audited_load.h"

namespace kronika::sim {

inline constexpr const char* kJobsTopic = "jobs";
inline constexpr const char* kJobsGroup = "workers";
inline constexpr const char* kLetterTopicConfig = "errors.deadletterqueue.topic.name";
inline constexpr std::array kLetterTopics{"dlq.a", "dlq.b"};

class AuditedQueue {
 public:
  AuditedQueue(SimCluster& cluster, AuditedLoad& load) : cluster_(cluster), load_(load) {}

  // Runs the cluster until the topics and the group's configs are there.
  void Start();
  // A consumer that pauses releases what it holds.
  void SetPaused(bool paused) { is_paused_ = paused; }
  // Behind the highest offset that the consumer was given.
  std::int64_t delivered_end() const { return delivered_end_; }
  // Awaits the end of all records, checks how they ended, and stops. The writer has stopped.
  void Finish();

 private:
  struct Job {
    bool is_accepted = false;
    std::optional<std::int64_t> rejected_ms;  // for the first time
    std::optional<std::int64_t> ended_ms;
  };

  void Heartbeat(std::int32_t epoch);
  void Fetch();
  std::int8_t Decide(std::int64_t offset);
  void WatchBrokers();
  std::set<std::int64_t> ReadLetters();
  bool MayEndWithoutLetter(const Job& job) const;

  SimCluster& cluster_;
  AuditedLoad& load_;
  SimCaller member_{load_.world(), "worker"};
  SimCaller consumer_{load_.world(), "worker"};
  metadata::TopicPtr topic_;
  std::int32_t session_epoch_ = 0;
  std::vector<std::int64_t> held_;
  bool is_paused_ = false;
  bool is_stopped_ = false;
  std::int64_t delivered_end_ = 0;
  std::int64_t ended_below_ = 0;
  std::map<std::int64_t, Job> jobs_;
  ConfigHistory configs_;
  Index observed_;  // of the newest image so far
};

}  // namespace kronika::sim

// SimConsumer: a consumer that speaks the group protocol of KIP-848 or the classic one, chosen anew
// with each life, so that its group migrates both ways. It commits and fetches offsets, is slow to
// release partitions, loses answers, leaves, and dies without a word.
//
// One thread, on the clients' loop. A heartbeat that succeeds gives a lease: the coordinator cannot
// have timed the member out before that ends. While a lease lasts:
// 1. No other member is given a partition that this one has not released.
// 2. The member is not fenced, also when it repeats a heartbeat whose answer was lost.
// 3. Its commits for its partitions are taken, also with the epoch before that lost answer.
// A member's epoch and the group's offsets never go back. In the end each member has a partition.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/join_group.h"
#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/oracles/cluster_group_oracle.h"

namespace kronika::sim {

inline constexpr std::int32_t kConsumerSessionMs = 1500;  // the brokers' setting

class SimConsumer;

struct ConsumerGroupModel {
  std::string name;
  double classic_share = 0;  // of its members' lives
  std::vector<const SimConsumer*> members = {};
  GroupOracle offsets = {};
};

class SimConsumer {
 public:
  SimConsumer(ClientWorld& world, ConsumerGroupModel& group, int number);

  // Begins a life.
  void Start();
  // Stays in the group from now on.
  void Finish() { finishing_ = true; }
  bool settled() const { return Leased() && life_.owned.size() == 1; }
  std::string Describe() const;

 private:
  using Partitions = std::set<std::int32_t>;
  struct Life {
    bool classic = false;
    bool by_regex = false;
    std::string member = {};
    std::int32_t epoch = 0;  // or generation; 0: it has to join
    Partitions owned = {};
    Partitions assigned = {};
    Instant release_at = {};  // of what is owned and no longer assigned
    Instant lease_end = {};
    int answers_lost = 0;  // since the last one that was taken
    bool epoch_missed = false;
    Partitions reported = {};
  };

  bool Leased() const { return world_.loop.Now() < life_.lease_end; }
  void Wrong(const std::string& what) const;
  void Own(const Partitions& partitions);
  void LoseMembership();
  void Rest();
  void Work();
  void Beat();
  void Commit();
  void FetchOffset();
  void EndLife();
  kafka::ConsumerGroupHeartbeatRequest BareHeartbeat() const;
  void Heartbeat();
  void HeartbeatFailed(Outcome outcome);
  void TakeAnswer(Instant sent, const kafka::ConsumerGroupHeartbeatResponse& answer);
  // consumer_classic.cc
  void Join();
  void Sync(const kafka::JoinGroupResponse& joined);
  void ClassicHeartbeat();
  void ClassicFailed(kafka::KafkaError error);
  void ClassicLeave(const std::function<void()>& then);

  ClientWorld& world_;
  ConsumerGroupModel& group_;
  const Target coordinator_;
  SimCaller caller_;
  const std::optional<std::string> instance_;  // of a static member
  Uuid topic_id_;
  Life life_;
  int lives_ = 0;
  bool finishing_ = false;
};

}  // namespace kronika::sim

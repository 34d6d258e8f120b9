// An operator who moves partitions about, changes his mind, and takes moves back, while everything
// else goes on.
//
//   look what moves ─▶ another place for some partition, or back ─▶ ...        Rest(): all at home
//
// One thread. 1. Any broker is asked, and asked again when it does not answer. 2. No more than one
// replica of a partition is dropped, so that no disk holds the only copy. 3. After Rest() every
// partition is on the first three brokers again, but those of one replica, which stay where they
// are.
#pragma once

#include <string>
#include <vector>

#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "tests/sim/clients/cluster_client.h"

namespace kronika::sim {

class SimMover {
 public:
  explicit SimMover(ClientWorld& world);

  void Start();
  // Brings everything home; rests() once the cluster has taken that and shows no move.
  void Rest();
  bool rests() const { return rests_; }
  // Goes on after a rest.
  void Resume();
  void Stop() { client_.Stop(); }
  std::string Describe() const;

 private:
  struct Place {
    std::string topic;
    std::int32_t partition = 0;
    std::int32_t replicas = 0;  // at home
    bool moving = false;
  };
  void Later(void (SimMover::*next)());
  void LearnTopics();
  void Look();
  void Looked(Result<kafka::ListPartitionReassignmentsResponse> answer);
  void Decide();
  void BringHome();
  std::vector<std::int32_t> AnyBrokers(std::size_t count, std::int32_t among);
  using Moves = std::vector<std::pair<const Place*, std::optional<std::vector<std::int32_t>>>>;
  void Ask(const Moves& moves, bool home);
  bool Taken(const kafka::AlterPartitionReassignmentsResponse& response);

  ClientWorld& world_;
  SimClient client_;
  std::vector<Place> places_;
  bool resting_ = false;
  bool home_ = false;  // the cluster has taken the way home
  bool rests_ = false;
  std::string last_failure_ = "none";
};

}  // namespace kronika::sim

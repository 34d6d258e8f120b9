// CarelessOperator: protects the topic whose records must all stay, and then keeps asking brokers
// to delete it, to delete its records, or to shorten its retention. No such request may succeed.
//
// One thread. Each request is sent once, and one is under way at a time.
#pragma once

#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

class CarelessOperator {
 public:
  explicit CarelessOperator(MixedCluster& mixed) : mixed_(mixed) {}

  // It goes on until the seed ends, through restarts of all brokers and recoveries.
  void Start();
  // Runs the cluster until the protection is committed, so that copies of the disks have it.
  void AwaitProtection();

 private:
  void MakeMistake();
  void DeleteRecords();
  template <class Request>
  void ExpectRefusal(Call<Request> call);

  MixedCluster& mixed_;
  ClientWorld& world_ = mixed_.load.world();
  SimCaller caller_{world_, "careless-operator"};
  bool all_brokers_knew_ = false;  // of the protection
};

}  // namespace kronika::sim

// Broker 1 with a store and a group manager, whose peers never answer.
#pragma once

#include <memory>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "raft/fake/fake_log_store.h"
#include "raft/fake/fake_transport.h"
#include "raft/group_manager.h"

namespace kronika::broker {

struct LoneBroker {
  LoneBroker() {
    groups.Start([](const Error&) {});
  }
  ~LoneBroker() { loop.Kill(); }

  SeededRng rng{5};
  SimScheduler scheduler{rng};
  raft::SimNetwork network{scheduler, rng};
  SimLoop loop{scheduler};
  FakeKvStore kv_store{rng};
  FakeKv kv{kv_store, loop};
  raft::FakeLogDisk disk;
  raft::FakeLogStore store{loop, disk};
  std::unique_ptr<raft::Transport> transport = network.Attach(BrokerId{1}, loop, 1);
  raft::GroupManager groups{{loop, *transport, store, rng, NullLog()}, BrokerId{1}, {}};
};

}  // namespace kronika::broker

// SimBucket: the bucket of a simulated cluster, which tells of each change when a broker asks for
// it. A broker is judged by that moment, because a request may take effect much later.
//
// One thread. It outlives the brokers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/fake/fake_object_store.h"
#include "base/fake/sim_loop.h"

namespace kronika::sim {

inline constexpr std::chrono::milliseconds kMarkInterval{250};
// As in real clusters, it is longer than a request and a late listing take together.
inline constexpr std::chrono::milliseconds kDeleteGrace{1500};

struct SimBucket {
  static constexpr std::uint32_t kKeyClasses = 8;

  SimBucket(SimScheduler& scheduler, std::uint64_t seed) : loop(scheduler), rng(seed) {}
  // For one loop of a broker, in one life. While `is_cut_off` holds, none of its requests arrives.
  std::unique_ptr<ObjectStore> Connect(Loop& broker_loop, const bool& is_cut_off);
  void Heal() {
    fake.faults = {};
    missing_class.reset();
  }

  SimLoop loop;
  SeededRng rng;
  FakeBucket fake{loop, rng};
  FakeBucket unreachable{loop, rng, {.lost_request = 1}};
  std::optional<std::uint32_t> missing_class;  // reads find no key whose hash has this remainder
  bool awaits_claim = false;                   // it has a copy's mark, which pauses all deletions
  std::function<void(ObjectCall, const std::string& key)> on_request;  // of all but listings
};

}  // namespace kronika::sim

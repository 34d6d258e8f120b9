// FairScheduler: divides the loop's time among principals, however many connections each one has.
//
// One loop. A round ends when the sockets and timers that were ready have had their turn.
// 1. A principal starts requests until it has used kQuantum of a round. Its other requests wait for
//    the next round, in the order of their connections' asking.
// 2. What it used beyond that is taken from its next rounds.
// 3. Rounds follow each other at once, so nobody waits while the loop has nothing else to do.
// 4. While only one principal is connected, nothing is counted.
// 5. While several principals produce, on any of the broker's loops, each has a window on each loop
//    (produce_window.h).
// Source: Shreedhar and Varghese, "Efficient Fair Queuing Using Deficit Round Robin".
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "base/locked.h"
#include "base/scope.h"
#include "broker/net/produce_window.h"

namespace kronika::broker::net {

using SharedCount = std::shared_ptr<std::atomic<std::size_t>>;

// What the connections of one principal on one loop use together.
struct PrincipalUsage {
  std::string name;
  std::size_t connections = 0;
  Duration loop_time{};  // that no round has covered yet
  std::deque<Thunk> waiting = {};
  bool round_posted = false;
  SharedCount reserve_bytes;  // on all loops; see request_memory.h
  ProduceWindow produce_window = {};
};

class FairScheduler {
 public:
  using Principal = std::shared_ptr<PrincipalUsage>;
  static constexpr Duration kQuantum = std::chrono::microseconds(250);
  // Time is read from the clock, so a standstill of the process is charged to somebody.
  static constexpr Duration kOverdraftMax = std::chrono::milliseconds(50);

  // A `produce_delay_max` of 0 switches the windows off.
  FairScheduler(Loop& loop, Duration produce_delay_max)
      : produce_delay_max_(produce_delay_max), scope_(loop) {}
  // For another loop of the same broker.
  FairScheduler(Loop& loop, const FairScheduler& main)
      : produce_delay_max_(main.produce_delay_max_),
        producers_(main.producers_),
        reserves_(main.reserves_),
        scope_(loop) {}

  // Each connection calls both once.
  Principal Join(const std::string& name);
  void Leave(PrincipalUsage& principal);

  bool counts() const { return principals_.size() > 1; }
  static bool MayStart(const PrincipalUsage& principal) { return principal.loop_time < kQuantum; }
  // Only while it may not start. `resume` runs when it may.
  void Wait(PrincipalUsage& principal, Thunk resume);
  void Charge(const Principal& principal, Duration time);

  // Whether a connection that has a Produce in flight may start another.
  bool MayPipeline(const PrincipalUsage& principal) const {
    return !several_produce_ || !principal.produce_window.is_full();
  }
  void OnProduceStarted(const Principal& principal, Instant now);
  void OnProduceAnswered(PrincipalUsage& principal, Instant started, Instant now) const;

  std::uint64_t waits() const { return waits_; }

 private:
  struct Producers {
    std::string last;  // empty: nobody has produced yet
    Instant last_produced;
    Instant several_until;
  };

  struct Reserves {
    std::map<std::string, SharedCount::weak_type> by_principal;
    std::size_t sweep_at = 0;  // that size
  };

  SharedCount ReserveOf(const std::string& name);
  void PostRound(const Principal& principal);
  void BeginRound(const Principal& principal);

  std::map<std::string, Principal> principals_;
  const Duration produce_delay_max_;
  const std::shared_ptr<Locked<Producers>> producers_ = std::make_shared<Locked<Producers>>();
  const std::shared_ptr<Locked<Reserves>> reserves_ = std::make_shared<Locked<Reserves>>();
  bool several_produce_ = false;
  std::uint64_t waits_ = 0;
  Scope scope_;
};

}  // namespace kronika::broker::net

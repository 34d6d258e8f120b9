// SimNetwork: the network of a simulated cluster, and its end points (the fake Transport). One
// thread, one scheduler.
//
// 1. Frames of a lane arrive in order, each after a latency of its own; lanes overtake one another.
// 2. What is lost is never lost alone: the lane is reset soon after, seen as down and later up on
//    both sides.
// 3. A cut direction swallows frames; the lane resets after a while and cannot come back before the
//    cut heals.
// 4. With `repeat` some frames come once more, first on the lane's next stream: more than a real
//    transport does, and no message may mind (SAFETY A4, B6).
// 5. A byte of a frame may be altered on the way; its checksum finds it, which resets the lane.
// 6. A lane comes up when each side has taken the other's hello, as the real transport asks; who
//    stands still keeps it down.
// 7. Once a broker said where it listens, somebody has to dial it there, who was told of it by
//    Learn().
// 8. The digest covers (time, from, to, lane, checksum of the frame) of everything delivered.
// 9. The lanes of further links come up behind the main link's liveness lane, and fall with it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "raft/wire/peer_contact.h"
#include "raft/wire/peer_hello.h"
#include "raft/wire/transport.h"

namespace kronika::raft {

struct SimNetworkOptions {
  Duration latency_min = std::chrono::microseconds(50);
  Duration latency_max = std::chrono::milliseconds(2);
  double loss = 0;                            // of a frame; resets its lane
  double repeat = 0;                          // of a delivered frame, behind the lane's next reset
  std::array<Duration, kLanes> lane_delay{};  // added, so that the other lanes overtake this one
  double flips = 0;                           // of one byte of a frame
  std::size_t queue_bytes_max = 16 << 20;     // as the real one
};

struct SimNetworkCounters {
  std::uint64_t delivered = 0;
  std::uint64_t lost = 0;
  std::uint64_t repeated = 0;
  std::uint64_t altered = 0;
  std::uint64_t resets = 0;
  std::uint64_t refused = 0;
  std::uint64_t turned_away = 0;  // hellos that the other side did not take
  std::uint64_t not_found = 0;    // attempts of both sides that led to where the other was
};

class SimNetwork {
 public:
  SimNetwork(SimScheduler& scheduler, Rng& rng);
  ~SimNetwork();

  SimNetworkOptions options;  // may change at any time

  // A broker's end. Destroying it (the process dies) resets all its lanes at once.
  std::unique_ptr<Transport> Attach(BrokerId self, SimLoop& loop, Greeting greeting);
  // One that takes every hello.
  std::unique_ptr<Transport> Attach(BrokerId self, SimLoop& loop, std::uint64_t boot_epoch);
  // The end of that broker's next shard, beginning with 1. It is destroyed before the broker's.
  std::unique_ptr<Transport> AttachShard(BrokerId self, SimLoop& loop);
  void Listen(BrokerId broker, std::string address) { listening_[broker] = std::move(address); }
  // For as long as `self` lives.
  void Learn(BrokerId self, BrokerId peer, std::string address, AddressFrom from);
  void Cut(BrokerId from, BrokerId to);
  // Frames from one to the other take so much longer.
  void Delay(BrokerId from, BrokerId to, Duration delay);
  // Every connection of `broker` breaks at once, seen by both sides.
  void ResetAll(BrokerId broker);
  void HealAll();

  const SimNetworkCounters& counters() const { return counters_; }
  std::uint64_t digest() const { return digest_; }

 private:
  class End;
  struct LaneKey {
    BrokerId low;
    BrokerId high;
    Lane lane;
    LinkId link = kMainLink;
    auto operator<=>(const LaneKey&) const = default;
  };
  struct Repeat {
    BrokerId from, to;
    Frame frame;
  };
  struct LaneState {
    bool up = false;
    bool greeting = false;
    int attempts = 0;     // to greet, since it was up
    bool broken = false;  // something was lost: a reset is on its way
    std::uint64_t epoch = 0;
    std::array<Instant, 2> last_arrival{};
    std::array<std::size_t, 2> queued_bytes{};
    std::vector<Repeat> repeats{};  // due when the lane comes up again
  };

  static LaneKey KeyOf(BrokerId a, BrokerId b, Lane lane, LinkId link = kMainLink);
  // Null: that loop has none.
  End* EndOf(BrokerId broker, LinkId link) const;
  std::size_t FurtherLinks(LaneKey key) const;
  void TryConnectLink(LaneKey key);
  bool Send(BrokerId from, BrokerId to, Lane lane, Frame frame);
  void ScheduleArrival(LaneKey key, BrokerId from, BrokerId to, Frame frame);
  struct Sent {
    BrokerId from;
    BrokerId to;
    std::uint32_t checksum = 0;
    Frame frame;
  };
  void Arrive(LaneKey key, std::uint64_t epoch, Sent sent);
  Frame Altered(const Frame& frame);
  void Break(LaneKey key, Duration within);
  // `finder`: who found a damaged frame on it.
  void Reset(LaneKey key, BrokerId finder = kNoBroker);
  void TryConnect(LaneKey key);
  bool Finds(BrokerId dialler, BrokerId peer);
  void ScheduleConnect(LaneKey key);
  void Greet(LaneKey key, BrokerId judge, Thunk accepted);
  void BringUp(LaneKey key);
  void Tell(BrokerId whom, LaneKey key, bool up, bool damaged = false);
  void OnHandlers(BrokerId self);
  void Detach(BrokerId self);
  Duration Within(Duration low, Duration high);

  SimLoop loop_;
  Rng& rng_;
  std::map<BrokerId, End*> ends_;
  std::map<BrokerId, std::vector<End*>> shard_ends_;
  std::map<LaneKey, LaneState> lanes_;
  struct Known {
    PeerContact contact;
    std::size_t attempts = 0;
  };
  std::map<BrokerId, std::string> listening_;
  std::map<std::pair<BrokerId, BrokerId>, Known> known_;  // to whom, of whom
  std::set<std::pair<BrokerId, BrokerId>> cuts_;
  std::map<std::pair<BrokerId, BrokerId>, Duration> delays_;
  SimNetworkCounters counters_;
  std::uint64_t digest_ = 0xcbf29ce484222325ULL;
};

}  // namespace kronika::raft

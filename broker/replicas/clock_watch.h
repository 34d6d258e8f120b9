// ClockWatch: whether this broker's wall clock may decide what is old enough to be deleted (safety
// rule C11). A clock that is wrong for a minute would delete for good what nobody wanted to lose;
// records that stay an hour longer harm nobody.
//
// On the main loop. The clock is in doubt
// 1. while no majority of the clocks that are heard, this one included, agrees with it;
// 2. for `pause` of running time after it jumped, whoever agrees: a bad time server moves all;
// 3. as long after a start at which it has gone back, or ahead by more than a day, since its last
//    stored reading, unless a peer without a doubt vouches for the time;
// 4. after a start, for as long as the peers' clocks are, if none of them vouches.
// In the store under `clock`: u8 1 (the format), i64 the reading, i64 milliseconds of doubt left.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/disk/kv.h"
#include "base/ids.h"
#include "base/scope.h"

namespace kronika::broker {

class ClockWatch {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    Duration pause;
    std::function<bool()> may_store;
    // By how much the clocks of the peers that are heard now are ahead of this one.
    std::function<std::vector<std::int64_t>()> clocks_ahead_ms;
    std::function<std::vector<BrokerId>()> connected_peers;
    // For that peer's AnswerPeer(). It ends within a second.
    std::function<void(BrokerId, Done<Duration>)> ask_peer;
  };
  // Reads the store.
  explicit ClockWatch(Environment environment);

  // Compares the clocks, and stores what is due. To be called every second.
  void Tick();
  // To be called once this broker has reached its cluster; later calls do nothing.
  void AskPeers();
  bool has_asked_peers() const { return has_asked_; }
  // How long the doubt lasts; zero vouches for the time. kUnavailable: this broker cannot tell.
  Result<Duration> AnswerPeer();

  // Cheap, and sees a jump at once.
  bool InDoubt();
  // For people, with the doubt's end; empty: there is none.
  std::string Describe() const;

 private:
  void Load();
  void Store();
  void DetectJump();
  void OnPeerAnswer(const Result<Duration>& answer);
  void Pause(Duration length, std::string cause);
  Duration PauseLeft() const;

  const Environment environment_;
  Instant read_at_;
  std::int64_t reading_ms_;
  std::string disagreement_;
  Instant paused_until_;
  std::string cause_;
  bool peer_may_end_pause_ = false;
  std::size_t answers_awaited_ = 0;
  Duration peers_pause_{};
  bool has_asked_ = false;
  Instant store_due_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker

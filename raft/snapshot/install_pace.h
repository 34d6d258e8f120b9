// InstallPace: when the next chunk may go to one peer, so that producers come first. Pure.
//
// 1. A rate that the operator set counts, whatever else goes on.
// 2. Without one, nothing waits while no records are written on this broker.
// 3. Else installs get a share of the time. What an answer takes beyond the fastest one is the time
//    that the link, the peer and its disk were busy with the chunk. A pause follows in proportion,
//    so slow or loaded machines are sent less, and the mere delay of a link costs nothing.
// 4. The share is never less than a fixed rate plus more than producers write, so that an install
//    gains on them whenever the peer can take it. At low priority share and rate are smaller.
// 5. Chunks go one by one: a pause is not saved up for a burst.
#pragma once

#include <cstdint>
#include <optional>

#include "base/loop.h"

namespace kronika::raft {

class InstallPace {
 public:
  struct Demand {
    std::int64_t rate = 0;      // bytes a second, as set; 0: none is
    std::uint64_t written = 0;  // bytes of all records that this broker took since its start
    bool low_priority = false;  // of all installs that wait
  };

  // How long until it is worth asking again; zero: a chunk may go.
  Duration Wait(Demand demand, Instant now);
  void OnSent(std::size_t bytes);
  // `bytes` of records were in the chunk; those without any only show the link's delay.
  void OnAnswered(std::size_t bytes, Duration took);

 private:
  void MeasureWrites(std::uint64_t written, Instant now);
  // Bytes a second; none: no limit.
  std::optional<double> Rate(Demand demand, Instant now) const;

  struct Sample {
    Instant at;
    std::uint64_t written = 0;
  };
  std::optional<Sample> older_, newer_, last_write_;
  double written_per_second_ = 0;
  std::optional<Duration> fastest_answer_;
  double busy_seconds_ = 0;  // these two: sums in which earlier chunks fade
  double busy_bytes_ = 0;
  double budget_ = 0;  // bytes; below zero after a chunk
  Instant budget_at_;
  bool waits_ = false;
};

}  // namespace kronika::raft

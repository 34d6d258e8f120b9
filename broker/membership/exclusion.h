// Exclusion: whether the cluster goes on without this broker, which runs. One that was paused, or
// cut off, while another directory took its place comes back to peers who all refuse it: no entry
// of the metadata log tells it so, and clients would be served what was true when it left. On the
// worker's loop.
//
// Source: safety rule D-8. It is certain when a majority of the metadata group's voters refuses it
// again and again for kLasts, and none of those is heard in between. One that lags behind may
// refuse a healthy broker; a majority that lags has no leader, or catches up sooner.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/ids.h"
#include "base/loop.h"

namespace kronika::broker {

class Exclusion {
 public:
  static constexpr Duration kLasts = std::chrono::seconds(5);
  // A refused stream is tried again sooner.
  static constexpr Duration kSilence = std::chrono::seconds(2);

  // Whether a stream with the broker stands and was heard on within kSilence.
  using Heard = std::function<bool(BrokerId peer)>;

  explicit Exclusion(Heard heard) : heard_(std::move(heard)) {}

  // A broker of this cluster did not take this one's hello; told at every attempt. Whether it is
  // certain now. `voters`: of the metadata group, this broker among them if it is one.
  bool OnRefused(BrokerId by, const std::vector<BrokerId>& voters, Instant now);

 private:
  struct Refused {
    Instant since;
    Instant last;
  };
  const Heard heard_;
  std::map<BrokerId, Refused> refused_;
};

}  // namespace kronika::broker

// A planned switch, as the cluster that gives up its applications stores it. The *target* is the
// cluster that mirrors this one, and takes the applications over (safety rule M11).
//
//   none ◀─▶ draining ◀─▶ closed ─▶ standby ─▶ none, when the mirror of the target ends
//
// Each run of the command is an *attempt* with a random number. It gives that number first to the
// target's link, and then to the source's state. The target promotes only for the attempt that its
// link has, and the source's state changes only from the one that a request expects.
//
// Plain values; any thread. All of it needs kVersionOfSiteSwitches. The phases' numbers are stored.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace kronika::metadata {

enum class SwitchPhase : std::uint8_t {
  kNone = 0,
  kDraining = 1,  // open transactions go on, and new ones wait
  kClosed = 2,    // the listeners are closed as well, so the target may have been promoted
  kStandby = 3,   // this cluster mirrors the target; only the listeners stay closed
};

struct SiteSwitch {
  SwitchPhase phase = SwitchPhase::kNone;
  std::string target_cluster = {};          // its cluster id
  std::vector<std::string> listeners = {};  // the names of the applications' listeners; sorted
  std::string link = {};                    // its name in the target
  std::uint64_t attempt = 0;
  bool operator==(const SiteSwitch&) const = default;
  static void Fields(auto& io, auto& self) {
    io(self.phase, self.target_cluster, self.listeners, self.link, self.attempt);
  }

  // New transactions wait for as long as this holds.
  bool in_progress() const {
    return phase == SwitchPhase::kDraining || phase == SwitchPhase::kClosed;
  }
  bool closes_listeners() const {
    return phase == SwitchPhase::kClosed || phase == SwitchPhase::kStandby;
  }
};

struct SiteSwitchSet {
  SiteSwitch state = {};
  SiteSwitch from = {};  // the controller refuses the request unless this is the present state
  bool operator==(const SiteSwitchSet&) const = default;
};

// In the target. The controller refuses it for a link that has ended.
struct SwitchAttemptSet {
  Uuid link = {};
  std::uint64_t attempt = 0;  // 0: no switch may promote the link
  bool operator==(const SwitchAttemptSet&) const = default;
};

}  // namespace kronika::metadata

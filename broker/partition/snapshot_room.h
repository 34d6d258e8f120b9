// SnapshotRoom: the room on one disk that is promised to the snapshots which its replicas receive.
// A snapshot begins only with a *claim* on all the bytes that it will bring.
//
// Any thread; copies refer to the same claims.
// 1. A claim counts with the bytes that are still to come, and those that no reading shows yet.
// 2. A snapshot that would not fit even alone is *waiting*, for as long as its leader asks again.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/locked.h"
#include "base/result.h"

namespace kronika::broker {

class SnapshotRoom {
 public:
  // Its holder lowers it by what it writes.
  using Claim = std::shared_ptr<std::atomic<std::uint64_t>>;

  // About once a second: what snapshots may take of the bytes that are free now.
  void OnReading(std::uint64_t room_bytes) const;
  // kBusy: it fits once others have ended; kNoSpace: it is waiting.
  Result<Claim> TryClaim(GroupId group, std::uint64_t bytes) const;
  // The size of the largest one that is waiting; 0: none is.
  std::uint64_t WaitingBytes() const;

 private:
  struct Granted {
    Claim::weak_type claim;
    std::uint64_t bytes = 0;  // as of the last reading
  };
  struct Waiting {
    std::uint64_t bytes = 0;
    int readings_since_asked = 0;
  };
  struct Ledger {
    std::uint64_t room_bytes = UINT64_MAX;
    std::uint64_t granted_bytes = 0;
    std::uint64_t waiting_bytes = 0;  // as of the last reading
    std::vector<Granted> granted;
    std::map<GroupId, Waiting> waiting;
  };

  std::shared_ptr<Locked<Ledger>> ledger_ = std::make_shared<Locked<Ledger>>();
};

}  // namespace kronika::broker

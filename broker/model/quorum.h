// Quorum: who has a copy of the metadata log, and how far each one is, as its leader knows. A plain
// value.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

struct QuorumMember {
  BrokerId broker = kNoBroker;
  bool voter = false;
  bool heard = false;          // answered the leader within the last election timeout
  Index last;                  // of its own log, as acknowledged
  std::int64_t behind_ms = 0;  // since it had everything
  bool operator==(const QuorumMember&) const = default;
};

struct Quorum {
  BrokerId leader = kNoBroker;
  Term term;
  Index commit;
  std::vector<QuorumMember> members;  // the leader among them
  bool operator==(const Quorum&) const = default;
};

}  // namespace kronika::broker

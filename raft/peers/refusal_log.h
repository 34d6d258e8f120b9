// RefusalLog: logs why connections with other brokers were rejected. On the main loop.
//
// Each different line is logged once. Anyone who reaches the port can cause new lines without end,
// so only the first hundred are remembered, and later ones are rate-limited.
#pragma once

#include <set>
#include <string_view>

#include "base/ids.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"

namespace kronika::raft {

class RefusalLog {
 public:
  RefusalLog(Loop& loop, Log& log) : loop_(loop), log_(log) {}

  void Add(BrokerId peer, std::string_view why);

 private:
  Loop& loop_;
  Log& log_;
  std::set<std::size_t> logged_;  // hashes of the lines
  Rarely further_;
};

}  // namespace kronika::raft

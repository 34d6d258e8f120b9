// The transactions that a failover may tear (safety rule M12). One that is open in a mirror may be
// committed in another. One that has ended in a mirror may have records that another one never got.
//
// Main thread.
#pragma once

#include "cmd/kronika/mirror/mirror_admin.h"
#include "services/mirror/inspect_messages.h"

namespace kronika::cmd::mirrors {

struct Doubts {
  // Transactions that ended within this time are doubtful. -1: all are.
  std::int64_t age_ms = -1;
  mirror::inspect::DoubtsResponse found = {};
};

// Until when all mirrors of the link had all of the source's records, as an age. -1: unknown. Pure.
std::int64_t DoubtfulAgeMs(const broker::MirrorLinkReport& link);

// Before the failover, which forgets the producers. `now_ms` is the time of the report. A failure
// becomes the result's problem.
Doubts FindDoubts(const MirrorAdmin& admin, const broker::MirrorLinkReport& link,
                  std::int64_t now_ms);

std::vector<std::string> NotesOfDoubts(const Doubts& doubts);

}  // namespace kronika::cmd::mirrors

// Descriptors: how many files and connections this process may have open at once, and how they are
// shared out.
//
// Main thread, before anything is opened. Files and other brokers come first, clients get the
// rest: when there are too few, the broker refuses new clients.
#pragma once

#include <cstddef>

#include "base/result.h"

namespace kronika::cmd {

struct DescriptorShares {
  std::size_t clients = 0;        // connections, over all listeners
  std::size_t segment_files = 0;  // of all partitions
};

struct DescriptorLimit {
  std::size_t before = 0;  // the soft limit that the process was started with
  std::size_t now = 0;
};

// Raises the soft limit to the hard one: shells and systemd leave the soft limit low for programs
// that use select(), which this one does not (systemd.exec(5), LimitNOFILE=). kIo.
Result<DescriptorLimit> RaiseDescriptorLimit();

// Pure. The journal keeps all its files open.
DescriptorShares ShareDescriptors(std::size_t limit, std::size_t journal_files);

}  // namespace kronika::cmd

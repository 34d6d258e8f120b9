// The limit of open files and its parts; see descriptors.h.
#include "cmd/daemon/process/descriptors.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace kronika::cmd {
namespace {

// Other brokers, the admin port, RocksDB, the log and the threads' own: of three that nobody uses
// each has 40 open.
constexpr std::size_t kOwn = 192;
constexpr std::size_t kOwnPart = 16;  // and a sixteenth of the limit
// Where the limit is lower than all that, there is a little for everybody, and the log says it.
constexpr std::size_t kLeast = 32;

}  // namespace

Result<DescriptorLimit> RaiseDescriptorLimit() {
  rlimit limit = {};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return Fail(ErrorCode::kIo, std::strerror(errno), "cannot read the open file limit");
  DescriptorLimit out{.before = limit.rlim_cur, .now = limit.rlim_max};
  limit.rlim_cur = limit.rlim_max;
  if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) out.now = out.before;
  return out;
}

DescriptorShares ShareDescriptors(std::size_t limit, std::size_t journal_files) {
  const std::size_t kept = journal_files + kOwn + limit / kOwnPart;
  const std::size_t left = limit > kept ? limit - kept : 0;
  const std::size_t segment_files = std::max(left / 3, kLeast);
  return {.clients = std::max(left - std::min(left, segment_files), kLeast),
          .segment_files = segment_files};
}

}  // namespace kronika::cmd

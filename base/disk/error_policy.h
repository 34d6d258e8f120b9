// The error policy decides what follows from a failed disk call, for the journal, the segments and
// the store alike. docs/internals/safety.md, section F, has it as a table.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"

namespace kronika {

enum class DiskCallKind : std::uint8_t {
  kRead,   // opens, reads or lists, and changes nothing
  kWrite,  // writes or truncates a file, or creates, renames or removes a name
  kSync,   // makes a file or directory durable, alone or together with a write
};

enum class DiskReaction : std::uint8_t {
  kWaitForRoom,        // nothing is lost: the same call is repeated
  kWaitForDescriptor,  // the same
  kReport,             // the caller gets the error, and knows whether it can do without the file
  kStop,               // bytes that were written earlier may be lost: the broker ends
};

// The Error of an errno value: ENOENT, EEXIST, ENOSPC and their kin have codes of their own; where
// no descriptor is left it is kBusy, as the disk has not failed; the rest is kIo. The value itself
// is in `system_code`.
Error ErrnoError(int number, std::string text, std::string where);
// The same, but always kIo: for a call that is not worth repeating, whatever its cause.
Error ErrnoIoError(int number, std::string text, std::string where);

// The Error of a sync that failed with `cause`. It is kIo even for lack of space: the kernel marks
// the pages that it could not write as clean, so a second sync would succeed without them.
Error FailedSync(Error cause);

// Whether the error that ends a broker may be gone after a restart, without a repair of the disk.
bool RestartMayHelp(const Error& error);

// A kSync call can lack room or a descriptor only before it syncs, since FailedSync() is kIo.
DiskReaction JudgeDiskError(DiskCallKind call, const Error& error);

inline bool Waits(DiskReaction reaction) {
  return reaction == DiskReaction::kWaitForRoom || reaction == DiskReaction::kWaitForDescriptor;
}

}  // namespace kronika

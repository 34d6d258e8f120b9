// Decides from what was found at the listed paths which further data directory each one is, and
// whether it is online. docs/reference/hosts.md, "Several data directories", has the rules.
//
// Pure; any thread.
// 1. A directory is recognised by its stamp, and never by its path.
// 2. A path that the register knows is never taken as a new directory: it may be a mount point.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/daemon/disks/dir_records.h"

namespace kronika::cmd {

// What was found at one listed path.
struct DirFinding {
  enum class Kind : std::uint8_t {
    kFree,      // no stamp and no data; it may be missing, but its parent exists
    kNoParent,  // neither it nor its parent exists
    kOccupied,  // no stamp, but somebody's data
    kStamped,
    kUnusable,  // it is damaged, has failed or hangs
  };
  std::string path;
  Kind kind = Kind::kFree;
  DirStamp stamp = {};       // for kStamped
  std::string problem = {};  // for kOccupied and kUnusable: the cause and the next step
  // Without symbolic links. Empty, like `device`, if that is not known.
  std::string real_path = {};
  std::optional<std::uint64_t> device = std::nullopt;
};

// What the first data directory says.
struct DirOwner {
  metadata::Identity identity;
  std::optional<DirRegister> known = std::nullopt;  // none: there is no register yet
};

// Empty if the stamp is the current one of a directory of this broker. Otherwise the cause and the
// next step.
std::string WhyStampIsRefused(const DirOwner& owner, const DirFinding& found);
// The next step for a path that needs the explicit one.
std::string AddDataDirCommand(const std::string& path);

// The paths that are not taken without the explicit step. `from_log_dirs` are those that an earlier
// release may have ignored.
std::set<std::string> SkippedPaths(const DirOwner& owner,
                                   const std::vector<std::string>& from_log_dirs);
// Whether a start creates a directory there.
bool IsTakenAsNew(const DirOwner& owner, const std::set<std::string>& skipped,
                  const DirFinding& found);

struct DirPlan {
  // [0] is left to the caller. Listed paths that are offline and were never registered come last;
  // their numbers hold only for this start.
  broker::DataDirSpecs specs = {{}};
  DirRegister next = {};                    // for when the online directories have been stamped
  std::vector<std::string> notes = {};      // for the log
  std::vector<std::string> not_taken = {};  // listed paths that wait for the explicit step
};

// `findings` are those after new directories have been prepared.
DirPlan PlanDataDirs(const DirOwner& owner, const std::set<std::string>& skipped,
                     const std::vector<DirFinding>& findings);

}  // namespace kronika::cmd

// Partition folders as wholes: put aside for removal, swapped for an installed one, left-overs
// removed.
//
// Used from the owner's loop, with the partition's log closed. Renames are durable when `done`
// runs.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/disk/files.h"
#include "base/ids.h"
#include "wal/log/segment/manifest.h"

namespace kronika::wal {

// Frees the name `directory` at once: what is there becomes `<directory>.<group>-delete` (SAFETY
// A9). A folder that does not exist is success. The bytes are removed behind `done`; what a crash
// leaves of them goes with RemoveLeftovers.
void RetireDirectory(Files& files, std::string directory, GroupId group, Done<void> done);

// The same for the partition's staged folder alone. The partition's log may be open.
void RetireStaged(Files& files, const std::string& directory, GroupId group, Done<void> done);

// Puts the staged folder of a full install in the place of the old one, or moves the segments of a
// partial one into it. `installed` is the manifest that InstallWriter::Finish gave and that the
// journal's `installed` record holds. May be repeated after a crash at any point, until the Kv
// store holds a manifest of that or a later applied index. The bytes of the old folder are removed
// behind `done`.
void AdoptStaged(Files& files, const Manifest& installed, Done<void> done);

// Which folders RemoveLeftovers() removes.
struct Leftovers {
  // Asked of each staged one. A group that is here may stage an install at any time.
  std::function<bool(GroupId)> is_stale;
  bool includes_deleted = true;  // those that were put aside
};
// Yields the names of the folders that stay, and nothing that must be durable; at a start.
void RemoveLeftovers(Files& files, Leftovers chosen, Done<std::set<std::string>> done);

}  // namespace kronika::wal

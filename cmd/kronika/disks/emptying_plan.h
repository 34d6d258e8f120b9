// Plans how the replicas of one data directory, the *source*, are spread over the broker's others.
// A *target* is another directory that is online, not cordoned and not low on space.
//
// Pure; any thread. Directories that share a file system are reported like equal disks, so their
// room is counted once for each. The broker gives up a move that turns out not to fit.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "client/admin/data_dirs.h"

namespace kronika::cmd {

struct DirContents {
  std::int64_t replicas = 0;
  std::int64_t bytes = 0;             // of `replicas`
  std::int64_t leaving = 0;           // those of `replicas` that are moving away
  std::int64_t bytes_copied = 0;      // of `bytes`, what their new directories have already
  std::int64_t bytes_to_receive = 0;  // still to be copied of the replicas that move here
};
DirContents ContentsOf(const client::DataDirs& dirs, const client::DataDir& dir);

// The directory that the user means by `path`, which may have doubled or trailing slashes.
// kNotFound lists the directories.
Result<const client::DataDir*> FindDirByPath(const client::DataDirs& dirs, std::string_view path);

struct EmptyingPlan {
  struct Share {
    std::int64_t replicas = 0;
    std::int64_t bytes = 0;
    std::int64_t room_bytes = 0;  // before this plan, after the moves that are in progress
  };
  client::DirMoves moves;               // of the source's replicas that are not moving yet
  client::DirMoves cancellations;       // of the moves into the source
  std::map<std::string, Share> shares;  // of `moves`, by target
};

// Each target gets a share in proportion to its room. kUnavailable, with the next step: there is no
// target, or a replica fits into none.
Result<EmptyingPlan> PlanEmptying(const client::DataDirs& dirs, const client::DataDir& source);

// A value of cordoned.log.dirs: the paths in `value`, with `path` added or removed. `*` stands for
// all of `dirs`, and paths that the broker no longer has are dropped, because it would reject them.
std::string ChangeCordons(const client::DataDirs& dirs, std::string_view value,
                          std::string_view path, bool cordoned);

}  // namespace kronika::cmd

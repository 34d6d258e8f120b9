// A broker's data directories. The *first* is data_dir, with the identity, the store and usually
// the journal. *Further* ones hold only partition folders (docs/decisions/0090).
//
// Plain values; any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

namespace kronika::broker {

// A broker numbers its further directories from 1 on, and never uses a number again.
using DataDirId = std::uint32_t;
inline constexpr DataDirId kFirstDataDir = 0;

// As the start has found it; it does not change while the broker runs.
struct DataDirSpec {
  std::string path = {};  // absolute
  // Empty: it is online. Otherwise the cause and the next step, as a clause without the path.
  std::string offline_because = {};
  bool is_listed = true;  // in the node file. One that is not is offline.
  // The lowest number among the directories on its file system. None: it has that to itself.
  std::optional<DataDirId> file_system = std::nullopt;

  bool is_online() const { return offline_because.empty(); }
  // Errors of a further directory's files begin with this in their `where`.
  std::string segments_root() const { return path + "/topics/"; }
};
// By DataDirId, with every directory that the broker has ever had. Never empty.
using DataDirSpecs = std::vector<DataDirSpec>;

// Whether a new disk has taken over the directory's path.
inline bool WasReplaced(const DataDirSpecs& dirs, DataDirId dir) {
  return !dirs[dir].is_listed && std::ranges::any_of(dirs, [&](const DataDirSpec& each) {
    return each.is_listed && each.path == dirs[dir].path;
  });
}

// The further directory in which `error` arose, if any.
inline std::optional<DataDirId> FurtherDirOf(const Error& error, const DataDirSpecs& dirs) {
  for (DataDirId id = 1; id < dirs.size(); ++id) {
    if (dirs[id].is_online() && error.where.starts_with(dirs[id].segments_root())) return id;
  }
  return std::nullopt;
}

// Where a replica lies.
struct ReplicaPlace {
  struct Move {
    DataDirId target = kFirstDataDir;
    std::uint64_t copied_bytes = 0;
    bool is_copying = false;
  };
  DataDirId dir = kFirstDataDir;
  std::optional<Move> move = std::nullopt;  // that is under way, or waits for its turn
};

struct MoveCounters {
  std::size_t wanted = 0;   // now, including those that are under way
  std::size_t stalled = 0;  // those of them whose replica was busy at the last attempt
  std::uint64_t completed = 0;
  std::uint64_t given_up = 0;
};

// A data directory as it is reported to clients.
struct DataDirReport {
  DataDirId id = kFirstDataDir;
  std::string path;
  bool is_online = true;
  bool is_cordoned = false;
  std::int64_t total_bytes = -1;          // of its disk; -1: not known
  std::int64_t usable_bytes = -1;         // until producers are refused; 0: they are
  std::size_t replicas = 0;               // counted only if there are several directories
  DataDirId file_system = kFirstDataDir;  // the lowest number among the directories on it
  bool is_listed = true;                  // in the node file
};

// Whether the whole broker is short of room when that directory is.
inline bool CountsForBroker(DataDirId dir, std::size_t replicas) {
  return dir == kFirstDataDir || replicas > 0;
}

}  // namespace kronika::broker

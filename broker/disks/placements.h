// Placements: the data directory of each partition folder, and the choice for a new one. All loops
// of a broker with several directories share one.
//
// Any thread. Only a folder's owner (replicas/folders/folder_owners.h) changes its entry, and then
// gives the batch to the store.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/locked.h"
#include "broker/disks/placement_record.h"

namespace kronika::broker {

// For a new replica, from the best to the worst.
enum class DirSuitability : std::uint8_t { kGood, kFillsUp, kLow, kCordoned, kUnusable };

class Placements {
 public:
  explicit Placements(DataDirSpecs dirs);

  const DataDirSpecs& dirs() const { return dirs_; }
  // Once. The folders in `of_replicas` are counted from now on, the others once they are assigned.
  void Load(const PlacementMap& all, const std::set<std::string>& of_replicas);

  Placement Find(const std::string& folder) const;
  bool IsOffline(const std::string& folder) const { return !dirs_[Find(folder).dir].is_online(); }
  // By directory.
  std::vector<std::size_t> CountReplicas() const;

  // A folder stays where it is, unless that is offline. A new one goes to the directory with the
  // fewest replicas among the most suitable ones. Those of internal topics are not counted for
  // that, and prefer the first directory, which is never offline.
  Placement Assign(const std::string& folder, bool is_internal,
                   const std::vector<DirSuitability>& suitability, KvBatch& batch);
  // For the next Assign() of a folder that is not here yet.
  void Prefer(const std::string& folder, DataDirId dir);
  void Update(const std::string& folder, const std::function<void(Placement&)>& change,
              KvBatch& batch);
  // Its replica is gone, and so is the folder unless its directory is offline.
  void Release(const std::string& folder, KvBatch& batch);

 private:
  struct Entry {
    Placement placement = {};
    bool has_replica = false;
    bool is_internal = false;
  };
  struct Table {
    std::map<std::string, Entry> entries;
    std::map<std::string, DataDirId> preferred;
    std::vector<std::size_t> replicas;  // these two by directory
    std::vector<std::size_t> ordinary;

    void Set(const std::string& folder, const Entry& entry);
    DataDirId Choose(const std::string& folder, bool is_internal,
                     const std::vector<DirSuitability>& suitability);
  };

  const DataDirSpecs dirs_;
  mutable Locked<Table> table_;
};

}  // namespace kronika::broker

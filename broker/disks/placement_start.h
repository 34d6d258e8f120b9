// What a start makes of the folders that it finds in several data directories, and of their
// records. The first row that fits decides (SAFETY H2):
//
//   of a folder                                      what is done
//   its directory is offline                         nothing, also to copies elsewhere
//   the record says that it is retired               it is removed
//   it is in its directory, or an install may be     it stays; copies elsewhere are removed
//   it is only in another one, and a manifest needs  it stays there: an operator has moved it, or
//   its files or it has no record                    the store is older than a move
//   neither a record nor a manifest names it         no copy of it is removed (A14)
//
// The unfinished copy of a move is always removed. Before all that, a copy with a salvage record
// (salvage.h) is moved aside, unless it is still a replica's: that recovery did not finish.
// On the main loop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/disk/files.h"
#include "broker/disks/placement_record.h"
#include "broker/disks/salvage.h"
#include "wal/log/segment/manifest.h"

namespace kronika::broker {

struct FoundFolders {
  PlacementMap records = {};
  std::map<std::string, const wal::Manifest*> manifests = {};  // the stored ones, by folder
  std::set<std::string> installing = {};                       // that a staged manifest names
  // By directory, the folders in its root. None: it is offline.
  std::vector<std::optional<std::set<std::string>>> listings = {};
};

struct PlacementPlan {
  PlacementMap placements = {};
  std::vector<std::pair<DataDirId, std::string>> to_remove = {};
  std::vector<std::pair<DataDirId, wal::Manifest>> to_swap = {};
  std::vector<std::pair<DataDirId, Salvage>> to_salvage = {};
  KvBatch records = {};  // for after those three
};

// Pure.
PlacementPlan PlanPlacements(const FoundFolders& found);

// In these two `dirs` is by directory, with null for one that is offline.
void ListFolders(const std::vector<Files*>& dirs, Callback<decltype(FoundFolders::listings)> done);
// Removed folders have lost their names when `done` runs; their bytes go afterwards.
void CarryOut(PlacementPlan plan, const std::vector<Files*>& dirs, Kv& kv, Callback<void> done);

}  // namespace kronika::broker

// Placement: in which data directory a partition folder lies, and its record in the store.
//
// Any thread. A folder without a record lies in the first directory. A record goes to the store
// before any manifest that names the folder's files, and so is durable whenever that is.
#pragma once

#include <map>
#include <string>

#include "base/disk/kv.h"
#include "broker/model/data_dir.h"

namespace kronika::broker {

struct Placement {
  DataDirId dir = kFirstDataDir;
  DataDirId wanted = kFirstDataDir;  // another one than `dir`: it is to be moved there
  // These two are what a start has yet to do, once `dir` is online again.
  bool is_retired = false;       // its replica is gone, so the folder is removed
  bool swap_is_pending = false;  // the stored manifest is that of an install, which is put in place
  bool operator==(const Placement&) const = default;
};
using PlacementMap = std::map<std::string, Placement>;  // by folder

void PutPlacement(const std::string& folder, const Placement& placement, KvBatch& batch);
// Reads the disk: for start-up. kCorruption.
Result<PlacementMap> LoadPlacements(const Kv& kv);

}  // namespace kronika::broker

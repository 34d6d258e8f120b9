// Salvage folders: the files of replicas that a recovery cannot use, under a name that the broker
// never reads or deletes.
//
//   orders-0  ──recovery to generation 2──▶  orders-0.17.2-salvage        (17 is its group)
//
// On the loop of `files`. Source: safety rule H4; decision 0101. A folder in an offline directory
// gets a *salvage record* instead, which the start that finds the directory again carries out
// (placement_start.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/disk/files.h"
#include "base/ids.h"
#include "broker/disks/placement_record.h"

namespace kronika::broker {

struct Salvage {
  std::string folder;
  std::string name;  // that it gets
  bool operator==(const Salvage&) const = default;

  static Salvage Of(std::string folder, GroupId group, Generation generation);
  // Of a key of LoadPlacements(). None: it is a partition folder's.
  static std::optional<Salvage> FromRecordKey(std::string_view key);
  // For PutPlacement(), with the directory that has the folder.
  std::string RecordKey() const { return folder + "/" + name; }
};

bool IsSalvageFolder(std::string_view name);

// Durable when `done` runs. `files` are those of one directory. Nothing changes if the folder is
// missing, or if the new name exists: the folder is a successor's then.
void MoveAside(Files& files, const Salvage& salvage, Done<void> done);

}  // namespace kronika::broker

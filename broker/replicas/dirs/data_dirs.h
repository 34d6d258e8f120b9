// DataDirs: the main loop's watch on the room in a broker's data directories. Each that is online
// has its own reserve and ballast, and together they give the state of the whole broker.
//
// On the main loop. Only the first directory and those with replicas count for the broker. It is
// low when one of them is, so other brokers lead. It is nearly full only when the first is. In a
// further one that is, only the replicas there stop following.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/disks/placements.h"
#include "broker/partition/disk_reserve.h"
#include "broker/replicas/ballast.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class DataDirs {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    const DataDirSpecs& specs;
    std::shared_ptr<Placements> placements;  // null with one directory
    // These two by directory, with null for one that is offline. The ballasts are not monitored.
    std::vector<Files*> segments;
    std::vector<Files*> for_ballasts;
    std::uint64_t reserve_bytes = 0;
    std::uint64_t ballast_bytes = 0;
    std::function<bool(DataDirId)> lacks_inodes;
  };

  explicit DataDirs(Environment environment);

  // Calls `on_reading` after each reading of a disk, until Stop().
  void Start(std::function<void()> on_reading);
  void Stop() { on_reading_ = nullptr; }

  const DataDirSpecs& specs() const { return environment_.specs; }
  // Null with one directory.
  Placements* placements() const { return environment_.placements.get(); }
  // By directory.
  const std::vector<DiskState>& states() const { return states_; }
  std::vector<std::size_t> CountReplicas() const;
  // That of the directory which is shortest of room, as far as it holds for the whole broker.
  const DiskState& state() const { return whole_; }
  // As if the directories that have replicas, or may get some, were one disk.
  DiskState Sum(const metadata::Image& image, BrokerId self) const;
  // Without those that are neither listed nor have a replica.
  std::vector<DataDirReport> Report(const metadata::Image& image, BrokerId self) const;

 private:
  struct Watch {
    Watch(const Environment& environment, DataDirId dir);
    DiskReserve reserve;
    Ballast ballast;
  };

  void OnReading(DataDirId dir, std::uint64_t free_bytes);

  const Environment environment_;
  std::vector<std::unique_ptr<Watch>> watches_;  // null: offline
  std::vector<DiskState> states_;
  DiskState whole_;
  DataDirId shortest_ = kFirstDataDir;
  std::function<void()> on_reading_;
};

}  // namespace kronika::broker

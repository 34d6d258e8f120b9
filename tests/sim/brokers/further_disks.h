// FurtherDisks: the disks of a simulated broker's further data directories. They outlast its runs,
// and stand in for the daemon's stamps: a directory is offline while its disk is not mounted.
//
// One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/fake/fake_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/sim_loop.h"
#include "broker/model/data_dir.h"

namespace kronika::sim {

class FurtherDisks {
 public:
  // One loop's ways to the mounted ones.
  struct LoopFiles {
    std::vector<std::unique_ptr<FakeFiles>> owned;
    std::vector<Files*> seams;
  };

  FurtherDisks(std::size_t count, std::uint64_t seed);

  std::size_t size() const { return disks_.size(); }
  FakeDisk& At(broker::DataDirId dir) { return *disks_[dir - 1].disk; }
  const FakeDisk& At(broker::DataDirId dir) const { return *disks_[dir - 1].disk; }
  // These two count from the next start on.
  void Unmount(broker::DataDirId dir, std::string why) { disks_[dir - 1].offline = std::move(why); }
  // Returns whether one was not mounted.
  bool MountAll();
  void EmptyAll();

  // With the first directory.
  broker::DataDirSpecs Specs() const;
  LoopFiles OpenFor(SimLoop& loop, bool groups_syncs);

 private:
  struct Disk {
    std::unique_ptr<FakeDisk> disk;
    std::string offline = {};
  };
  SeededRng rng_;
  std::vector<Disk> disks_;
};

}  // namespace kronika::sim

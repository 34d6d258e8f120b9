// ShardDirs: what one shard does with several data directories. It places its replicas' folders,
// moves them, and gives their places up.
//
// On the shard's loop. A broker with one directory has none.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/disks/shard/folder_moves.h"
#include "broker/partition/disk_reserve.h"
#include "broker/partition/partition_environment.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// What a shard is given if the broker has several directories.
struct SeveralDirs {
  RoutedFiles* files = nullptr;
  const std::vector<DiskState>* disks = nullptr;  // by directory
  SharedPace move_pace = {};
};

class ShardDirs final : public ReplicaDirs {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Kv& kv;
    SeveralDirs dirs;
    BrokerId self;
    std::int64_t move_bytes_per_second;  // of the node file
    std::function<const metadata::Image&()> image;
    std::function<std::uint64_t(GroupId)> bytes_of;
    std::function<void(const std::string& folder)> close_idle_files;
    std::function<void(GroupId, DataDirId)> on_switched;
    std::function<void(GroupId)> on_move_stalled;
    std::function<void(GroupId, Done<void>)> repair;  // as FolderMoves'
  };

  explicit ShardDirs(Environment environment);

  RoutedFiles& files() const { return *environment_.dirs.files; }
  Placements& placements() const { return *files().placements(); }
  FolderMoves& moves() { return moves_; }
  const FolderMoves& moves() const { return moves_; }

  // The group has acquired the folder, and nothing was written there since.
  DataDirId Assign(const std::string& folder, GroupId group, bool is_internal);
  // The folder is gone, or its directory is offline. Before its next owner acquires it.
  void Release(const std::string& folder, GroupId group);

  const DiskState& DiskOf(DataDirId dir) const override;
  const DiskState& OwnDiskOf(const std::string& folder) const override {
    return (*environment_.dirs.disks)[placements().Find(folder).dir];
  }
  std::optional<ReplicaPlace::Move> FindMove(const std::string& folder) const override {
    return moves_.Find(folder);
  }
  KafkaError Move(const std::string& folder, GroupId group, DataDirId target) override;
  Result<SnapshotRoom::Claim> ClaimRoom(const std::string& folder, GroupId group,
                                        std::uint64_t bytes) override;

 private:
  DirSuitability SuitabilityOf(DataDirId dir) const;
  bool HasRoom(DataDirId dir, GroupId group, std::uint64_t copied_bytes) const;
  std::string ObstacleTo(DataDirId dir, GroupId group, std::uint64_t copied_bytes) const;
  void Store(KvBatch batch) const;

  const Environment environment_;
  FolderMoves moves_;
};

}  // namespace kronika::broker

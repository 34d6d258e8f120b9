// See shard_dirs.h.
#include "broker/disks/shard/shard_dirs.h"

#include <utility>

#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

FolderMove::Environment MoveEnvironmentOf(const ShardDirs::Environment& environment) {
  const auto rate = [&environment] {
    return std::max<std::int64_t>(
        metadata::NumberInForce(environment.image(), environment.self, metadata::kDirMoveRate,
                                environment.move_bytes_per_second),
        1);
  };
  return {.loop = environment.loop,
          .kv = environment.kv,
          .files = *environment.dirs.files,
          .rate = {rate, environment.dirs.move_pace},
          .close_idle_files = environment.close_idle_files,
          .on_switched = environment.on_switched};
}

}  // namespace

ShardDirs::ShardDirs(Environment environment)
    : environment_(std::move(environment)),
      moves_({MoveEnvironmentOf(environment_), environment_.log,
              std::bind_front(&ShardDirs::ObstacleTo, this), environment_.on_move_stalled,
              environment_.repair}) {}

// Every replica also needs the first directory, for its manifest.
const DiskState& ShardDirs::DiskOf(DataDirId dir) const {
  const std::vector<DiskState>& disks = *environment_.dirs.disks;
  return disks[kFirstDataDir].room() > std::max(disks[dir].room(), raft::DiskRoom::kEnough)
             ? disks[kFirstDataDir]
             : disks[dir];
}

DirSuitability ShardDirs::SuitabilityOf(DataDirId dir) const {
  const metadata::Image& image = environment_.image();
  const DataDirSpec& spec = placements().dirs()[dir];
  if (!spec.is_online()) return DirSuitability::kUnusable;
  if (metadata::IsCordoned(image, environment_.self, spec.path)) return DirSuitability::kCordoned;
  const DiskState& disk = (*environment_.dirs.disks)[dir];
  if (disk.low()) return DirSuitability::kLow;
  return disk.RunsShort() ? DirSuitability::kFillsUp : DirSuitability::kGood;
}

void ShardDirs::Store(KvBatch batch) const {
  if (!batch.empty())
    environment_.kv.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

DataDirId ShardDirs::Assign(const std::string& folder, GroupId group, bool is_internal) {
  std::vector<DirSuitability> suitability;
  for (DataDirId dir = 0; dir < placements().dirs().size(); ++dir)
    suitability.push_back(SuitabilityOf(dir));
  KvBatch batch;
  const Placement placement = placements().Assign(folder, is_internal, suitability, batch);
  Store(std::move(batch));
  files().Bind(folder, group);
  if (placement.wanted != placement.dir) moves_.Want(folder, group, placement.wanted);
  return placement.dir;
}

void ShardDirs::Release(const std::string& folder, GroupId group) {
  files().Unbind(folder, group);
  KvBatch batch;
  placements().Release(folder, batch);
  Store(std::move(batch));
}

// Before the disk's first answer after a start, it is taken to have room.
bool ShardDirs::HasRoom(DataDirId dir, GroupId group, std::uint64_t copied_bytes) const {
  const DiskState& disk = (*environment_.dirs.disks)[dir];
  const std::uint64_t bytes = environment_.bytes_of(group);
  return !disk.space() || disk.usable_bytes() > bytes - std::min(bytes, copied_bytes);
}

std::string ShardDirs::ObstacleTo(DataDirId dir, GroupId group, std::uint64_t copied_bytes) const {
  if (SuitabilityOf(dir) == DirSuitability::kCordoned) return "that directory is cordoned";
  return HasRoom(dir, group, copied_bytes) ? "" : "that directory has too little room";
}

KafkaError ShardDirs::Move(const std::string& folder, GroupId group, DataDirId target) {
  if (target != placements().Find(folder).dir) {
    if (!placements().dirs()[target].is_online()) return KafkaError::kKafkaStorageError;
    if (SuitabilityOf(target) == DirSuitability::kCordoned)
      return KafkaError::kInvalidReplicaAssignment;
    const auto begun = moves_.Find(folder);
    if (!HasRoom(target, group, begun && begun->target == target ? begun->copied_bytes : 0))
      return KafkaError::kKafkaStorageError;
  }
  moves_.Want(folder, group, target);
  return KafkaError::kNone;
}

Result<SnapshotRoom::Claim> ShardDirs::ClaimRoom(const std::string& folder, GroupId group,
                                                 std::uint64_t bytes) {
  const std::vector<DiskState>& disks = *environment_.dirs.disks;
  const DataDirId own = placements().Find(folder).dir;
  auto claim = disks[own].snapshot_room().TryClaim(group, bytes);
  if (claim || claim.error().code != ErrorCode::kNoSpace || moves_.Find(folder) ||
      environment_.image().balance_mode != metadata::BalanceMode::kFull)
    return claim;
  for (DataDirId dir = 0; dir < disks.size(); ++dir) {
    if (dir == own || SuitabilityOf(dir) != DirSuitability::kGood) continue;
    if (disks[dir].usable_bytes() <= bytes + environment_.bytes_of(group)) continue;
    moves_.Want(folder, group, dir);
    break;
  }
  return claim;
}

}  // namespace kronika::broker

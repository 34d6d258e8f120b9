// DiskReserve: whether the disk of a data directory has room for more records, asked once a second.
// On the main loop.
//
//   free < reserve ──▶ low ── free >= reserve + an eighth ──▶ not low
//   free < half of it ──▶ nearly full ── half + an eighth ──▶ not nearly full
//
// 1. While it is low partitions led here refuse to produce, with KAFKA_STORAGE_ERROR, until others
//    lead them (broker/leadership/shard/relief.h); reading goes on, and so do votes, metadata and
//    following: the journal was allocated when it was made. Transactions can still end.
// 2. What followers take goes to segments in the end. While the disk is nearly full they refuse
//    appends as busy: the others commit without them, and they leave the in-sync replicas. Leaders
//    stop earlier, so that what brokers with one disk have proposed is still committed.
// 3. A question that fails changes nothing: what is broken there shows at the next write.
// 4. With a reserve of 0 nothing is refused.
// 5. While writes wait for room no byte counts as free: the disk may lack inodes, or have a quota.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/files.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "broker/partition/snapshot_room.h"
#include "raft/wire/disk_room.h"

namespace kronika::broker {

// The last answer, as a value that the shards get copies of.
class DiskState {
 public:
  explicit DiskState(std::uint64_t reserve_bytes = 0) : reserve_bytes_(reserve_bytes) {}

  bool low() const { return low_; }
  bool nearly_full() const { return nearly_full_; }
  // What other brokers are told.
  raft::DiskRoom room() const;
  // As of the last answer; none before the first.
  const std::optional<SpaceInfo>& space() const { return space_; }
  // What may be written until producers are refused; 0 while they are.
  std::uint64_t usable_bytes() const;
  // That is less than a tenth of the disk: tiered partitions roll small segments.
  bool RunsShort() const { return space_ && usable_bytes() < space_->total_bytes / 10; }
  // It is less than a fifth: time to drop what the bucket has, so that a repair finds room.
  bool ShouldDropUploaded() const;
  // So little is free that writes may be waiting for room, whatever the reserve is.
  bool IsExhausted() const;
  // Snapshots leave five eighths of the reserve, so that they do not make the disk nearly full.
  const SnapshotRoom& snapshot_room() const { return snapshot_room_; }

  void ClearNearlyFull() { nearly_full_ = false; }
  // Several disks as one, which is low if all are. None of its numbers is known before all are.
  static DiskState Sum(const std::vector<DiskState>& disks);

 private:
  friend class DiskReserve;

  std::uint64_t reserve_bytes_;
  std::optional<SpaceInfo> space_;
  bool low_ = false;
  bool nearly_full_ = false;
  SnapshotRoom snapshot_room_;
};

class DiskReserve : public DiskState {
 public:
  // `path` names the directory in the log; it is empty if the broker has only one.
  DiskReserve(Loop& loop, Files& files, Log& log, std::uint64_t reserve_bytes,
              const std::string& path = "")
      : DiskState(reserve_bytes),
        loop_(loop),
        files_(files),
        log_(log),
        prefix_(path.empty() ? "" : path + ": ") {}

  const DiskState& state() const { return *this; }
  void Start() { Ask(); }
  // Told each time how much is free.
  void SetTold(std::function<void(std::uint64_t free_bytes)> told) { told_ = std::move(told); }

 private:
  void Ask();
  void OnAnswer(const SpaceInfo& space);

  Loop& loop_;
  Files& files_;
  Log& log_;
  const std::string prefix_;
  std::function<void(std::uint64_t)> told_;
  Scope scope_{loop_};
};

}  // namespace kronika::broker

// LocalDisk is a loop's way to the broker's own disks. It puts a DiskMonitor in front of the
// journal, the segments of each data directory and the store, and tells the fitness judge whether
// each makes progress.
//
// On that loop. Source: SAFETY F; decision 0081.
// 1. Work is overdue only if nothing of its kind completes. A long queue that moves is overload.
// 2. Work that waits for room or for a descriptor is never overdue.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk_monitor.h"
#include "base/disk/files.h"
#include "broker/disks/disk_probe.h"
#include "broker/disks/routed_files.h"
#include "broker/leadership/fitness.h"
#include "broker/shard/receipt_kv.h"

namespace kronika::broker {

// By directory, the latest refusal while a call for a segment waits for room.
using RoomRefusals = std::map<DataDirId, Error>;

class LocalDisk {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Files& journal;
    Files& segments;
    Kv& store;
    std::function<void(const Error&)> stop;  // the broker must end
    // Those of the other loops.
    std::function<RoomRefusals()> refusals_elsewhere = nullptr;
    std::vector<Files*> further_segments = {};         // as in BrokerSeams
    std::shared_ptr<Placements> placements = nullptr;  // if there are any
  };
  // What only the users of the disk know.
  struct Work {
    bool run_is_overdue = false;    // a producer's batch has waited long for its segment
    Duration checkpoint_stalled{};  // since the last step of a checkpoint that is under way
  };

  explicit LocalDisk(const Environment& environment);

  Files& journal() { return *journal_; }
  // Of all directories together.
  Files& segments() { return routed_ ? *routed_ : *dirs_.front()->files; }
  // Null with one directory.
  RoutedFiles* routed() { return routed_.get(); }
  // By directory, with null for one that is offline.
  std::vector<Files*> dirs() const;
  ReceiptKv& store() { return store_; }
  // As of that directory's last answer to Space().
  bool LacksInodes(DataDirId dir) const;

  RoomRefusals room_refusals() const;

  // A few times a second. Ends the broker if a checkpoint stays stalled although the
  // disk has answered every call, since only a restart can help then.
  void Observe(const Work& work, Symptoms& out);

 private:
  struct SegmentDir {
    SegmentDir(const Environment& environment, DataDirId id, LocalDisk& owner);

    DiskMonitor calls;
    const std::unique_ptr<Files> files;
    DiskProbe probe;
    bool was_refused = false;  // at the last look at the disk's space
    std::optional<DiskShortage> shortage;
  };
  struct NamedCall {
    const OpenCall* call = nullptr;
    std::string_view folder;
  };

  void NoteShortage(DataDirId id, SpaceInfo& space);
  bool CheckpointIsOverdue(Duration stalled) const;
  NamedCall OldestCall(bool of_others) const;

  Loop& loop_;
  const std::function<RoomRefusals()> refusals_elsewhere_;
  DiskMonitor journal_calls_;
  DiskMonitor store_calls_;
  const std::unique_ptr<Files> journal_;
  std::vector<std::unique_ptr<SegmentDir>> dirs_;  // null: offline
  std::unique_ptr<RoutedFiles> routed_;
  const std::unique_ptr<Kv> monitored_store_;
  ReceiptKv store_{*monitored_store_};
  Duration stalled_without_calls_{};
  Instant observed_at_;
};

}  // namespace kronika::broker

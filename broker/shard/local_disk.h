// LocalDisk is a loop's way to the broker's own disks. It puts a DiskMonitor in front of the
// journal, the segments and the store, and tells the fitness judge whether each makes progress.
//
// On that loop. Source: SAFETY F; decision 0081.
// 1. Work is overdue only if nothing of its kind completes. A long queue that moves is overload.
// 2. Work that waits for room or for a descriptor is never overdue.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/disk/disk_monitor.h"
#include "base/disk/files.h"
#include "broker/leadership/fitness.h"
#include "broker/shard/receipt_kv.h"

namespace kronika::broker {

class LocalDisk {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Files& journal;
    Files& segments;
    Kv& store;
    std::function<void(const Error&)> stop;  // the broker must end
    // The RoomRefusal() of another loop that has one.
    std::function<std::optional<Error>()> refusal_elsewhere = nullptr;
  };
  // What only the users of the disk know.
  struct Work {
    bool run_is_overdue = false;    // a producer's batch has waited long for its segment
    Duration checkpoint_stalled{};  // since the last step of a checkpoint that is under way
  };

  explicit LocalDisk(const Environment& environment);

  Files& journal() { return *journal_; }
  Files& segments() { return *segments_; }
  ReceiptKv& store() { return store_; }
  // As of the segments' last answer to Space().
  bool lacks_inodes() const { return shortage_ && shortage_->resource == DiskResource::kInodes; }

  // The latest refusal, while a call for a segment waits for room.
  std::optional<Error> RoomRefusal() const { return segment_calls_.RoomRefusal(); }

  // A few times a second. Ends the broker if a checkpoint stays stalled although the
  // disk has answered every call, since only a restart can help then.
  void Observe(const Work& work, Symptoms& out);

 private:
  struct NamedCall {
    const OpenCall* call = nullptr;
    std::string_view folder;
  };

  void NoteShortage(SpaceInfo& space);
  bool CheckpointIsOverdue(Duration stalled) const;
  NamedCall OldestCall(bool of_others) const;

  Loop& loop_;
  const std::function<std::optional<Error>()> refusal_elsewhere_;
  DiskMonitor journal_calls_;
  DiskMonitor segment_calls_;
  DiskMonitor store_calls_;
  const std::unique_ptr<Files> journal_;
  const std::unique_ptr<Files> segments_;
  const std::unique_ptr<Kv> monitored_store_;
  ReceiptKv store_{*monitored_store_};
  bool was_refused_ = false;  // at the last look at the disk's space
  std::optional<DiskShortage> shortage_;
  Duration stalled_without_calls_{};
  Instant observed_at_;
};

}  // namespace kronika::broker

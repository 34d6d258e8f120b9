// LogFlusher: the checkpoints that a log was asked for, and the syncs that each of them takes.
//
// Used from the partition's loop; it lives as long as its log.
// Order (SAFETY A5): everything below the checkpoint's offset is written; side files are written;
// files are synced, then the folder and its parent; only then is the manifest given to the caller,
// who makes it durable in the Kv store. No chunk is written meanwhile, so the lengths are those of
// the checkpoint's offset.
#pragma once

#include "base/queue.h"
#include "wal/log/local_log.h"

namespace kronika::wal {

// Whether a checkpoint treats the last segment like the others, as another one is about to follow.
enum class LastSegment : std::uint8_t { kGrows, kEnds };

struct CheckpointRun {
  LastSegment last = LastSegment::kGrows;
  std::int64_t end_offset = 0;
  Manifest manifest;  // filled when everything below end_offset is written
  Done<Manifest> done;
};

class LogFlusher {
 public:
  explicit LogFlusher(LocalLog& log)
      : log_(log), epochs_on_disk_(log.identity.epochs), directory_synced_(!log.segments.empty()) {}

  // Its end is not below that of an earlier one.
  void Add(CheckpointRun run) { runs_.push_back(std::move(run)); }
  // The oldest one; null: there is none. The next three are about it.
  const CheckpointRun* current() const { return runs_.empty() ? nullptr : &runs_.front(); }
  bool EndsLastSegment() const {
    return runs_.front().last == LastSegment::kEnds && !log_.segments.empty();
  }
  // Everything below its end is written.
  void Sync(Done<Manifest> done);
  void Finish(Result<Manifest> result);
  Queue<CheckpointRun> TakeAll() { return std::exchange(runs_, {}); }
  // The steps that complete the indexes at a close, for LocalLog::RunSteps. `written` is false
  // while the log has not touched its files.
  std::vector<Step> CloseSteps(bool written);

 private:
  std::vector<std::vector<Step>> SegmentSteps(bool last_ends);
  void RunQueues(std::vector<std::vector<Step>> queues, Done<void> done);
  void WriteEpochs(Done<void> done);

  LocalLog& log_;
  Queue<CheckpointRun> runs_;
  std::vector<EpochStart> epochs_on_disk_;
  bool directory_synced_;
};

}  // namespace kronika::wal

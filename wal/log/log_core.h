// LogCore: what a PartitionLog and its operations under way share: the LocalLog, the batches in
// memory, and the order in which its parts may use the disk. Private to wal/log.
//
// Used from the partition's loop. At most one of recovery, writing a chunk or ahead, the syncs of a
// checkpoint and the close is under way: the log is `busy` meanwhile.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "wal/log/install_plan.h"
#include "wal/log/log_flusher.h"
#include "wal/log/removal_horizon.h"
#include "wal/log/replaced_segments.h"
#include "wal/log/write_ahead.h"

namespace kronika::wal {

struct LogCore : LocalLog {
  LogCore(LogEnvironment environment, LogOptions options, Manifest manifest);

  // Starts what is due, unless the log is busy.
  void Pump();
  // Recovers the folder, which is the first thing that is done to its files; `busy` meanwhile.
  void PrepareNow(Done<void> done);
  // An operation ended: starts the next one, or answers the caller that waits for the end.
  void Idle();
  void WakeDrained();
  WriteAhead& MakeAhead();
  void Checkpoint(CheckpointState state, LastSegment last, Done<Manifest> done);
  // No operation touches the environment from now on. Waiting callers are answered from the loop,
  // or dropped with it. None stays here, because its callback may own this log.
  void Shut();

  // read.cc
  void Read(std::int64_t offset, ReadLimits limits, Done<BatchRange> done);
  // The batch that holds the offset before `end`, or the next one; none outside of the log.
  void ReadLastBatch(std::int64_t end, Callback<std::optional<LastBatch>> done);

  // `run.old` are neighbours in `segments`, and not the one that is written to. In force at once,
  // for readers and the next manifest.
  void Swap(Replaced run, std::int64_t tombstone_removed);
  // Segments below the log's start leave the list; the last one only when nothing else is left.
  void TrimFront();
  // A manifest is durable that was made after replacement number `last`: the old segments up to
  // there go as soon as they can.
  void ReplacedAreDurable(std::uint64_t last);
  void SettleReplaced();

  // An install that is being sent from this log.
  struct Stream {
    std::int64_t next_offset = 0;  // it has sent all below
    // Since it began: the highest tombstone or marker that compaction dropped (removal_horizon.h),
    // and the highest offset of a segment that was copied from a peer.
    std::int64_t removed = kNothingRemoved;
    std::int64_t copied = kNothingRemoved;
  };
  std::vector<std::shared_ptr<Stream>> OpenStreams();
  bool StreamsOpen() const;

  std::uint32_t aborted_removals = 0;
  std::uint32_t removals = 0;  // swaps that dropped tombstones or markers
  LeaderEpochs epochs;
  std::int64_t end_offset;
  Index last_index;
  std::int64_t last_append_time_ms;
  Tail tail;
  WriteBehindQueue pending{*this};
  std::unique_ptr<WriteAhead> ahead;      // most logs never need it
  std::size_t batches_being_written = 0;  // the first ones of `pending`
  bool prepared = false;
  bool busy = false;
  Done<void> close;      // set by Close, which begins when nothing is under way
  bool closing = false;  // from Close on; `close` is empty again once it has begun
  LogFlusher flusher{*this};
  struct DrainWaiter {
    std::size_t bytes;
    Done<void> done;
  };
  std::vector<DrainWaiter> drain_waiters;
  std::optional<Error> failure;
  std::int64_t dense_from = 0;  // all batches from here on are as they were produced
  // No record has gone for one at this offset or later. Unlike `cleaned_to` it counts passes that
  // did not end, and those of an install's source.
  std::int64_t compacted_to = 0;
  bool sparse_appends = false;  // an install of a compacted log: offsets are skipped
  ReplacedSegments replaced;
  bool compacting = false;
  bool replacing_index = false;  // a repair creates files in the folder, so Close waits
  bool removing_early = false;   // early_removal.h; Close waits for that, too
  std::vector<std::weak_ptr<Stream>> streams;
  // The last segment of the stored manifest begins here or later.
  std::int64_t stored_last_base = 0;
  // The log as a partial install last took it into its own manifest.
  struct Joined {
    std::int64_t start_offset = 0;
    std::int64_t end_offset = -1;
  } joined;

 private:
  std::shared_ptr<LogCore> Self() { return std::static_pointer_cast<LogCore>(shared_from_this()); }
  bool CheckpointIsWritten() const;
  void ChunkWrittenAhead();
  // Goes on with the next operation when this one has ended well.
  Done<void> ThenIdle();
  void AddChunk(Segment& segment, const Slices& batches, const std::shared_ptr<File>& unsynced);
  void WriteChunk();
  void WriteTo(std::shared_ptr<Segment> segment, std::shared_ptr<File> file);
  void ChunkWritten(const std::shared_ptr<Segment>& segment, const Slices& batches,
                    const std::shared_ptr<File>& file);
  void Fail(Error error);
  void SyncCheckpoint();
  void StartClose();
  // Nothing is left above the log's start, and nothing is being written.
  bool AllIsDeleted() const;
};

}  // namespace kronika::wal

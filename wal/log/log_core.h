// LogCore: the state of a PartitionLog and its operations, one file per operation. Private to
// wal/log.
//
// Callbacks hold a shared_ptr to the core; once `closed` they end with kShutdown and touch nothing
// of the environment, which may be gone.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/queue.h"
#include "wal/log/cleaning_plan.h"
#include "wal/log/install_plan.h"
#include "wal/log/partition_log.h"
#include "wal/log/removal_horizon.h"
#include "wal/log/segment/in_order.h"
#include "wal/log/segment/segment.h"

namespace kronika::wal {

struct PendingBatch {
  Slice bytes;
  BatchHeader header;
  Index index;
  std::int64_t append_time_ms = 0;
  Instant since;
};

// Whether a checkpoint treats the last segment like the others, as another one is about to follow.
enum class LastSegment : std::uint8_t { kGrows, kEnds };

struct CheckpointRun {
  LastSegment last = LastSegment::kGrows;
  std::int64_t end_offset = 0;
  Manifest manifest;  // filled when everything below end_offset is written
  Done<Manifest> done;
};

// Segments that a compaction replaced, and what it made of them. Their files go, and the new one's
// get Kafka's names, when the new one's manifest is durable and nobody reads the old ones any more.
struct Replaced {
  std::vector<std::shared_ptr<Segment>> old;
  std::shared_ptr<Segment> fresh;  // none: nothing was left
  std::uint64_t number = 0;        // 1, 2, … in the order of Swap
  bool durable = false;            // a manifest without the old ones is
};

struct LogCore : std::enable_shared_from_this<LogCore> {
  LogCore(LogEnvironment environment, LogOptions options, Manifest manifest);

  // write_behind.cc: at most one of preparing, writing a chunk or the syncs of a checkpoint is
  // under way.
  void Pump();
  // The first thing that is done to the files in this life; `busy` meanwhile.
  void PrepareNow(Done<void> done);
  bool ChunkDue() const;
  void WriteChunk();
  void WriteTo(std::shared_ptr<Segment> segment, std::shared_ptr<File> file);
  bool MustRoll(const PendingBatch& next) const;
  // Whether one of the pending batches, of which there are some, ends a segment.
  bool RollIsPending() const;
  std::size_t DurablePending() const;
  void ChunkWritten(const std::shared_ptr<Segment>& segment, const Slices& batches,
                    const std::shared_ptr<File>& file);
  // An operation ended: starts the next one, or answers the caller that waits for the end.
  void Idle();
  void Fail(Error error);
  void WakeDrained();

  // prepare.cc: before the first write the folder is made to hold what the manifest names and
  // nothing else.
  void Prepare(Done<void> done);
  void RemoveUnknownFiles(Done<void> done);
  bool Names(std::string_view file) const;
  void CutLastSegment(Done<void> done);
  void CutFile(SegmentFile file, std::uint64_t size, Done<void> done);
  void CheckIndex(SegmentFile file, std::shared_ptr<bool> rebuild, Done<void> done);
  void RebuildIndexes(std::size_t chunk, Done<void> done);

  // checkpoint.cc
  void Checkpoint(CheckpointState state, LastSegment last, Done<Manifest> done);
  void SyncCheckpoint();
  void FinishCheckpoint(Result<Manifest> result);
  void WriteEpochs(Done<void> done);
  // A step of a closed log ends with kShutdown and touches nothing.
  void Guard(std::vector<Step>& steps);
  std::vector<Step> CloseSteps();
  void StartClose();
  void FinishClose(Status status, Done<void> done);
  // No operation touches the environment from now on. Waiting callers are answered from the loop,
  // or dropped with it. None stays here, because its callback may own this log.
  void Shut();

  // read.cc
  void Read(std::int64_t offset, ReadLimits limits, Done<BatchRange> done);
  // The batch that holds the offset before `end`, or the next one; none outside of the log.
  void ReadLastBatch(std::int64_t end, Done<std::optional<LastBatch>> done);
  // The number of the segment whose offsets `offset` belongs to; the first for what lies below it.
  // Good for this turn: a compaction changes the list.
  std::size_t SegmentOf(std::int64_t offset) const;
  std::int64_t EndOfSegment(const Segment& segment) const;
  std::int64_t EndOfChunk(const Segment& segment, std::size_t chunk) const;
  void WithChunks(const std::shared_ptr<Segment>& segment, Done<void> done);
  void VerifyChunksFrom(std::shared_ptr<Segment> segment, std::size_t chunk, Done<void> done);

  // swap.cc: segments replaced by compacted ones.
  std::vector<SegmentFacts> Facts() const;
  // `run.old` are neighbours in `segments`, and not the one that is written to. In force at once,
  // for readers and the next manifest.
  void Swap(Replaced run, std::int64_t tombstone_removed);
  // The files of a segment that was begun for a Swap, and will not get there.
  void RemoveUnfinished(const Segment& fresh);
  // Segments below the log's start leave the list; the last one only when nothing else is left.
  void TrimFront();
  // Nothing is left above the log's start, and nothing is being written.
  bool AllIsDeleted() const;
  // A manifest is durable that was made after replacement number `last`: the old segments up to
  // there go as soon as they can.
  void ReplacedAreDurable(std::uint64_t last);
  void SettleReplaced();
  void FinalNames(std::shared_ptr<Segment> segment, Done<void> done);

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

  // find_timestamp.cc
  void ClaimBehindLogStart(Done<std::int64_t> done);
  void FindLargest(std::int64_t claim, Done<OffsetAndTimestamp> done);

  LogEnvironment environment;
  LogOptions options;
  Manifest identity;  // group, generation, incarnation, directory, compaction's work, aborted index
  std::uint32_t aborted_removals = 0;
  LeaderEpochs epochs;
  std::vector<EpochStart> epochs_on_disk;
  std::int64_t log_start_offset;
  std::int64_t end_offset;
  std::int64_t written_offset;
  Index last_index;
  std::int64_t last_append_time_ms;
  Index durable;
  Tail tail;
  Queue<PendingBatch> pending;
  std::size_t pending_bytes = 0;
  std::vector<std::shared_ptr<Segment>> segments;
  bool prepared = false;
  bool directory_synced;
  bool names_changed = false;  // files were created since the folder was synced
  bool expects_reads = false;  // of what is written next
  bool busy = false;
  bool closed = false;
  Done<void> close;           // set by Close, which begins when nothing is under way
  std::int64_t flush_to = 0;  // write at once up to this offset, however little it is
  std::optional<CheckpointRun> checkpoint;
  Queue<CheckpointRun> later_checkpoints;  // their ends are not below its end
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
  Queue<Replaced> replaced;
  std::uint64_t last_replaced = 0;  // the number of the last one so far
  bool settling = false;            // files of the first of `replaced` are being removed or renamed
  bool compacting = false;
  std::vector<std::weak_ptr<Stream>> streams;
};

inline std::unexpected<Error> ShutDown() {
  return kronika::Fail(ErrorCode::kShutdown, "the log was closed");
}

}  // namespace kronika::wal

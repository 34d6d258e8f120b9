// PartitionLog: the committed batches of one partition: in memory near the end, in segments below.
//
// Used from the loop of the worker that owns the partition. It knows record batches; nothing else
// of Kafka, and of Raft only that an entry has an index.
//
// 1. Offsets are dense and never cut at the end: only committed batches are appended.
// 2. Segments receive only what is also durable in this replica's own journal (SetDurable; SAFETY
//    A6). What is written ahead lies behind their end, and nobody but the journal reads it.
// 3. After a restart, bytes that were written to segments since the last manifest count as lost:
//    they come again from the journal (A9), unless it refers to them. A file that the manifest
//    does not name is never read, and is removed before the first write.
// 4. Making the object does no I/O; an empty partition has no file and no folder.
// 5. Every byte that a read returns from a segment was checked against its chunk's sum.
// 6. After a failed write the log takes appends and serves what it can, and writes nothing more:
//    failure() says why. It is made again from the last manifest, and applied again (D-7); today
//    by a new life of the broker (decision 0009).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/disk/files.h"
#include "base/log.h"
#include "base/loop.h"
#include "wal/log/compaction.h"
#include "wal/log/expiry.h"
#include "wal/log/segment/epochs.h"
#include "wal/log/segment/manifest.h"
#include "wal/log/segment/open_files.h"
#include "wal/payload_reference.h"
#include "wal/record_reader.h"
#include "wal/tail.h"

namespace kronika::wal {

struct LogOptions {
  std::uint32_t segment_bytes = 1 << 30;
  std::int64_t segment_ms = 7LL * 24 * 3600 * 1000;
  std::uint32_t index_interval_bytes = 4096;
  std::size_t chunk_bytes_min = 256 << 10;  // less waits for chunk_age or a checkpoint
  std::size_t chunk_bytes_max = 1 << 20;    // more only for one larger batch
  Duration chunk_age = std::chrono::minutes(10);
  // A checkpoint writes the active segment's indexes only if the .index grows by this much.
  std::size_t index_bytes_min = 0;
};

class HeavyReads;

struct LogEnvironment {
  Loop& loop;
  Files& files;
  OpenFiles& open_files;
  TailCache& tail_cache;
  HeavyReads* heavy_reads = nullptr;  // none: a search reads a heavy batch on the loop
};

// What a checkpoint puts into the manifest beside the log's own part; all of the state after entry
// `applied`.
struct CheckpointState {
  Index applied;
  Term applied_term;
  std::int64_t append_time_ms = 0;
  std::string replica;
  std::string producers;
  std::string shares = {};
  std::string catalog = {};
  std::string mirror = {};
};

struct LogBounds {
  std::int64_t first = 0;  // of its segments, which may be before or behind the start
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t dense_from = 0;  // these two: log_core.h
  std::int64_t compacted_to = 0;
  std::int64_t removal_horizon = -1;
  bool operator==(const LogBounds&) const = default;
};

// Writing ahead of the commit, so that the journal need not hold the batches (write_ahead.h).
struct AheadRequest {
  struct Batch {
    Slice bytes;
    Index index;
    std::int64_t append_time_ms = 0;
  };
  std::vector<Batch> batches = {};  // all that are not applied, up to the run's last one
  Index run_from;                   // references are wanted from here on
};
// What an earlier life wrote ahead, in the order in which it lies in the segment.
struct WrittenAhead {
  // Of batches that are known to be committed, and so are the next ones to be applied.
  std::uint32_t committed_bytes = 0;
  std::vector<BatchHeader> batches = {};
  bool empty() const { return committed_bytes == 0 && batches.empty(); }
};
enum class AheadAnswer : std::uint8_t { kTaken, kRefused, kNeedsManifest };

struct LogCore;
class InstallReader;

// The part of a PartitionLog that writes batches to segments before they are committed.
class AheadWrites {
 public:
  explicit AheadWrites(std::shared_ptr<LogCore> core) : core_(std::move(core)) {}

  // `done` runs only if the request is taken.
  AheadAnswer Write(AheadRequest request, Done<RunReferences> done);
  // After kNeedsManifest. The result is to be called once a later manifest is durable.
  Thunk OnLastSegmentStored();
  // The batches behind the manifest's end, up to the last one that the journal refers to; before
  // anything else is done to the log.
  void Restore(WrittenAhead written);
  // The journal holds the payloads of all entries that are not applied.
  void DropUnapplied();

 private:
  std::shared_ptr<LogCore> core_;
};

// Names the log that a snapshot continues, without keeping it alive.
class WeakLog {
 private:
  friend class InstallWriter;
  friend class PartitionLog;
  std::weak_ptr<LogCore> core_;
};

class PartitionLog {
 public:
  // A log as `manifest` describes it; for a new partition a manifest without segments.
  PartitionLog(LogEnvironment environment, LogOptions options, Manifest manifest);
  // Operations under way end with kShutdown.
  ~PartitionLog();
  PartitionLog(const PartitionLog&) = delete;
  PartitionLog& operator=(const PartitionLog&) = delete;

  // The committed batch of entry `index`; its base offset is end_offset(). kCorruption: it is not.
  Status Append(Slice batch, Index index, std::int64_t append_time_ms);
  // The batch appended last is the abort marker of this transaction.
  void AddAborted(const AbortedTransaction& aborted);
  // Compaction left nothing up to `offset`; only where an install stages a compacted log.
  void SkipTo(std::int64_t offset);
  // A log that never held a batch gets its first one at `offset`. SetLogStart(offset) follows.
  void SkipEmptyTo(std::int64_t offset);
  // A leader's first entry was applied: its epoch begins at end_offset().
  void BeginEpoch(std::int32_t epoch);
  // Entries up to `index` are durable in this replica's journal.
  void SetDurable(Index index);
  // A committed move of the log's start; never back, never beyond the end. Segments that lie below
  // it leave the log as soon as no checkpoint and no compaction is under way, and their files when
  // a manifest without them is durable and nobody reads them.
  void SetLogStart(std::int64_t offset);
  // As SetLogStart, but the batches below are in the bucket, so their leader epochs stay.
  void SetLocalStart(std::int64_t offset);
  void SetOptions(LogOptions options);
  // Whether consumers are likely to read what is appended from now on. Followers' segments are
  // rarely read. Without them the page cache has room for three times as many of the leaders'.
  void ExpectReads(bool expected);

  std::int64_t log_start_offset() const;
  std::int64_t end_offset() const;
  // Everything below is in segments, if not yet synced.
  std::int64_t written_offset() const;
  const LeaderEpochs& epochs() const;
  const AbortedIndex& aborted() const;
  // Grows when entries leave aborted(). Batches that were read before then do not fit it any more.
  std::uint32_t aborted_removals() const;
  const std::optional<Error>& failure() const;
  std::size_t pending_bytes() const;
  std::size_t segment_count() const;
  // Of all batches, those that are not in segments yet included.
  std::uint64_t bytes() const;
  // Of the batches from `offset` on, and never more: the chunk that holds the offset may be left
  // out, and so may its segment if that was not read since the start.
  std::uint64_t BytesFrom(std::int64_t offset) const;
  LogBounds bounds() const;
  // Where the segment ends that has `offset`; the log's end for the last one.
  std::int64_t EndOfSegmentAt(std::int64_t offset) const;
  std::int64_t last_append_time_ms() const;
  // Grows whenever compaction drops tombstones or markers, also below the removal horizon.
  std::uint32_t removals() const;

  AheadWrites ahead() { return AheadWrites(core_); }
  bool HasWrittenAhead() const;

  // Batches in memory from range.next_offset on, without waiting. As Tail::Read.
  bool ReadFromMemory(const ReadLimits& limits, BatchRange& range);
  // Batches from the one that holds `offset` on; none at the end. kInvalidArgument: outside of [log
  // start, end]; kCorruption: the segment is damaged (repair.h).
  void Read(std::int64_t offset, ReadLimits limits, Done<BatchRange> done);
  // The first record from the log start on with a timestamp >= `at_least`; none.
  void FindTimestamp(std::int64_t at_least, Done<std::optional<OffsetAndTimestamp>> done);
  // The first record with the largest timestamp; offset -1 in an empty log.
  void FindLargestTimestamp(Done<OffsetAndTimestamp> done);

  // Expires when this log is gone and no operation of it is under way.
  std::weak_ptr<const void> InUse() const { return core_; }

  // Writes what waited long enough, or ends a segment: compaction and retention go by segments. The
  // owner calls it several times a second for logs with pending_bytes().
  void WriteAged();
  // The segments that retention removes now; none where `before` is not above the log's start.
  Expiry PlanExpiry(const RetentionRules& rules, std::int64_t now_ms) const;
  // Runs `done` when no more than `bytes` wait to be written: for a caller that appends faster
  // than the disk takes. With 0 all are written, however few they are.
  void WhenPendingBelow(std::size_t bytes, Done<void> done);
  // Writes, syncs and describes everything appended so far. kUnavailable: `state.applied` is not
  // durable in the journal yet. It waits for those that were asked for before. The result is
  // durable but for the Kv store, where the caller puts it.
  void Checkpoint(CheckpointState state, Done<Manifest> done);
  // The part of the log that compaction may take now, and whether it should.
  CleaningPlan PlanCompaction(const CompactionRules& rules, std::int64_t now_ms) const;
  // One pass (compaction.h). kBusy: one is under way, or its files are; kCorruption: this replica's
  // own segments are damaged; kUnsupported: there are records that cannot be read; other errors:
  // the pass is given up, to be tried again.
  void Compact(CompactionTask task, Done<CompactionOutcome> done);
  // Lets segments below the log's start go, and removes files of replaced ones that a reader held;
  // to be called now and then.
  void SettleCompacted();
  // A pass is under way, or files of the last one are.
  bool compacting() const;
  // Segments were replaced, and no durable manifest is known that lacks the old ones.
  bool awaits_durable() const;
  // To be called once a manifest is durable that was made after this call: the files of what is
  // replaced by now may go then. What is replaced meanwhile may still be named by it, and stays.
  Thunk ReplacedSoFar();
  // The result is to be called once a manifest is durable that was asked for after this call. Null
  // where that would tell the log nothing new.
  Thunk OnManifestStored();
  // For a disk that is too full for a manifest; see early_removal.h.
  std::uint64_t RemoveDeletedEarly(std::int64_t offset);
  // Writes index entries to the end of each segment (after a checkpoint) and lets go of the files.
  // A new log of the same folder is made only after this completed: a late write must not reach a
  // file that was cut.
  void Close(Done<void> done);
  // All that `manifest`, which a checkpoint of this log gave, describes, as a stream for an
  // InstallWriter.
  std::unique_ptr<InstallReader> OpenInstall(Manifest manifest);
  WeakLog Weak() const;

 private:
  // The parts of the log that live in the subfolders of wal/log.
  friend class LogDigests;
  friend class LogRepair;
  friend class StagedFolder;
  friend struct PartitionLogTestPeer;

  std::shared_ptr<LogCore> core_;
};

}  // namespace kronika::wal

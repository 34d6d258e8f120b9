// Journal: the one durable log of all groups of a data directory: a chain of group commits in
// recycled files.
//
// Called on one loop. Nothing here blocks; completions run on that loop, never inside the call.
// 1. Writes are taken in call order. `done` of a write runs when it and all writes of the same
//    group before it are durable, and completions come in that order. While one group commit is
//    being written everything that arrives joins the next one; only LimitRate() sets a timer. What
//    a removal of the group overtakes in the queue is not written, and done with the removal.
// 2. A failed write or sync is final: nothing of it is acknowledged, and everything later fails
//    with its error.
// 3. No block that holds acknowledged bytes is written again before a checkpoint passed it
//    (SAFETY A5).
// 4. Entries above ReleaseTo() stay readable; below it until their file is written again.
// 5. As much room as moving every needed entry out of the oldest files takes is kept for that, and
//    beside it some for checkpoints, for what they wait for, and for votes, the metadata group and
//    no-ops (room.h, SAFETY B11). Admit() refuses what would not leave it.
// 6. An entry may be recorded as a reference into a segment (payload_writer.h). It counts for room
//    and checkpoints like any other. It is readable only while that segment has its bytes.
//
// A checkpoint, in this order (SAFETY A5): from = CheckpointStart(); make durable whatever was
// applied; ReleaseTo() per group; RewriteForward() if OldestIsPinned(); P =
// CheckpointPosition(from); store (id, P) durably; Checkpoint({id, P}).
//
// Source: docs/internals/formats.md, "The journal"; SAFETY A1, A2, A5, A7, A11, B5, B11, E.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/disk/files.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/workers.h"
#include "wal/journal/options.h"
#include "wal/journal/records.h"
#include "wal/journal/verdict.h"

namespace kronika::wal {

// What the owner knows before the journal is opened.
struct JournalBase {
  CheckpointMark mark;               // what the store of the checkpoints holds
  std::map<GroupId, Index> applied;  // per manifest; entries up to there are not returned
  // Whose manifests those are. After a removal of the group only a successor's counts.
  std::map<GroupId, std::pair<Generation, Incarnation>> replicas = {};
  BacklogTypes backlog_types = {};
  // The folder is empty, and the first group commit gets the sequence of the mark's position.
  bool begins_at_mark = false;
  // Told the sequence at which the journal was found to end, once that end is durable and before
  // anything is written behind it. The open goes on when it is done, and ends with its error.
  std::function<void(std::uint64_t sequence, Callback<void> done)> on_end = {};
};

struct JournalStatus {
  std::uint64_t open_epoch = 0;
  std::uint64_t sequence = 0;  // of the last durable group commit
  std::uint64_t checkpoint_id = 0;
  std::uint64_t commits = 0;                            // since open; as many syncs
  double write_seconds = 0, write_seconds_squared = 0;  // sums of their durations
  std::uint64_t bytes_written = 0;
  std::uint64_t bytes_referenced = 0;  // of payloads that were written to segments alone
  std::uint64_t run_timeouts = 0;
  std::uint64_t files = 0, files_free = 0, files_recycled = 0;
  std::uint64_t bytes_total = 0,
                bytes_free = 0;        // of all files; not written since their last recycling
  std::uint64_t bytes_unreleased = 0;  // of entries above ReleaseTo()
  std::uint64_t bytes_counted = 0;     // the same, large entries twice (options.h)
  std::uint64_t bytes_moving = 0;      // of the free ones: kept to move entries forward (room.h)
  std::uint64_t bytes_admissible = 0;  // of ordinary entries until Admit() refuses, roughly
  std::uint64_t bytes_used = 0;  // space consumed since the open; references count as payloads
  std::uint64_t refusals = 0;    // by Admit(), for lack of space
  Duration throttled{};          // total time for which LimitRate() held entries back
  bool small_runs = false;       // run_policy.h
  std::uint64_t writes_waiting = 0;
  // When the write under way was handed to the disk; none: nothing is under way (SAFETY B5).
  std::optional<Instant> write_since;
  std::optional<Error> failure;
};

// The part of JournalStatus that paces a checkpoint.
struct JournalUsage {
  std::uint64_t bytes_admissible = 0;
  std::uint64_t bytes_used = 0;
  std::uint64_t refusals = 0;
};

struct EntryRange {
  Index first, last;  // inclusive
  std::size_t bytes_max = 0;
};

// For each range that was asked for: its first entries, if any, or why their payloads cannot be
// read from a segment.
using RangeEntries = std::vector<Result<std::vector<JournalEntry>>>;

struct JournalParts;
struct OpenedJournal;

// What a journal runs on; all outlive it.
struct JournalSeams {
  Loop& loop;
  Files& files;
  Log& log;
  Files& segments = files;     // in which references are looked up
  Workers* workers = nullptr;  // gather large group commits; none: the loop does
};

// Writes the run's payloads to their segment and syncs them; `done` never runs inside the call.
// False: it refuses, and drops `done`. The payloads stay where they are until a durable manifest
// has their entries as applied, or the journal has durably cut them off.
using PayloadSink = std::function<bool(const PayloadRun& run, Done<RunReferences> done)>;

class Journal {
 public:
  // Reads the journal, decides what it is worth, and begins a new open epoch in a new file.
  // kFenced: rolled back (the directory returns under a new UUID); kNoSpace: no room for the first
  // files; kIo. Damage to acknowledged bytes is no error here: OpenedJournal.verdict names it, and
  // the owner fences the groups concerned.
  static void Open(JournalSeams seams, JournalOptions options, JournalBase base,
                   Done<OpenedJournal> done);
  explicit Journal(std::shared_ptr<JournalParts> parts);
  ~Journal();
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;

  // kInvalidArgument: an entry is larger than options.EntryBytesMax() (nothing was taken).
  void Append(JournalWrite write, Done<void> done);
  // Null, as at the open: all payloads go into the journal.
  void SetPayloadSink(PayloadSink sink);
  // Entries first..last, fewer where bytes_max is reached (at least one) or they are not durable
  // yet; kNotFound below FirstReadable() and above the last; kCorruption if the bytes no longer
  // match.
  void Read(GroupId group, EntryRange range, Done<std::vector<JournalEntry>> done);
  // Those entries of `ranges` that come first in the journal, as many as fit into `memory_bytes`
  // and at least one (range_reader.h). All of them have to be durable and not released.
  void ReadRanges(std::vector<GroupRange> ranges, std::size_t memory_bytes,
                  Done<RangeEntries> done);
  Index FirstReadable(GroupId group) const;
  // Nothing at or below `index` is needed for recovery once the next checkpoint is durable.
  void ReleaseTo(GroupId group, Index index);

  // Whether `bytes` more of entries fit, so that everything that is needed then can still be moved
  // (room.h); kBusy if not.
  Status Admit(std::size_t bytes) const;
  // Paces ordinary entries so that `bytes_used` grows at about this rate (commit_pacer.h); nullopt
  // ends the limit at once. Any other write passes, with what its group has queued before it.
  void LimitRate(std::optional<std::uint64_t> bytes_per_second);

  // Everything before the returned position was taken by Append before this call.
  JournalPosition CheckpointStart() const;
  // The position a checkpoint begun at `start` may name: not above anything that is still needed.
  JournalPosition CheckpointPosition(JournalPosition start) const;
  // Whether enough was written since the last checkpoint: a quarter of the journal, 256 MiB at
  // most, options.checkpoint_entries, or a sixteenth when it is short of files; or whether lives
  // that ended early have left more files than options.files, until this life has recorded a
  // checkpoint.
  bool WantsCheckpoint() const;
  // Fewer than three files are free, and a checkpoint may free some.
  bool ShortOfFiles() const;
  // Records a checkpoint that the store holds durably, then frees the files wholly below its
  // position.
  void Checkpoint(CheckpointMark mark, Done<void> done);

  // Whether a checkpoint of this position frees a file.
  bool Frees(JournalPosition position) const;
  // Whether only unapplied entries keep the oldest file from being recycled.
  bool OldestIsPinned() const;
  // Writes the entries that pin the oldest file again, at the end (SAFETY A7). kBusy while the last
  // such call is under way, and when nearly everything in the journal is needed, so that moving it
  // would free nothing.
  void RewriteForward(Done<void> done);

  // Writes those of `entries` again, with their payloads, that the journal has as references. Their
  // segment may go then. No write of the group may be under way.
  // kBusy: one is not durable yet, there is no room, or entries are moved.
  void TakePayloads(GroupId group, std::vector<JournalEntry> entries, Done<void> done);
  // No checkpoint will release the entries of these groups for a long time. If they are many, the
  // journal gets more files until it is closed, so that the other groups keep their room.
  // Several calls do not add up.
  void MakeRoomBeside(const std::vector<GroupId>& groups);

  // Waits for everything taken, seals, and takes nothing more.
  void Close(Done<void> done);
  JournalStatus status() const;
  JournalUsage usage() const;
  std::optional<Instant> write_since() const;  // as in status(), but cheap
  // The newest durable group commit of this life that held something of a group; 0: none yet.
  std::uint64_t AcknowledgedSequence() const;
  // How the journal's disk access is bounded and named; the options it was opened with.
  const JournalOptions& options() const;

 private:
  std::shared_ptr<JournalParts> parts_;
  const std::uint64_t checkpoint_id_at_open_;  // the journal's or the store's, whichever is higher
  mutable std::uint64_t refusals_ = 0;
  std::uint32_t last_ticket_ = 0;
};

struct OpenedJournal {
  std::unique_ptr<Journal> journal;
  std::map<GroupId, RecoveredLog> groups;
  JournalVerdict verdict;
};

}  // namespace kronika::wal

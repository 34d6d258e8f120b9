// JournalWriter: extends the chain by group commits, and completes the writes that they hold.
//
// Called on the journal's loop.
// 1. One group commit is under way at a time; everything else waits in the queue.
// 2. A failed write is final: everything that waits fails with its error.
#pragma once

#include <optional>
#include <vector>

#include "wal/journal/commit_pacer.h"
#include "wal/journal/journal_reader.h"
#include "wal/journal/load_monitor.h"
#include "wal/journal/payload_writer.h"

namespace kronika::wal {

// As of the last durable group commit.
struct ChainEnd {
  std::uint64_t open_epoch = 0;
  std::uint64_t sequence = 0;
  std::uint64_t acknowledged_sequence = 0;  // the last one with a group's records
  std::uint32_t previous_crc = 0;
  std::uint64_t checkpoint_id = 0;
  std::uint64_t bytes_since_checkpoint = 0;
  std::uint64_t commits = 0, bytes_written = 0, bytes_referenced = 0;  // since the open
  std::uint64_t bytes_used = 0;                         // written, or saved by references
  double write_seconds = 0, write_seconds_squared = 0;  // sums over the group commits
};

class JournalWriter {
 public:
  JournalWriter(JournalSpace& space, JournalReader& reader, Log& log);

  // Goes on from `end` in a new file, with the record `opened`.
  void Open(const ChainEnd& end, Done<void> done);
  void Wake();  // a group commit begins in this turn of the loop, if none is under way
  void Checkpoint(CheckpointMark mark, Done<void> done);
  void Close(Done<void> done);
  void CancelSeal() { space_.loop.Cancel(seal_timer_); }

  // Whoever pushes a write calls Wake().
  WriteQueue& queue() { return queue_; }
  PayloadWriter& payloads() { return payloads_; }
  CommitPacer& pacer() { return pacer_; }
  const LoadMonitor& load() const { return load_; }
  const ChainEnd& end() const { return end_; }
  const std::optional<Error>& failure() const { return failure_; }
  bool closing() const { return closing_; }
  std::optional<Instant> write_since() const {
    return under_way_ ? std::optional(under_way_->since) : std::nullopt;
  }

 private:
  // A group commit that is gathered, or was handed to the disk.
  struct CommitUnderWay {
    ChosenWrites writes;
    GatheredCommit gathered;
    std::optional<CheckpointMark> checkpoint;
    std::uint64_t saved_bytes = 0;  // by references
    Instant since;
  };
  struct QueuedCheckpoint {
    CheckpointMark mark;
    Done<void> done;
  };

  void BeginCommit();
  void WriteCommit(ChosenWrites writes, std::optional<CheckpointMark> mark = std::nullopt);
  void WriteGathered();
  void OnWritten(Status status);
  void OnDurable(CommitUnderWay commit);
  void Complete(std::vector<Done<void>>& dones);
  void PlaceEntries(const CommitUnderWay& commit);
  void FailAll(const Error& error);
  void ArmSeal();
  void OnIdle();
  void FinishClose();

  JournalSpace& space_;
  JournalReader& reader_;
  Log& log_;
  WriteQueue queue_;
  PayloadWriter payloads_{space_, queue_, [this] { Wake(); }};
  CommitPacer pacer_{space_, queue_, [this] { Wake(); }};
  LoadMonitor load_{space_, queue_, log_};
  std::optional<QueuedCheckpoint> checkpoint_;
  std::shared_ptr<CommitUnderWay> under_way_;  // shared with the worker that gathers it
  KeptBlock gathered_bytes_{8 << 20};          // of the group commit that is written
  bool wake_posted_ = false;
  bool completing_ = false;  // completions run: what they append goes into one group commit
  ChainEnd end_;
  std::optional<Error> failure_;
  bool sealed_ = false;  // the last group commit is a seal
  TimerId seal_timer_;
  bool seal_armed_ = false;
  std::uint64_t commits_at_arming_ = 0;
  bool closing_ = false;
  std::vector<Done<void>> close_done_;
};

}  // namespace kronika::wal

// An install of a partition: the leader reads the segments of one manifest as a stream of chunks,
// and the follower stages them in a folder beside its own. directory.h puts them in place (SAFETY
// A8).
//
//   leader                                    follower
//   its manifest, in pieces ────────────────▶
//   ◀──────────────────────────────────────── an offer: where its log and its staged folder end
//   where the stream begins (install_plan.h) ▶
//   each chunk from there on, with its sum ──▶ segments of its own: same batches, other boundaries
//
// Used from the owner's loop.
// 1. Without an offer, the stream is the whole log.
// 2. The staged folder is `<directory>.<group>-install`. The manifest is written there last, and
//    synced: a folder that has it is complete. Of a partial install it names the follower's own
//    segments, too, and their files stay as long as the InstallWriter does.
// 3. The stream goes by offsets, and a pass of compaction that began before may go on under it.
//    The stream stays right as long as the pass drops no tombstone or marker at or behind the
//    offset that the stream has reached (removal_horizon.h). Otherwise it ends with kUnavailable,
//    and the install begins anew.
// 4. No reader and no checkpoint sees a staged batch before AdoptStaged.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "wal/log/partition_log.h"

namespace kronika::wal {

struct InstallPiece {
  std::string header;  // empty: the end of the stream
  Slices payload;
};

class InstallReader {
 public:
  InstallReader(std::shared_ptr<LogCore> core, Manifest manifest);
  // One at a time. kCorruption: this replica's own segments are damaged.
  void Next(Done<InstallPiece> done);
  // InstallWriter::offer(), before the second piece is asked for. One that cannot be read is none.
  void TakeOffer(std::string_view offer);
  // Empty: the stream has only what the follower lacks.
  std::string_view why_full() const;
  struct Rest {
    std::uint64_t bytes = 0;  // that the stream has not given yet
    std::uint64_t grown = 0;  // behind its end, by the average size of its records
  };
  // None before the first batches are read.
  std::optional<Rest> Left() const;

 private:
  struct Run;
  std::shared_ptr<Run> run_;
};

// Alive while something may still write to a staged folder.
using StagingUsers = std::vector<std::weak_ptr<const void>>;

// What a follower needs to make an offer, and to keep its progress. By default it has no log.
struct InstallBase {
  WeakLog own;
  bool own_proven = false;  // to be the front of the leader's log
  Index index;              // of the leader's state
  std::string origin;       // names that state to later installs
  // Whether the state of that origin is proven to be an earlier one of the leader's log.
  std::function<bool(std::string_view origin)> proves = [](std::string_view) { return false; };
  // One for all installs of the log.
  std::shared_ptr<StagingUsers> users = std::make_shared<StagingUsers>();
  // Asked before the first batch, for about the bytes that will come. Its error ends the install.
  // What it returns is kept and counted down for as long as the install writes; it may be null.
  using Claim = std::shared_ptr<std::atomic<std::uint64_t>>;
  std::function<Result<Claim>(std::uint64_t bytes)> claim_room = nullptr;
};

// Deletes the files of a staged folder if its disk is full, although a write that waits for room
// still holds one of them open.
void DiscardStagedIfFull(Files& files, const std::string& path, StagingUsers& users);

class InstallWriter {
 public:
  // `directory` is the final one. The environment outlives the object.
  InstallWriter(LogEnvironment environment, LogOptions options, GroupId group,
                std::string directory, InstallBase base = {});
  // What is under way ends with kShutdown.
  ~InstallWriter();
  // One at a time, in the order of the stream. kCorruption: refused, the install must start again;
  // kFenced: the leader has found that this replica is of another history.
  void Write(InstallPiece piece, Done<void> done);
  // Once the first piece is written.
  std::string offer() const;
  // Everything staged is durable; the manifest of the installed state, with the leader's replica
  // and producer blobs. kCorruption: the stream ended early.
  void Finish(Done<Manifest> done);
  // Whether that manifest goes on from the follower's own log.
  bool continues() const;

 private:
  class Run;
  std::shared_ptr<Run> run_;
};

}  // namespace kronika::wal

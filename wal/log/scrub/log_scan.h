// LogScan: reads a range of a log from the disk, past every cache, and checks it. Private to
// wal/log; on the partition's loop.
//
// 1. It sees the segments, and the batches not yet written, of the moment at which it was made.
//    Their files stay for as long as it lives, whatever compaction and retention do.
// 2. Damage is noted in its segment, and the walk goes on: one walk finds all of it.
// 3. About a MiB is in memory at a time, and sums that were not loaded are not kept.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "wal/log/log_core.h"
#include "wal/log/scrub/digest.h"

namespace kronika::wal {

// Fewer bytes at the end of the file. kCorruption: it is missing, or the disk cannot read it.
void ReadFromDisk(const std::shared_ptr<LogCore>& core, const std::shared_ptr<Segment>& segment,
                  SegmentFile file, const Chunk& part, Done<Slice> done);

class LogScan : public std::enable_shared_from_this<LogScan> {
 public:
  // Gets whole checked batches in order, some of them outside of the range; on a background thread.
  // False: no more are wanted.
  using Visit = std::function<Result<bool>(const Slice& batches)>;

  LogScan(std::shared_ptr<LogCore> core, OffsetRange range, ReadPace pace);

  // `range` lies within that of the object; one walk at a time. The side files of a segment that
  // begins in it are checked, too. kCorruption: the first damage that was met; kShutdown: the log
  // was closed, or the pace gave up.
  void Walk(OffsetRange range, Visit visit, Done<void> done);
  // For who repairs them.
  void SkipSideFiles() { checks_side_files_ = false; }

 private:
  void NextSegment();
  void CheckSideFile(SegmentFile file, Callback<void> done);
  void LoadChunks();
  void BeginChunks(std::vector<Chunk> chunks);
  void ReadChunks();
  void OnChunks(Result<Slice> read);
  // On a background thread.
  void CheckAndVisit(const Result<Slice>& read, Density density);
  void VisitPending();
  SegmentDamage& NoteDamage(const Error& error);
  void Pause(std::size_t bytes, Thunk next);
  // Whether the log is still open; else the walk has ended.
  bool GoesOn();
  void End(Status status);

  const std::shared_ptr<LogCore> core_;
  const ReadPace pace_;
  std::vector<std::shared_ptr<Segment>> segments_;
  Slices pending_;
  std::int64_t written_offset_;
  bool checks_side_files_ = true;

  OffsetRange range_;
  Visit visit_;
  Done<void> done_;
  std::optional<Error> damage_;
  std::size_t next_segment_ = 0;
  std::shared_ptr<Segment> segment_;
  std::int64_t segment_end_ = 0;
  std::vector<Chunk> chunks_;
  std::size_t chunk_ = 0;
  std::size_t read_to_ = 0;                      // the chunks from chunk_ to here are read together
  std::map<std::size_t, Error> damaged_chunks_;  // among them
  std::uint32_t repairs_before_read_ = 0;
  Result<bool> visited_ = true;
};

}  // namespace kronika::wal

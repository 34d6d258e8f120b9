// LocalLog: the folder of a partition, and the list of its segments. Private to wal/log.
//
// Used from the partition's loop. A shared pointer owns it, and callbacks hold one. Once `closed`
// they end with kShutdown and touch nothing of the environment, which may be gone.
#pragma once

#include <memory>
#include <vector>

#include "wal/log/partition_log.h"
#include "wal/log/segment/in_order.h"
#include "wal/log/segment/segment.h"

namespace kronika::wal {

struct LocalLog : std::enable_shared_from_this<LocalLog> {
  LocalLog(LogEnvironment environment, LogOptions options, Manifest manifest);

  // The number of the segment whose offsets `offset` belongs to; the first for what lies below it.
  // Good for this turn: a compaction changes the list.
  std::size_t SegmentOf(std::int64_t offset) const;
  std::int64_t EndOfSegment(const Segment& segment) const;
  std::int64_t EndOfChunk(const Segment& segment, std::size_t chunk) const;
  void WithChunks(const std::shared_ptr<Segment>& segment, Callback<void> done);
  std::vector<SegmentFacts> Facts() const;

  // An empty segment, which is not in the list yet.
  std::shared_ptr<Segment> NewSegment(std::int64_t base_offset, std::int64_t first_append_time_ms,
                                      std::uint32_t compaction = 0) const;
  // Gives the files of a segment that a compaction made Kafka's names.
  void FinalNames(const std::shared_ptr<Segment>& segment, Callback<void> done);
  // The files of a segment that was begun for a Swap, and will not get there.
  void RemoveUnfinished(const Segment& fresh);
  // Runs the steps in order, until the log is closed. Without steps `done` runs inside the call.
  void RunSteps(std::vector<Step> steps, Callback<void> done);

  LogEnvironment environment;
  LogOptions options;
  Manifest identity;  // group, generation, incarnation, directory, compaction's work, aborted index
  std::vector<std::shared_ptr<Segment>> segments;
  std::int64_t log_start_offset;
  std::int64_t written_offset;
  bool names_changed = false;  // files were created since the folder was synced
  bool expects_reads = false;  // of what is written next
  bool has_consumers = false;  // one has read since `expects_reads` changed
  bool KeepsPageCache() const { return expects_reads || has_consumers; }
  bool closed = false;
};

inline std::unexpected<Error> ShutDown() {
  return kronika::Fail(ErrorCode::kShutdown, "the log was closed");
}

}  // namespace kronika::wal

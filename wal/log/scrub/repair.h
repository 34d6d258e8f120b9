// Repairing what reads have found damaged in a log's segments (decision 0040).
//
//   what is damaged                  how it is repaired
//   an index                         made again from its segment
//   sums that are in memory          written again
//   a chunk                          a peer's batches are written over it, if they match its sum
//   anything else of a closed one    the segment is copied from a peer, where SAFETY C7 allows
//
// On the partition's loop; one repair of a log at a time. A crash in the middle leaves the damage,
// which is found again.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/result.h"
#include "wal/log/scrub/digest.h"

namespace kronika::wal {

struct Damage {
  Error error;
  std::int64_t offset = 0;  // from which on; its segment's base, if that is no chunk
};

struct FetchedRange {
  Slice batches;                 // whole ones, from the first that meets the range
  std::int64_t next_offset = 0;  // the log has nothing else below here
  LogBounds bounds;              // when they were read
};

struct RepairSources {
  // ReadForPeer at one peer.
  std::function<void(OffsetRange, Done<FetchedRange>)> fetch;
  // As CompactionTask::make_durable.
  std::function<void(Callback<void>)> make_durable;
};

class LogRepair {
 public:
  // The first from that offset on that a read has met, and that is not repaired.
  static std::optional<Damage> FindDamage(const PartitionLog& log, std::int64_t from = 0);

  explicit LogRepair(PartitionLog& log) : log_(log) {}

  // The peer's side: about a MiB from the range's beginning. kNotFound: the log does not reach over
  // it; kCorruption: it is damaged here, too.
  void ReadForPeer(OffsetRange range, Done<FetchedRange> done);
  // Repairs what FindDamage names. kUnsupported: the peer has the range, but only a new copy of the
  // whole log can take it; kBusy: try again soon; else the error of the peer or the disk.
  void Repair(std::int64_t from, RepairSources sources, Done<void> done);

 private:
  PartitionLog& log_;
};

}  // namespace kronika::wal

// LogReader: answers the fetches of any replica and the offset queries of a leader.
//
// On the worker's loop. Completions may run inside the call.
// 1. It gives committed batches only, as slices of the log: from memory, or else from segments.
// 2. What it says of the log's end is confirmed by a quorum first (SAFETY C1).
#pragma once

#include <cstdint>
#include <memory>

#include "broker/partition/leader.h"

namespace kronika::broker {

class LogReader {
 public:
  // `leader` is null while the replica does not lead. The reader lives until `log` has ended.
  LogReader(ReplicaLog& log, const std::unique_ptr<Leader>& leader) : log_(log), leader_(leader) {}

  // As Partition's.
  void Read(ReadRequest request, ReadDone done);
  void FindOffset(OffsetQuery query, OffsetDone done);

 private:
  bool leads() const { return leader_ && leader_->Serves(); }
  void ReadSegments(const ReadRequest& request, const wal::ReadLimits& limits, ReadDone done);
  ReadResult EmptyRead(KafkaError error) const;
  ReadResult ResultOf(const ReadRequest& request, wal::BatchRange range) const;
  std::int64_t ReadableEnd(Isolation isolation) const;
  void RefuseOffset(bool beyond_end, ReadResult out, ReadDone done);
  std::int32_t EpochOf(std::int64_t offset) const;
  void FindConfirmedOffset(OffsetQuery query, OffsetAnswer answer, OffsetDone done);

  ReplicaLog& log_;
  const std::unique_ptr<Leader>& leader_;
};

}  // namespace kronika::broker

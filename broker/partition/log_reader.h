// LogReader: answers the fetches of any replica and the offset queries of a leader.
//
// On the worker's loop. Completions may run inside the call.
// 1. It gives committed batches only, as slices of the log: from memory, segments or the bucket.
// 2. What it says of the log's end is confirmed by a quorum first (SAFETY C1).
// 3. Whatever fails in the bucket is KAFKA_STORAGE_ERROR, and leaves the replica as it is (S3).
// 4. Reads of recent records from segments go before producers (waiting/consumer_priority.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "broker/partition/leader.h"

namespace kronika::wal {
struct RemoteRange;
}

namespace kronika::broker {

class LogReader {
 public:
  // `leader` is null while the replica does not lead. The reader lives until `log` has ended.
  LogReader(ReplicaLog& log, const std::unique_ptr<Leader>& leader, WaitList& waiters)
      : log_(log), leader_(leader), waiters_(waiters) {}

  // As Partition's.
  void Read(ReadRequest request, ReadDone done);
  void FindOffset(OffsetQuery query, OffsetDone done);

 private:
  bool leads() const { return leader_ && leader_->Serves(); }
  void ReadSegments(const ReadRequest& request, const wal::ReadLimits& limits, ReadDone done);
  void ReadBucket(const ReadRequest& request, const wal::ReadLimits& limits, ReadDone done);
  void OnBucketRead(ReadRequest request, Result<wal::RemoteRange> read, ReadDone done);
  ReadResult EmptyRead(KafkaError error) const;
  ReadResult ResultOf(const ReadRequest& request, wal::BatchRange range) const;
  std::int64_t ReadableEnd(Isolation isolation) const;
  void RefuseOffset(bool beyond_end, ReadResult out, ReadDone done);
  std::int32_t EpochOf(std::int64_t offset) const;
  void FindConfirmedOffset(OffsetQuery query, OffsetAnswer answer, OffsetDone done);
  using FoundRecord = std::optional<wal::OffsetAndTimestamp>;
  void FindTimestamp(std::int64_t at_least, std::int64_t from, Callback<FoundRecord> done);
  void FindLargestTimestamp(Callback<FoundRecord> done);

  ReplicaLog& log_;
  const std::unique_ptr<Leader>& leader_;
  WaitList& waiters_;
  RecentRecords recent_;
  std::vector<std::int64_t> downloading_;  // the offsets for which waiters will be woken
  // Results of slow downloads by offset, each kept briefly for the fetch that it has woken.
  std::map<std::int64_t, std::shared_ptr<wal::RemoteRange>> slow_reads_;
};

}  // namespace kronika::broker

// LastBatchCheck compares the last copied batch of a partition with the source's. That shows a tail
// which the source has replaced without a new leader epoch (safety rule M2).
//
// On the shard's loop. No fetched batch passes before the check has ended. Only two batches that
// contradict each other fail it. If either is missing, the copy goes on.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/loop.h"
#include "broker/mirror/source.h"
#include "broker/model/partition_id.h"

namespace kronika::broker {

class Partitions;

class LastBatchCheck {
 public:
  enum class Verdict : std::uint8_t { kUseResponse, kIgnoreResponse, kDiverged };

  LastBatchCheck(Loop& loop, Partitions& partitions, PartitionId id)
      : loop_(loop), partitions_(partitions), id_(id) {}

  // After each successful Locate. `next` is the query that would continue the copy.
  void Begin(const MirrorSource::Query& next, const MirrorSource::Located& located);
  // The query to send in place of `next`. None while the local batch is being read.
  std::optional<MirrorSource::Query> NextFetch(MirrorSource::Query next);
  // Removes the batches that must not be copied.
  Verdict OnFetched(MirrorSource::Fetched& fetched);
  // After each response. `had_room`: other partitions did not fill it.
  void OnResponse(bool had_room);

 private:
  struct Check;

  // Does nothing until the batch is committed.
  void ReadLastBatch();

  Loop& loop_;
  Partitions& partitions_;
  const PartitionId id_;
  std::shared_ptr<Check> check_;  // shared with the local read; null when no check is due
};

}  // namespace kronika::broker

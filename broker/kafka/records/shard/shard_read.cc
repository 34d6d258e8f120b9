// See shard_read.h.
#include "broker/kafka/records/shard/shard_read.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

BrokerId FindNearer(const Partition& led, const PartitionStatus& status, std::int64_t offset,
                    const std::vector<BrokerId>& nearer) {
  if (offset < status.log_start_offset || offset > status.high_watermark) return kNoBroker;
  for (const BrokerId replica : led.LevelReplicas()) {
    if (std::ranges::contains(nearer, replica)) return replica;
  }
  return kNoBroker;
}

// Null if the client is refused or sent elsewhere, which `out` then says.
Partition* FindReadable(ShardServices& shard, const PartitionRead& read, const ReadRules& rules,
                        ReadOutcome& out) {
  Partition* partition = shard.partitions.Find(read.partition.topic, read.partition.number);
  const PartitionStatus status = partition != nullptr ? partition->Status() : PartitionStatus();
  const bool may_read = status.leads || (status.readable && rules.from_any_replica);
  out.read.error = may_read ? CheckLeaderEpoch(read.leader_epoch, status.leader_epoch)
                            : KafkaError::kNotLeaderOrFollower;
  if (partition == nullptr || out.read.error != KafkaError::kNone) return nullptr;
  if (status.leads && !rules.nearer.empty())
    out.nearer = FindNearer(*partition, status, read.offset, rules.nearer);
  if (out.nearer != kNoBroker) {
    out.read = {.high_watermark = status.high_watermark,
                .last_stable_offset = status.last_stable_offset,
                .log_start_offset = status.log_start_offset};
    return nullptr;
  }
  if (rules.watches) shard.watches.Watch(read.partition, partition->waiters());
  out.was_read = true;
  return partition;
}

ReadRequest RequestFor(const PartitionRead& read, const ReadRules& rules, std::size_t used) {
  return {.offset = read.offset,
          .bytes_max = std::min(read.bytes_max, rules.bytes_max - std::min(rules.bytes_max, used)),
          .first_batch_whole = rules.first_batch_whole && used == 0,
          .isolation = rules.isolation,
          .waits_for_bucket = false};
}

}  // namespace

bool LeavesRecords(const ReadResult& read, std::int64_t offset, Isolation isolation) {
  if (!read.records.empty()) return read.has_more;
  const bool committed = isolation == Isolation::kReadCommitted;
  return offset < (committed ? read.last_stable_offset : read.high_watermark);
}

std::vector<ReadOutcome> ReadAtOnce(ShardServices& shard, std::span<const PartitionRead> reads,
                                    const ReadRules& rules) {
  std::vector<ReadOutcome> outcomes(reads.size());
  std::size_t used = 0;
  bool has_set_aside = false;
  for (std::size_t i = 0; i < reads.size(); ++i) {
    ReadOutcome& out = outcomes[i];
    Partition* partition = FindReadable(shard, reads[i], rules, out);
    if (partition == nullptr) continue;
    ReadRequest request = RequestFor(reads[i], rules, used);
    request.may_wait = false;
    bool has_ended = false;
    partition->Read(request, [&out, &has_ended](ReadResult result) {
      out.read = std::move(result);
      has_ended = true;
    });
    KRONIKA_CHECK(has_ended, "a read that may not wait ends inside the call");
    if (out.read.would_wait) {
      used += std::max<std::size_t>(request.bytes_max, 1);
      has_set_aside = true;
    } else if (!out.read.records.empty()) {
      used += TotalSize(out.read.records);
    } else if (has_set_aside && out.read.error == KafkaError::kNone) {
      out.is_deferred = LeavesRecords(out.read, request.offset, rules.isolation);
    }
  }
  return outcomes;
}

void ReadWaiting(ShardServices& shard, const PartitionRead& read, const ReadRules& rules,
                 Callback<ReadOutcome> done) {
  ReadOutcome refusal;
  Partition* partition = FindReadable(shard, read, rules, refusal);
  if (partition == nullptr) return done(std::move(refusal));
  partition->Read(RequestFor(read, rules, 0), [done = std::move(done)](ReadResult result) mutable {
    done(ReadOutcome{.read = std::move(result), .was_read = true});
  });
}

}  // namespace kronika::broker

// See scrub_progress.h.
#include "broker/scrub/scrub_progress.h"

#include <algorithm>
#include <utility>

#include "base/plural.h"

namespace kronika::broker {
namespace {

ScrubRecord MergeScrubRecords(const std::vector<ScrubRecord>& records) {
  ScrubRecord out{.began_ms = records.front().began_ms, .whole_ms = records.front().whole_ms};
  for (const ScrubRecord& each : records) {
    out.began_ms = std::min(out.began_ms, each.began_ms);
    out.whole_ms = std::min(out.whole_ms, each.whole_ms);
    if (each.next) out.next = std::min(*each.next, out.next.value_or(*each.next));
    for (const GroupId group : each.damaged) {
      if (out.damaged.size() < ScrubRecord::kGroupsMax) out.damaged.push_back(group);
    }
    for (const auto& difference : each.differences) {
      if (out.differences.size() < ScrubRecord::kGroupsMax) out.differences.insert(difference);
    }
  }
  return out;
}

}  // namespace

ScrubProgress::ScrubProgress(Environment environment)
    : environment_(std::move(environment)), ended_(environment_.shards.size()) {
  ScrubRecord whole;
  const auto stored = environment_.kv.Get(kScrubKey).value_or(std::nullopt);
  if (stored) whole = DecodeScrubRecord(AsBytes(*stored)).value_or(ScrubRecord{});
  if (whole.whole_ms == 0) whole.whole_ms = environment_.loop.WallNowMs();
  const ShardMap& shards = environment_.shards;
  records_.assign(shards.size(),
                  {.began_ms = whole.began_ms, .whole_ms = whole.whole_ms, .next = whole.next});
  for (const GroupId group : whole.damaged) records_[shards.Of(group)].damaged.push_back(group);
  for (const auto& [group, difference] : whole.differences)
    records_[shards.Of(group)].differences[group] = difference;
}

ScrubProgressLink ScrubProgress::LinkTo(ShardId shard, Mailbox& to_main) {
  auto store = [this, shard](const ScrubRecord& record) {
    records_[shard] = record;
    Store();
  };
  auto on_pass_end = [this, shard](const ScrubPassTotals& totals) { OnPassEnd(shard, totals); };
  return {records_[shard], CallAcross(to_main, store), CallAcross(to_main, on_pass_end)};
}

void ScrubProgress::Store() {
  if (!environment_.may_store()) return;
  KvBatch batch;
  batch.Put(std::string(kScrubKey), Encode(MergeScrubRecords(records_)));
  environment_.kv.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

void ScrubProgress::OnPassEnd(ShardId shard, const ScrubPassTotals& totals) {
  ended_[shard] = totals;
  ScrubPassTotals sum;
  for (const auto& each : ended_) {
    if (!each) return;
    sum.replicas += each->replicas;
    sum.bytes += each->bytes;
  }
  std::ranges::fill(ended_, std::nullopt);
  environment_.log.Info(
      "the background integrity check (scrubber) finished a pass; read {} and {} bytes of it since "
      "this broker started",
      Plural(sum.replicas, "replica"), sum.bytes);
}

}  // namespace kronika::broker

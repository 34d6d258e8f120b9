// See shard_metrics.h.
#include "broker/admin/metrics/shard_metrics.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/coordinator/share/shard/shard_shares.h"
#include "broker/scrub/shard/scrub_parts.h"

namespace kronika::broker {
namespace {

template <class Counters, class... Members>
void SumMembers(Counters& sum, const Counters& other, Members... members) {
  ((sum.*members += other.*members), ...);
}

void AddTo(wal::JournalStatus& sum, const wal::JournalStatus& other) {
  using J = wal::JournalStatus;
  SumMembers(sum, other, &J::commits, &J::write_seconds, &J::write_seconds_squared,
             &J::bytes_written, &J::bytes_referenced, &J::run_timeouts, &J::files, &J::files_free,
             &J::files_recycled, &J::bytes_total, &J::bytes_free, &J::bytes_unreleased,
             &J::bytes_counted, &J::bytes_moving, &J::bytes_admissible, &J::bytes_used,
             &J::refusals, &J::throttled, &J::writes_waiting);
  sum.small_runs = sum.small_runs || other.small_runs;
}

void AddTo(TransferCounters& sum, const TransferCounters& other) {
  for (std::size_t reason = 0; reason < kTransferReasons; ++reason)
    sum.completed[reason] += other.completed[reason];
  sum.failed += other.failed;
}

void AddTo(CheckpointerCounters& sum, const CheckpointerCounters& other) {
  using C = CheckpointerCounters;
  SumMembers(sum, other, &C::completed, &C::given_up, &C::groups, &C::rewrites);
}

void AddTo(raft::PeerSnapshot& sum, const raft::PeerSnapshot& other) {
  sum.counters.Add(other.counters);
}

// The shards send side by side, so the peer has caught up when the slowest is done.
void AddTo(raft::CatchUp& sum, const raft::CatchUp& other) {
  using C = raft::CatchUp;
  SumMembers(sum, other, &C::partitions, &C::bytes_left, &C::bytes_per_second);
  const bool is_known = sum.seconds_left >= 0 && other.seconds_left >= 0;
  sum.seconds_left = is_known ? std::max(sum.seconds_left, other.seconds_left) : -1;
}

template <class Item>
void AddByBroker(std::vector<Item>& sums, const std::vector<Item>& others, BrokerId Item::* key) {
  for (const Item& other : others) {
    const auto place = std::ranges::lower_bound(sums, other.*key, {}, key);
    if (place != sums.end() && (*place).*key == other.*key) {
      AddTo(*place, other);
    } else {
      sums.insert(place, other);
    }
  }
}

void AddTo(raft::InstallCounters& sum, const raft::InstallCounters& other) {
  using C = raft::InstallCounters;
  SumMembers(sum, other, &C::started, &C::sent, &C::sent_partial, &C::sent_bytes, &C::failed,
             &C::received);
}

void AddTo(CompactionCounters& sum, const CompactionCounters& other) {
  using C = CompactionCounters;
  SumMembers(sum, other, &C::passes, &C::failed, &C::bytes_read, &C::bytes_kept,
             &C::records_removed);
  sum.running = sum.running || other.running;
}

void AddTo(ShareCounts& sum, const ShareCounts& other) {
  using C = ShareCounts;
  SumMembers(sum, other, &C::delivered, &C::accepted, &C::released, &C::rejected, &C::lock_expired,
             &C::exhausted, &C::delayed, &C::expired, &C::filtered, &C::deleted_unfinished,
             &C::dead_letters, &C::dead_letters_without_record, &C::locked, &C::waiting,
             &C::dead_letters_due, &C::stopped_cursors, &C::dead_letter_failures);
}

void AddTo(SchemaCounters& sum, const SchemaCounters& other) {
  using OfTopic = SchemaCounters::OfTopic;
  SumMembers(sum, other, &SchemaCounters::work, &SchemaCounters::waiting_bytes);
  for (const auto& [name, records] : other.topics) {
    OfTopic& topic = sum.topics[name];
    SumMembers(topic, records, &OfTopic::valid, &OfTopic::unchecked);
    std::ranges::transform(topic.invalid, records.invalid, topic.invalid.begin(), std::plus());
  }
}

}  // namespace

ShardMetrics ReadShardMetrics(Shard& shard) {
  raft::GroupManager& groups = shard.groups();
  const Replicas& replicas = shard.replicas();
  ShardMetrics out;
  out.journal = shard.journal().status();
  out.checkpoints = shard.checkpointer().counters();
  out.peers = groups.peers().All();
  out.catch_ups = groups.snapshots().CatchUps();
  out.installs = groups.snapshots().installs();
  out.moved_bytes = groups.snapshots().moved_bytes();
  out.leaderships_gained = groups.turns().leaderships_gained();
  out.transfers = shard.leaders().transfers.counters();
  out.fenced_replicas = replicas.fenced().size();
  out.offline_replicas = replicas.fences().offline().size();
  out.duplicates = replicas.counters().duplicates;
  out.tail_cache_bytes = replicas.tail_cache_bytes();
  out.compaction = replicas.compactor().counters();
  out.retention = replicas.retention();
  out.schemas = *replicas.counters().schemas;
  out.shares = shard.shares().for_partitions().counts;
  out.share_read_bytes = shard.shares().for_partitions().windows.own().bytes;
  if (const ScrubParts* scrub = shard.scrub()) out.scrub = scrub->Counters();
  return out;
}

void ShardMetrics::Add(const ShardMetrics& other) {
  AddTo(journal, other.journal);
  AddTo(checkpoints, other.checkpoints);
  AddByBroker(peers, other.peers, &raft::PeerSnapshot::id);
  AddByBroker(catch_ups, other.catch_ups, &raft::CatchUp::broker);
  AddTo(installs, other.installs);
  moved_bytes += other.moved_bytes;
  SumMembers(leaderships_gained, other.leaderships_gained, &raft::LeadershipCounters::by_election,
             &raft::LeadershipCounters::by_transfer);
  AddTo(transfers, other.transfers);
  fenced_replicas += other.fenced_replicas;
  offline_replicas += other.offline_replicas;
  duplicates += other.duplicates;
  tail_cache_bytes += other.tail_cache_bytes;
  AddTo(compaction, other.compaction);
  SumMembers(retention, other.retention, &RetentionCounters::segments, &RetentionCounters::bytes);
  AddTo(schemas, other.schemas);
  AddTo(shares, other.shares);
  share_read_bytes += other.share_read_bytes;
  scrub.Add(other.scrub);
}

void ShardMetricsReader::Read(std::move_only_function<void(const ShardMetrics&)> done) {
  shards_.AskAll<ShardMetrics>(
      [](Shard& shard, Callback<ShardMetrics> answer) {
        shard.SendStatus();
        answer(ReadShardMetrics(shard));
      },
      lifetime_.Guard(
          [this, done = std::move(done)](std::vector<Result<ShardMetrics>> answers) mutable {
            last_.resize(answers.size());
            for (ShardId shard = 0; shard < answers.size(); ++shard) {
              if (answers[shard]) last_[shard] = *std::move(answers[shard]);
            }
            if (last_.size() == 1) return done(last_[kMainShard]);
            ShardMetrics sum = last_[kMainShard];
            for (const ShardMetrics& other : last_ | std::views::drop(1)) sum.Add(other);
            done(sum);
          }));
}

}  // namespace kronika::broker

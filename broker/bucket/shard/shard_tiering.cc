// See shard_tiering.h.
#include "broker/bucket/shard/shard_tiering.h"

#include <algorithm>
#include <utility>

#include "base/steps.h"
#include "broker/partition/replica_tiers.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

void SendOffer(const Remote<raft::Calls>& main, BrokerId leader, const std::string& offer,
               Done<void> done) {
  main.Ask<void>(
      [leader, payload = Slice::CopyOf(offer)](raft::Calls& calls, Callback<void> answer) {
        rpc::OfferCatalog::Send(calls, leader, payload, std::chrono::seconds(5),
                                [answer = std::move(answer)](const Result<Nothing>& taken) mutable {
                                  answer(taken ? Status() : std::unexpected(taken.error()));
                                });
      },
      std::move(done));
}

}  // namespace

void TierTotals::Add(const Replica& replica) {
  const std::optional<TierStatus> tiers = replica.Tiers();
  if (!tiers) return;
  const PartitionStatus status = replica.Status();
  if (!status.leads) return;
  Merge({.remote_bytes = tiers->remote_bytes,
         .pending_bytes = tiers->pending_bytes,
         .upload_lag_ms = tiers->upload_lag_ms,
         .bucket_only_offsets =
             std::max<std::int64_t>(tiers->local_start_offset - status.log_start_offset, 0),
         .has_tiered = true});
}

void TierTotals::Merge(const TierTotals& other) {
  remote_bytes += other.remote_bytes;
  pending_bytes += other.pending_bytes;
  upload_lag_ms = std::max(upload_lag_ms, other.upload_lag_ms);
  bucket_only_offsets += other.bucket_only_offsets;
  has_tiered = has_tiered || other.has_tiered;
}

ShardTiering::ShardTiering(const Environment& with)
    : replicas_(with.replicas),
      owner_(with.loop, with.lease, with.image, with.options.grace),
      scope_(with.loop) {
  if (with.store == nullptr) return;
  tiering_.emplace(Tiering::Environment{
      with.loop, with.log, with.rng, *with.store, owner_, with.gate, with.options.cache_bytes,
      with.image, std::bind_front(SendOffer, with.calls), with.options.upload_bytes, with.limits});
}

void ShardTiering::SumUp(std::move_only_function<void(const TierTotals&)> done) {
  auto step = [this, totals = TierTotals(), walk = LogWalk(), done = std::move(done)]() mutable {
    const auto add = [&](GroupId, const Replica& replica) { totals.Add(replica); };
    if (!walk.Step(replicas_, add)) return false;
    done(totals);
    return true;
  };
  RunInSteps(scope_, "a report of tiered storage", std::move(step));
}

Status ShardTiering::TakeOffer(CatalogOffer offer) {
  Replica* replica = FindWalked(replicas_, offer.group);
  if (replica == nullptr || replica->tiers() == nullptr)
    return Fail(ErrorCode::kNotLeader,
                "the broker has no replica of this partition with tiered storage");
  return replica->tiers()->TakeOffer(std::move(offer));
}

}  // namespace kronika::broker

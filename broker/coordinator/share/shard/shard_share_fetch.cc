// See shard_share_fetch.h.
#include "broker/coordinator/share/shard/shard_share_fetch.h"

#include <algorithm>
#include <utility>

#include "broker/coordinator/share/shard/shard_shares.h"

namespace kronika::broker {
namespace {

constexpr Duration kFindShareAgainAfter = std::chrono::milliseconds(100);

// An answer without an error would say that the group gets whatever is written to the partition
// from now on (safety rule Q10).
constexpr ShareError kShareUnopened{KafkaError::kOffsetNotAvailable,
                                    "the share group's start offset is not committed yet; retry"};

// Java's consumer throws at most other codes.
ShareError ErrorOfOpening(KafkaError error, const char* why_unavailable) {
  if (error == KafkaError::kNone || error == KafkaError::kNotLeaderOrFollower) return {};
  if (error == KafkaError::kPolicyViolation) {
    return {KafkaError::kUnknownServerError,
            "this partition has reached its limit of 1,000 share groups: delete unused groups"};
  }
  return {KafkaError::kOffsetNotAvailable, error == KafkaError::kOffsetNotAvailable
                                               ? why_unavailable
                                               : "the group coordinator has not confirmed that the "
                                                 "share group subscribes to this partition; retry"};
}

}  // namespace

ShardShareFetch::ShardShareFetch(ShardShares& shard, Request request)
    : shard_(shard), request_(std::move(request)) {
  for (const PartitionId& id : request_.partitions) targets_.emplace_back(*this, id);
}

void ShardShareFetch::ConfirmAhead(const std::set<PartitionId>& acknowledged) {
  const std::int64_t records_max = request_.asked.records_max;
  std::int64_t expected = 0;
  for (Target& target : targets_) {
    ShareLeader* leader = shard_.FindLeader(target.id);
    if (leader == nullptr) continue;
    target.arrived = leader->Now();
    SharePartition* share = expected < records_max ? leader->Find(request_.group) : nullptr;
    const std::int64_t backlog = share != nullptr ? share->Backlog() : 0;
    if (backlog > 0 && !acknowledged.contains(target.id)) Confirm(target, *leader);
    expected += backlog;
  }
}

ShardShareFetch::Outcome ShardShareFetch::Visit(const ShareRound& round,
                                                const std::vector<KafkaError>& refusals) {
  has_woken_ = false;
  const Instant now = shard_.loop().Now();
  Outcome out{round};
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    Target& target = targets_[i];
    ShareFinding found = VisitTarget(target, refusals[i], out.round);
    target.locked = found.records.ranges;
    if (found.error || !target.locked.empty()) out.findings.push_back(std::move(found));
    if (target.find_again_at > now)
      out.round.retry_at = std::min(out.round.retry_at, target.find_again_at);
  }
  return out;
}

ShareFinding ShardShareFetch::VisitTarget(Target& target, KafkaError refusal, ShareRound& round) {
  const bool is_allowed = refusal == KafkaError::kNone;
  ShareLeader* leader = is_allowed ? shard_.FindLeader(target.id) : nullptr;
  round.has_usable = round.has_usable || is_allowed;
  if (leader == nullptr) {
    target.Leave();  // only the first that waits is woken
    target.error = {is_allowed ? KafkaError::kNotLeaderOrFollower : refusal};
    if (is_allowed) target.find_again_at = shard_.loop().Now() + kFindShareAgainAfter;
    return {target.id, target.error};
  }
  SharePartition* share =
      round.fetches ? FindOrOpen(target, *leader) : leader->Find(request_.group);
  round.is_opening = round.is_opening || target.opening;
  if (share == nullptr) return {target.id, target.error ? target.error : kShareUnopened};
  AcquiredRecords records;
  if (round.fetches) records = Acquire(target, *leader, *share, round);
  return {target.id, target.error, std::move(records)};
}

SharePartition* ShardShareFetch::FindOrOpen(Target& target, ShareLeader& leader) {
  if (SharePartition* share = leader.Find(request_.group)) {
    target.error = {};
    return share;
  }
  if (target.opening || shard_.loop().Now() < target.find_again_at) return nullptr;
  target.opening = true;
  const auto ask = [&](ShareOpeningDone done) {
    shard_.AskCoordinator(request_.group, target.id, std::move(done));
  };
  const char* why = leader.WhyUnavailable();
  leader.Open(request_.group, ask, lifetime_.Guard([this, &target, why](KafkaError error) {
    target.opening = false;
    target.error = ErrorOfOpening(error, why);
    if (error != KafkaError::kNone)
      target.find_again_at = shard_.loop().Now() + kFindShareAgainAfter;
    Wake();
  }));
  return nullptr;
}

AcquiredRecords ShardShareFetch::Acquire(Target& target, ShareLeader& leader, SharePartition& share,
                                         ShareRound& round) {
  if (request_.asked.bytes_max == 0) return {};  // as in Kafka, not even a first batch
  if (round.lacks_memory) {
    target.Leave();
    return {};
  }
  share.Join(target);
  const bool is_confirmed = IsConfirmed(target, leader);
  const std::int64_t backlog = round.budget.full() ? 0 : share.Backlog();
  if (backlog == 0) return {};
  const bool has_none = round.budget.records == 0;
  const bool in_turn = has_none && round.is_in_turn;
  if (!is_confirmed && has_none && (!in_turn || round.expected < request_.asked.records_max))
    Confirm(target, leader);
  if (!is_confirmed || (in_turn && round.expected > 0)) {
    round.expected += backlog;
    return {};
  }
  SharePartition::Acquisition got = share.Acquire(request_.holder, round.budget);
  if (got.more_soon) round.expected += backlog;
  if (!got.records.ranges.empty()) shard_.NoteLocks(request_.holder, target.id);
  target.error = {got.error};
  round.must_answer = round.must_answer || got.error != KafkaError::kNone;
  return std::move(got.records);
}

void ShardShareFetch::TakeBack() {
  for (Target& target : targets_) {
    const auto locked = std::exchange(target.locked, {});
    SharePartition* share = locked.empty() ? nullptr : shard_.FindShare(request_.group, target.id);
    if (share != nullptr) share->TakeBack(request_.holder, locked);
  }
}

bool ShardShareFetch::IsConfirmed(Target& target, const ShareLeader& leader) {
  const ShareLeader::Mark now = leader.Now();
  if (!target.arrived || target.arrived->term != now.term) target.arrived = now;
  return target.confirmed || leader.CommittedSince(*target.arrived);
}

void ShardShareFetch::Confirm(Target& target, ShareLeader& leader) {
  if (std::exchange(target.confirming, true)) return;
  leader.Confirm(lifetime_.Guard([this, &target](bool leads) {
    target.confirmed = leads;
    target.confirming = false;
    if (leads) Wake();
  }));
}

void ShardShareFetch::Wake() {
  if (!std::exchange(has_woken_, true)) request_.wake();
}

}  // namespace kronika::broker

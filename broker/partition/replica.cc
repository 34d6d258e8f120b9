// See replica.h.
#include "broker/partition/replica.h"

#include <algorithm>

#include "broker/partition/log_upkeep.h"
#include "broker/partition/replica_shares.h"
#include "broker/partition/replica_tiers.h"

namespace kronika::broker {
namespace {

// What it was ever told of as committed is here, then. A replica that still learns would tell a
// reader who knows an earlier one on this broker that its offset is out of range.
bool HasVote(const raft::Group* group) {
  return !group || group->status().membership.IsVoter(group->self());
}

}  // namespace

Replica::Replica(ReplicaLog& log, const std::unique_ptr<KeptState>& kept)
    : log_(log), kept_(kept) {}

Replica::~Replica() = default;

void Replica::Close() {
  closed_ = true;
  tiers_.reset();
  shares_.reset();
  if (kept_) kept_->state().OnLeadership(std::nullopt);
  if (leader_) {
    leader_->FailUnanswered("the partition was removed from this broker");
    leader_->RefuseWaiting();
  }
  waiters_.NotifyChanged();
}

PartitionStatus Replica::Status() const {
  CheckOnLoop(log_.environment().loop);
  PartitionStatus out{.leads = leads(),
                      .readable = log_.local() && log_.state() != ReplicaState::kDamaged &&
                                  !log_.local()->failure() && HasVote(group()) &&
                                  !HasBacklog(group())};
  if (group()) out.leader_epoch = static_cast<std::int32_t>(group()->status().leader_epoch.value);
  out.log_start_offset = log_.start_offset();
  out.high_watermark = log_.high_watermark();
  out.last_stable_offset = log_.last_stable_offset();
  out.ended_mirror_period = log_.mirror().ended_period();
  out.begins_to_lead =
      group() && group()->status().role == raft::Role::kLeader && (!out.leads || StateIsBehind());
  return out;
}

std::vector<BrokerId> Replica::LevelReplicas() const {
  constexpr Duration kMoment = std::chrono::milliseconds(500);
  if (!leads()) return {};
  return LevelWithin(std::min(kMoment, log_.environment().replica_lag_max), log_.environment(),
                     *group());
}

void Replica::Append(AppendRequest request, AppendDone done) {
  CheckOnLoop(log_.environment().loop);
  if (!leader_) return done(NotLeading(group(), request.acks));
  leader_->Append(std::move(request), std::move(done));
}

void Replica::ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                                 AppendDone done) {
  CheckOnLoop(log_.environment().loop);
  if (!leader_) return done(NotLeading(group(), Acks::kAll));
  leader_->ConfirmTransaction(producer, INT32_MAX, ask, std::move(done));
}

void Replica::AppendMarker(const TransactionMarker& marker, AppendDone done) {
  CheckOnLoop(log_.environment().loop);
  if (!leader_) return done(NotLeading(group(), Acks::kAll));
  leader_->AppendMarker(marker, std::move(done));
}

void Replica::Read(ReadRequest request, ReadDone done) {
  CheckOnLoop(log_.environment().loop);
  reader_.Read(request, std::move(done));
}

void Replica::FindOffset(OffsetQuery query, OffsetDone done) {
  CheckOnLoop(log_.environment().loop);
  reader_.FindOffset(query, std::move(done));
}

void Replica::DeleteRecords(std::int64_t before, AppendDone done) {
  CheckOnLoop(log_.environment().loop);
  if (!leads()) return done({.error = KafkaError::kNotLeaderOrFollower});
  leader_->DeleteRecords(before, std::move(done));
}

void Replica::Restore(const RestoreRequest& request, AppendDone done) {
  CheckOnLoop(log_.environment().loop);
  if (!leader_) return done(NotLeading(group(), Acks::kAll));
  if (request.catalog.empty()) return leader_->Restore(request, std::move(done));
  if (!tiers_) tiers_ = std::make_unique<ReplicaTiers>(log_, leader_);
  tiers_->Adopt(request, std::move(done));
}

std::optional<wal::Expiry> Replica::PlanRetention(const DeletionPermit& permit) {
  if (!leads()) return std::nullopt;
  if (tiers_) return tiers_->PlanRetention(permit);
  return log_.catalog() ? std::nullopt : PlanLocalRetention(log_, permit);
}

ReplicaPlace Replica::Place() const {
  const ReplicaDirs* dirs = log_.environment().dirs;
  const bool may_move = dirs != nullptr && !WaitsForFolder(log_.state());
  return {log_.data_dir(), may_move ? dirs->FindMove(log_.directory()) : std::nullopt};
}

KafkaError Replica::MoveTo(DataDirId target) {
  CheckOnLoop(log_.environment().loop);
  ReplicaDirs* dirs = log_.environment().dirs;
  if (dirs == nullptr) return KafkaError::kNone;
  if (WaitsForFolder(log_.state())) return KafkaError::kReplicaNotAvailable;
  return dirs->Move(log_.directory(), log_.group_id(), target);
}

std::optional<TierStatus> Replica::Tiers() const {
  return tiers_ && log_.is_tiered() ? std::optional(tiers_->Describe()) : std::nullopt;
}

ShareLeader* Replica::shares() {
  CheckOnLoop(log_.environment().loop);
  if (!leads() || closed_ || log_.environment().shares == nullptr) return nullptr;
  if (!shares_) shares_ = std::make_unique<ReplicaShares>(log_, reader_, waiters_, leader_->term());
  return &shares_->leader();
}

bool Replica::PrepareTransfer() {
  return !shares_ || shares_->leader().PrepareTransfer();
}

void Replica::OnStatus(const raft::NodeStatus& status) {
  const bool serves = status.serving && log_.is_open();
  std::unique_ptr<Leader> former;
  if (leader_ && (status.role != raft::Role::kLeader || status.term != leader_->term())) {
    former = std::move(leader_);
    shares_.reset();
    former->FailUnanswered("this broker is no longer the partition leader");
  }
  if (serves && !leader_) leader_ = std::make_unique<Leader>(log_, status.term);
  if (leader_) {
    leader_->SetConfirmed(serves);
    leader_->RefreshInSync();
  }
  // Dead letters are written also while nobody fetches.
  if (serves && !shares_ && log_.shares().FirstDeadLetter()) shares();
  if (log_.local()) log_.local()->ExpectReads(serves);
  PublishLeadership();
  TellState();
  // Behind TellState: a coordinator answers for its own records.
  if (former) former->RefuseWaiting();
  if (leader_ && !serves) leader_->RefuseWaiting();
  waiters_.NotifyChanged();
}

void Replica::OnAdvance(const raft::NodeStatus& status) {
  if (status.serving && !leads_confirmed()) OnStatus(status);
  if (kept_) TellState();
  // Not left to the timer, which takes several rounds for the groups that a broker's return wakes.
  if (leader_ && leader_->FollowerHasCaughtUp(status) && leader_->RefreshInSync())
    PublishLeadership();
  log_.environment().journal_waiters->Wake();
  if (leader_) leader_->Advance(status);
  if (shares_) shares_->leader().OnApplied();
}

void Replica::OnControlApplied(bool concerns_waiters) {
  if (tiers_) tiers_->OnControlApplied();
  if (concerns_waiters) waiters_.NotifyChanged();
  if (concerns_waiters && leads_confirmed()) PublishLeadership();
}

void Replica::OnDamaged() {
  shares_.reset();
  if (leader_) leader_->FailUnanswered("this replica is corrupt");
  TellState();
  waiters_.NotifyChanged();
}

// A leader that was in doubt goes on in its term with what it appended before: whoever begins anew
// beside such a batch would not know of it.
bool Replica::StateIsBehind() const {
  return kept_ && !leader_->HasSettled();
}

void Replica::TellState() {
  if (!kept_) return;
  kept_->state().OnLeadership(leads() && !StateIsBehind() ? std::optional(leader_->term())
                                                          : std::nullopt);
}

ReplicaTiers* Replica::tiers() {
  if (!tiers_ && (log_.catalog() || log_.is_tiered()))
    tiers_ = std::make_unique<ReplicaTiers>(log_, leader_);
  return tiers_.get();
}

void Replica::RefreshLeadership() {
  const bool extent_changed = tiers_ && tiers_->RefreshToldExtent();
  if (leader_ && (leader_->RefreshInSync() || extent_changed)) PublishLeadership();
  // A lower min.insync.replicas does not wake the group.
  if (leader_ && group()) leader_->Advance(group()->status());
}

// Pushed by a leader once it serves; a replica that only knows of a newer term without a leader
// says that locally.
void Replica::PublishLeadership() {
  if (!group()) return;
  const raft::NodeStatus& status = group()->status();
  raft::LeaderState state{group()->id(),
                          status.term,
                          kNoBroker,
                          0,
                          leader_ ? leader_->in_sync() : InSyncNow(log_.environment(), *group()),
                          status.leader_epoch,
                          log_.local() ? log_.start_offset() : 0,
                          tiers_ ? tiers_->told_extent() : ""};
  if (leads_confirmed() || status.lost_quorum) {
    state.leader = status.self.broker;
    return log_.environment().leader_states.Publish(std::move(state), true);
  }
  log_.environment().leader_states.Yield(group()->id());
  if (status.role == raft::Role::kCandidate)
    log_.environment().leader_states.Publish(std::move(state), false);
}

}  // namespace kronika::broker

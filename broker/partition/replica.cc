// The replica as a state machine: what it applies, says of itself and makes durable. Opening its
// log is in replica_open.cc, reading in replica_read.cc, installs in replica_install.cc, deleting
// in replica_log_start.cc, transactions in replica_transactions.cc.
#include "broker/partition/replica.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/model/store_keys.h"
#include "broker/partition/log_failure.h"
#include "wal/log/scrub/repair.h"

namespace kronika::broker {
wal::LogOptions Replica::log_options() const {
  const std::int64_t segment_ms =
      settings_.compacts ? std::min(settings_.segment_ms, settings_.compaction_lag_max_ms)
                         : settings_.segment_ms;
  return {.segment_bytes = static_cast<std::uint32_t>(settings_.segment_bytes),
          .segment_ms = segment_ms,
          .index_interval_bytes = static_cast<std::uint32_t>(settings_.index_interval_bytes)};
}

Replica::Replica(PartitionEnvironment environment, wal::Manifest manifest,
                 metadata::TopicSettings settings)
    : environment_(environment),
      manifest_(std::move(manifest)),
      settings_(settings),
      staged_(std::make_shared<StagedInstalls>(environment_.kv, manifest_.group)) {}

Replica::~Replica() {
  Close();
}

std::weak_ptr<const void> Replica::LogInUse() const {
  if (log_) return log_->InUse();
  return replaced_ ? replaced_->InUse() : swap_in_use_;
}

void Replica::Close() {
  open_.End();
  if (kept_state_) kept_state_->OnLeadership(std::nullopt);
  if (leader_) {
    leader_->FailUnanswered("the partition was removed from this broker");
    leader_->RefuseWaiting();
  }
  waiters_.NotifyChanged();
}

void Replica::RepairOrFence(const Error& error) {
  if (error.code != ErrorCode::kCorruption || KRONIKA_PLANTED("damage-not-fenced")) return;
  if (environment_.repair && open_log() != nullptr && wal::FindDamage(*log_))
    return environment_.repair(manifest_.group);
  Fence(error);
}

void Replica::Fence(const Error& damage) {
  if (environment_.fence) std::exchange(environment_.fence, nullptr)(manifest_.group, damage);
}

wal::PartitionLog* Replica::open_log() const {
  return state_ == ReplicaState::kOpen && log_ && !log_->failure() ? log_.get() : nullptr;
}

void Replica::SetSettings(const metadata::TopicSettings& settings) {
  if (settings == settings_) return;
  settings_ = settings;
  if (log_) log_->SetOptions(log_options());
}

std::int64_t Replica::high_watermark() const {
  return log_ ? log_->end_offset() : manifest_.end_offset;
}

bool Replica::lost_quorum() const {
  return group_ && group_->status().lost_quorum;
}

// What it was ever told of as committed is here, then. A replica that still learns would tell a
// reader who knows an earlier one on this broker that its offset is out of range.
bool Replica::has_vote() const {
  return !group_ || group_->status().membership.IsVoter(group_->self()) ||
         KRONIKA_PLANTED("learners-are-read");
}

PartitionStatus Replica::Status() const {
  PartitionStatus out{
      .leads = leads(),
      .readable = log_ && state_ != ReplicaState::kDamaged && !log_->failure() && has_vote()};
  if (group_) out.leader_epoch = static_cast<std::int32_t>(group_->status().leader_epoch.value);
  out.log_start_offset = log_ ? log_->log_start_offset() : manifest_.log_start_offset;
  out.high_watermark = high_watermark();
  out.last_stable_offset = last_stable_offset();
  out.begins_to_lead =
      group_ && group_->status().role == raft::Role::kLeader && (!out.leads || StateIsBehind());
  return out;
}

std::uint64_t Replica::LogBytes() const {
  if (log_) return log_->bytes();
  std::uint64_t out = 0;
  for (const auto& segment : manifest_.segments) out += segment.bytes;
  return out;
}

void Replica::Apply(const raft::Entry& entry) {
  if (state_ == ReplicaState::kDamaged) return;
  if (state_ != ReplicaState::kOpen) return committed_not_open_.push_back(entry);
  // A leader epoch begins with the first entry of its term, whatever it holds (SAFETY C10).
  log_->BeginEpoch(static_cast<std::int32_t>(entry.term.value));
  if (entry.type == raft::EntryType::kData) ApplyBatch(entry);
  if (entry.type == raft::EntryType::kControl) ApplyControl(entry);
}

void Replica::ApplyBatch(const raft::Entry& entry) {
  const auto header = wal::ParseBatchHeader(entry.payload.bytes());
  if (!header) return FenceDamaged(entry, header.error());
  if (header->leader_epoch != static_cast<std::int32_t>(entry.term.value))
    return FenceDamaged(entry, {ErrorCode::kCorruption, "its batch has another leader epoch"});
  const kronika::Status appended = log_->Append(entry.payload, entry.index, entry.append_time_ms);
  if (!appended) return FenceDamaged(entry, appended.error());
  if (header->control()) return ApplyMarker(entry, *header);
  producers_.Apply(entry.index, *header, entry.append_time_ms);
  TellApplied(entry.payload, *header);
}

void Replica::TellApplied(const Slice& batch, const wal::BatchHeader& header) {
  if (kept_state_) kept_state_->Apply(batch, header);
  if (kept_state_ && !CheckState()) return;
  if (producers_.first_unstable_offset()) return waiters_.NotifyUnstableAppended(batch.size());
  waiters_.NotifyAppended(batch.size());
}

// The leader checked the batch and a majority committed it; these are other bytes. Going on would
// make another log of this replica, and ending the process would end it at every start.
void Replica::FenceDamaged(const raft::Entry& damaged, const Error& why) {
  FenceUnreadable(
      {ErrorCode::kCorruption, fmt::format("committed entry {} is not what its leader checked: {}",
                                           damaged.index.value, why.Describe())});
}

void Replica::FenceUnreadable(const Error& why) {
  state_ = ReplicaState::kDamaged;
  if (leader_) leader_->FailUnanswered("this replica is damaged");
  TellState();
  Error damage = why;
  damage.code = ErrorCode::kCorruption;  // also where it is of an unknown version
  RepairOrFence(damage);
}

void Replica::Append(AppendRequest request, AppendDone done) {
  if (!leader_) return done(NotLeading(lost_quorum(), request.acks));
  leader_->Append(std::move(request), std::move(done));
}

void Replica::OnStatus(const raft::NodeStatus& status) {
  const bool serves = status.serving && state_ == ReplicaState::kOpen;
  std::unique_ptr<Leader> former;
  if (leader_ && (status.role != raft::Role::kLeader || status.term != leader_->term())) {
    former = std::move(leader_);
    former->FailUnanswered("this broker no longer leads");
  }
  if (serves && !leader_) {
    leader_ = std::make_unique<Leader>(
        LedReplica{environment_, settings_, state_, log_, producers_, *group_}, status.term);
  }
  if (leader_) {
    leader_->SetConfirmed(serves);
    leader_->RefreshInSync();
  }
  if (log_) log_->ExpectReads(serves);
  PublishLeadership();
  TellState();
  // Behind TellState: a coordinator answers for its own records.
  if (former) former->RefuseWaiting();
  if (leader_ && !serves && !KRONIKA_PLANTED("held-over-a-doubt")) leader_->RefuseWaiting();
  waiters_.NotifyChanged();
}

void Replica::OnAdvance(const raft::NodeStatus& status) {
  if (state_ != ReplicaState::kOpen) return;
  log_->SetDurable(status.durable);
  if (status.serving && !leads_confirmed()) OnStatus(status);
  if (kept_state_) TellState();
  if (leader_) leader_->Advance(status);
}

void Replica::OnLogFailure(const Error& error) {
  const LogFailure failure = JudgeLogFailure(error);
  if (failure == LogFailure::kDamaged) RepairOrFence(error);
  if (failure == LogFailure::kFinal && environment_.segments_failed)
    std::exchange(environment_.segments_failed, nullptr)(error);
}

void Replica::OnTimer() {
  if (log_ && log_->failure()) OnLogFailure(*log_->failure());
  if (log_ && log_->pending_bytes() > 0) log_->WriteAged();
  if (group_) FreeWhatIsDeleted();
  if (log_) NoteReplaced();
  if (leader_ && leader_->RefreshInSync()) PublishLeadership();
}

// Pushed by a leader once it serves; a replica that only knows of a newer term without a leader
// says that locally.
void Replica::PublishLeadership() {
  if (!group_) return;
  const raft::NodeStatus& status = group_->status();
  raft::LeaderState state{group_->id(),
                          status.term,
                          kNoBroker,
                          0,
                          leader_ ? leader_->in_sync() : InSyncNow(environment_, *group_),
                          status.leader_epoch,
                          log_ ? log_->log_start_offset() : 0};
  if (leads_confirmed() || status.lost_quorum) {
    state.leader = status.self.broker;
    return environment_.leader_states.Publish(std::move(state), true);
  }
  environment_.leader_states.Yield(group_->id());
  if (status.role == raft::Role::kCandidate)
    environment_.leader_states.Publish(std::move(state), false);
}

void Replica::Checkpoint(raft::CheckpointPoint point, Done<KvBatch> done) {
  if (state_ != ReplicaState::kOpen) {
    return environment_.loop.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable, "the log is not open yet, or about to be fenced"));
    });
  }
  wal::CheckpointState state{point.applied, point.applied_term, point.append_time_ms,
                             std::move(point.replica), producers_.Encode()};
  log_->Checkpoint(std::move(state), [staged = staged_, group = manifest_.group,
                                      done = WithStateChanges(std::move(done))](
                                         Result<wal::Manifest> manifest) mutable {
    if (!manifest) return done(std::unexpected(manifest.error()));
    KvBatch batch;
    batch.Put(PartitionKey(group), wal::EncodeManifest(*manifest));
    staged->ForgetTo(manifest->applied, batch);
    done(std::move(batch));
  });
}

}  // namespace kronika::broker

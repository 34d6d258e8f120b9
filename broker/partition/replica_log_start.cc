// Where the log starts, and the other control entries: proposed by the leader, applied by every
// replica.
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/partition/control_entry.h"
#include "broker/partition/replica.h"

namespace kronika::broker {

void Replica::DeleteRecords(std::int64_t before, AppendDone done) {
  if (!leads()) return done({.error = KafkaError::kNotLeaderOrFollower});
  leader_->DeleteRecords(before, std::move(done));
}

void Replica::Restore(const RestoreRequest& request, AppendDone done) {
  if (!leader_) return done(NotLeading(lost_quorum(), Acks::kAll));
  leader_->Restore(request, std::move(done));
}

// A replica that is behind takes nothing on a nearly full disk, and would never hear of the entry
// that lets it free some. What its leader says is committed, so it may go before that.
void Replica::FreeWhatIsDeleted() {
  if (!environment_.disk || !environment_.disk->nearly_full() || !log_ || leads_confirmed()) return;
  const raft::LeaderState* told = environment_.leader_states.Find(group_->id());
  if (!told || told->leader == group_->self().broker) return;
  log_->SetLogStart(std::min(told->log_start, log_->end_offset()));
}

std::optional<wal::Expiry> Replica::PlanRetention() const {
  const wal::RetentionRules rules{settings_.retention_ms, settings_.retention_bytes};
  if (!leads() || !settings_.deletes || rules.keep_all()) return std::nullopt;
  const wal::Expiry expiry = log_->PlanExpiry(rules, environment_.loop.WallNowMs());
  if (expiry.before <= log_->log_start_offset()) return std::nullopt;
  return expiry;
}

void Replica::ApplyControl(const raft::Entry& entry) {
  const auto control = DecodeControl(entry.payload.bytes());
  if (!control) return FenceDamaged(entry, control.error());
  switch (control->kind) {
    case ControlKind::kLogStart:
      return ApplyLogStart(entry, control->offset);
    case ControlKind::kRestoreBegins:
      if (log_->end_offset() != 0)
        return FenceDamaged(entry, {ErrorCode::kCorruption, "it begins a log that has begun"});
      log_->SkipEmptyTo(control->offset);
      return ApplyLogStart(entry, control->offset);
    case ControlKind::kRestoreEnds:
      if (!KRONIKA_PLANTED("restored-producers-remembered")) producers_.ForgetIdle();
      return;
  }
}

void Replica::ApplyLogStart(const raft::Entry& entry, std::int64_t start) {
  if (start > log_->end_offset())
    return FenceDamaged(entry, {ErrorCode::kCorruption, "it moves the log's start beyond its end"});
  if (KRONIKA_PLANTED("log-start-ignored")) return;
  log_->SetLogStart(start);
  waiters_.NotifyChanged();
  if (leads_confirmed()) PublishLeadership();
}

}  // namespace kronika::broker

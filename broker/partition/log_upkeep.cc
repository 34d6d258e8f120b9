// See log_upkeep.h.
#include "broker/partition/log_upkeep.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kronika::broker {

std::optional<wal::Expiry> PlanLocalRetention(const ReplicaLog& log, const DeletionPermit& permit) {
  const metadata::TopicSettings& settings = log.settings();
  const wal::RetentionRules rules{permit.AgeLimit(settings.retention_ms), settings.retention_bytes};
  if (!settings.deletes || rules.keep_all()) return std::nullopt;
  const std::int64_t now_ms = permit.now_ms().value_or(0);
  wal::Expiry expiry = log.local()->PlanExpiry(rules, now_ms);
  // Age takes no record of which a dead letter is due (safety rule Q11).
  if (expiry.by_age > 0 && log.shares().FirstDeadLetter().value_or(INT64_MAX) < expiry.before)
    expiry = log.local()->PlanExpiry({-1, settings.retention_bytes}, now_ms);
  if (expiry.before <= log.local_start_offset()) return std::nullopt;
  return expiry;
}

std::optional<wal::CleaningPlan> PlanCompaction(const ReplicaLog& log, std::int64_t below) {
  const metadata::TopicSettings& settings = log.settings();
  if (!settings.compacts || !log.open_log() || log.local()->compacting()) return std::nullopt;
  if (log.catalog().blocks_compaction()) return std::nullopt;
  return log.local()->PlanCompaction(
      {settings.dirty_ratio_min, settings.compaction_lag_min_ms, settings.compaction_lag_max_ms,
       std::min(log.last_stable_offset(), below)},
      log.environment().loop.WallNowMs());
}

void CompactLog(ReplicaLog& log, const DeletionPermit& permit, const CompactionBudget& budget,
                wal::CleaningPlan plan, Done<wal::CompactionOutcome> done) {
  KRONIKA_CHECK(log.local() != nullptr && permit.now_ms(), "planned and permitted in this turn");
  wal::CompactionTask task;
  task.plan = plan;
  task.now_ms = *permit.now_ms();
  task.delete_retention_ms = log.settings().delete_retention_ms;
  task.last_batches = log.producers().LastBatches();
  task.seed = budget.seed;
  task.map_bytes_max = budget.map_bytes_max;
  task.bytes_per_second = budget.bytes_per_second;
  task.make_durable = [&log, owner = log.watch()](Done<void> next) {
    if (owner.ended()) return next(PartitionClosed());
    MakeManifestDurable(log, std::move(next));
  };
  log.local()->Compact(std::move(task), [&log, owner = log.watch(), done = std::move(done)](
                                            Result<wal::CompactionOutcome> outcome) mutable {
    if (!outcome && !owner.ended()) log.RepairOrFence(outcome.error());
    done(std::move(outcome));
  });
}

// What it does not name any more may be removed. Checkpoints of the journal know nothing of it
// (SAFETY A5).
void MakeManifestDurable(ReplicaLog& log, Callback<void> done, int tries) {
  // While another checkpoint of this group is under way, or entries are not durable here yet.
  static constexpr Duration kTryAgain = std::chrono::milliseconds(20);
  if (!log.group() || !log.local())
    return done(Fail(ErrorCode::kUnavailable, "the partition log is being replaced by a snapshot"));
  log.group()->applied().CheckpointBetween(
      [&log, owner = log.watch(), tries, notify_log = log.local()->OnManifestStored(),
       done = std::move(done)](Result<raft::Checkpointed> made) mutable {
        if (owner.ended()) return done(PartitionClosed());
        const bool soon = !made && (made.error().code == ErrorCode::kBusy ||
                                    made.error().code == ErrorCode::kUnavailable);
        if (soon && tries > 0 && log.local()) {
          auto retry = [&log, owner, tries, done = std::move(done)]() mutable {
            if (owner.ended()) return done(PartitionClosed());
            MakeManifestDurable(log, std::move(done), tries - 1);
          };
          log.environment().loop.RunAfter(kTryAgain, std::move(retry));
          return;
        }
        if (!made) return done(std::unexpected(std::move(made).error()));
        auto on_stored = [&log, owner, notify_log = std::move(notify_log),
                          done = std::move(done)](Status stored) mutable {
          // What the batch took of the state is in no other one.
          if (!stored && !owner.ended()) log.OnLogFailure(stored.error());
          if (stored && notify_log) notify_log();
          done(std::move(stored));
        };
        log.environment().kv.Apply(std::move(made->batch), Durability::kSynced,
                                   std::move(on_stored));
      });
}

void SegmentSweeper::OnTimer(bool leads) {
  if (log_.local() == nullptr) return;
  if (log_.local()->failure()) log_.OnLogFailure(*log_.local()->failure());
  if (log_.local()->pending_bytes() > 0) log_.local()->WriteAged();
  if (log_.group() && !leads) FreeWhatIsDeleted();
  NoteReplaced();
  RemoveOverdueSegments();
}

// A replica that is behind takes no entries or snapshots without room, and would never hear of the
// entry that lets it free some. What its leader says is committed, so it may go before that.
void SegmentSweeper::FreeWhatIsDeleted() {
  const DiskState* disk = log_.disk();
  if (disk == nullptr) return;
  if (!disk->nearly_full() && !disk->IsExhausted() && disk->snapshot_room().WaitingBytes() == 0)
    return;
  const raft::LeaderState* state = log_.environment().leader_states.Find(log_.group()->id());
  if (!state || state->leader == log_.group()->self().broker) return;
  log_.SetStart(std::min(state->log_start, log_.high_watermark()));
}

// What a pass left: files that a reader held, and segments put in place whose manifest it could not
// make durable.
void SegmentSweeper::NoteReplaced() {
  log_.local()->SettleCompacted();
  if (!log_.local()->awaits_durable() || std::exchange(noting_replaced_, true)) return;
  auto release = [this, owner = log_.watch(),
                  let_go = log_.local()->ReplacedSoFar()](const Status& durable) mutable {
    if (owner.ended()) return;
    noting_replaced_ = false;
    if (durable) let_go();
  };
  MakeManifestDurable(log_, std::move(release), 0);
}

// The manifest that would let deleted segments go may itself wait for their room.
void SegmentSweeper::RemoveOverdueSegments() {
  constexpr Duration kManifestPatience = std::chrono::seconds(2);
  const DiskState* disk = log_.disk();
  if (!disk || !disk->IsExhausted() || !log_.open_log() || (log_.group() && log_.group()->silent()))
    return;
  const Instant now = log_.environment().loop.Now();
  if (now < overdue_at_) return;
  overdue_at_ = now + kManifestPatience;
  const std::int64_t below = std::exchange(overdue_below_, log_.local_start_offset());
  if (const std::uint64_t bytes = log_.local()->RemoveDeletedEarly(below); bytes > 0) {
    log_.environment().log.Warn(
        "{}: the disk is too full to record a deletion; removing {} bytes below offset {} first",
        log_.directory(), bytes, below);
  }
}

}  // namespace kronika::broker

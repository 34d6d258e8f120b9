// See replica_machine.h.
#include "broker/partition/machine/replica_machine.h"

#include <fmt/format.h>

#include "base/check.h"
#include "broker/model/store_keys.h"
#include "broker/partition/machine/apply_control.h"
#include "broker/partition/replica_shares.h"
#include "broker/partition/replica_tiers.h"
#include "wal/marker.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kReadBytes = 1 << 20;

// The leader checked the batch and a majority committed it; these are other bytes. Going on would
// make another log of this replica, and ending the process would end it at every start.
Error DamageOf(const raft::Entry& damaged, const Error& why) {
  return {ErrorCode::kCorruption, fmt::format("committed Raft entry {} is corrupt: {}",
                                              damaged.index.value, why.Describe())};
}

}  // namespace

ReplicaMachine::ReplicaMachine(PartitionEnvironmentPtr environment, wal::Manifest manifest,
                               metadata::TopicSettings settings)
    : log_(std::move(environment), std::move(manifest), settings) {}

ReplicaMachine::~ReplicaMachine() {
  Close();
  log_.End();
}

void ReplicaMachine::Close() {
  open_.End();
  replica_.Close();
}

void ReplicaMachine::KeepState(KeptState kept) {
  KRONIKA_CHECK(!log_.local() && !kept_);
  kept_ = std::make_unique<KeptState>(std::move(kept));
}

void ReplicaMachine::OpenLog() {
  if (log_.state() != ReplicaState::kWaitsToSwap) {
    if (!CheckReadable(log_.Load())) return;
    ahead_.OnLoaded();
    if (!kept_ || !kept_->was_stale()) return BeginToApply();
    kept_->state().Clear();
    log_.set_state(ReplicaState::kReadingState);
    return ReadStateAgain(log_.local()->log_start_offset(), [](const Status&) {});
  }
  log_.set_state(ReplicaState::kSwapping);
  snapshots_.SwapFolders([this, open = open_.watch()](const Status& adopted) {
    if (open.ended()) return;
    if (adopted) return OpenInstalled(std::nullopt, [](const Status&) {});
    log_.set_state(ReplicaState::kWaitsToSwap);
    log_.environment().log.Error(
        "{}: cannot move the segments of a received snapshot into the partition directory: {}; the "
        "replica is offline meanwhile; check the disk",
        log_.directory(), adopted.error().Describe());
    log_.OnLogFailure(adopted.error());
  });
}

void ReplicaMachine::AdoptInstall(raft::LogStart start, std::string record, Done<void> done) {
  auto open = [this, done = std::move(done)](Result<std::optional<std::int64_t>> own_end) mutable {
    if (!own_end) return done(std::unexpected(std::move(own_end).error()));
    replica_.waiters().NotifyChanged();
    OpenInstalled(*own_end, std::move(done));
  };
  snapshots_.Adopt(start.index, record, std::move(open));
  replica_.waiters().NotifyChanged();
}

void ReplicaMachine::OpenInstalled(std::optional<std::int64_t> own_end, Callback<void> done) {
  if (!CheckReadable(log_.Load())) return done({});  // an error would stop the whole broker
  if (!kept_) {
    BeginToApply();
    return done({});
  }
  const bool continues = own_end && *own_end >= log_.local()->log_start_offset();
  if (!continues) kept_->state().Clear();
  log_.set_state(ReplicaState::kReadingState);
  ReadStateAgain(continues ? *own_end : log_.local()->log_start_offset(), std::move(done));
}

// Up to the log's end, which does not move meanwhile: entries wait.
void ReplicaMachine::ReadStateAgain(std::int64_t offset, Callback<void> done) {
  if (offset >= log_.local()->end_offset()) {
    BeginToApply();
    return done({});
  }
  auto apply = [this, open = open_.watch(), offset,
                done = std::move(done)](Result<wal::BatchRange> range) mutable {
    if (open.ended()) return done(PartitionClosed());
    if (range && range->next_offset <= offset) {
      range = Fail(ErrorCode::kCorruption, "the log received in a snapshot is truncated");
    }
    if (!range) {
      log_.OnLogFailure(range.error());
      return done(std::unexpected(std::move(range).error()));
    }
    for (const Slice& batches : range->batches) kept_->ApplyAll(batches);
    ReadStateAgain(range->next_offset, std::move(done));
  };
  log_.local()->Read(offset, {.bytes_max = kReadBytes}, std::move(apply));
}

bool ReplicaMachine::CheckReadable(const Status& read) {
  if (!read) FenceUnreadable(read.error());
  return read.has_value();
}

void ReplicaMachine::BeginToApply() {
  if (kept_ && !CheckReadable(kept_->state().Soundness())) return;
  log_.set_state(HasBacklog(log_.group()) ? ReplicaState::kReplaying : ReplicaState::kOpen);
  durable_ = {};
  for (const auto& entry : std::exchange(committed_not_open_, {})) Apply(entry);
  if (log_.group() == nullptr) return;
  log_.group()->StandAside(raft::AsideFor::kClosedLog, false);
  OnAdvance(log_.group()->status());
}

void ReplicaMachine::Apply(const raft::Entry& entry) {
  if (log_.state() == ReplicaState::kDamaged) return;
  if (log_.state() < ReplicaState::kReplaying) return committed_not_open_.push_back(entry);
  // A leader epoch begins with the first entry of its term, whatever it holds (SAFETY C10).
  log_.local()->BeginEpoch(static_cast<std::int32_t>(entry.term.value));
  if (entry.type == raft::EntryType::kData) ApplyBatch(entry);
  if (entry.type == raft::EntryType::kControl || entry.type == raft::EntryType::kBackup) {
    const auto changed = ApplyControlEntry(log_, entry, replica_.leader() != nullptr);
    if (!changed) return FenceUnreadable(DamageOf(entry, changed.error()));
    replica_.OnControlApplied(*changed);
  }
  if (entry.type == raft::EntryType::kShare) {
    if (const auto applied = ApplyShareEntry(log_, entry); !applied)
      return FenceUnreadable(DamageOf(entry, applied.error()));
  }
  while (!after_entry_.empty() && after_entry_.begin()->first <= entry.index)
    after_entry_.extract(after_entry_.begin()).mapped()(entry.index);
}

void ReplicaMachine::ApplyBatch(const raft::Entry& entry) {
  const auto header = wal::ParseBatchHeader(entry.payload.bytes());
  if (!header) return FenceUnreadable(DamageOf(entry, header.error()));
  if (header->leader_epoch != static_cast<std::int32_t>(entry.term.value))
    return FenceUnreadable(
        DamageOf(entry, {ErrorCode::kCorruption, "the leader epoch of its batch does not match"}));
  const Status appended = log_.local()->Append(entry.payload, entry.index, entry.append_time_ms);
  if (!appended) return FenceUnreadable(DamageOf(entry, appended.error()));
  if (const auto start = log_.mirror().ApplyBatch(*header, entry.append_time_ms)) {
    log_.shares().Trim(*start);
    log_.SetStart(*start);
  }
  if (header->control()) return ApplyMarker(entry, *header);
  if (!kept_ && !log_.settings().mirror.mirroring)
    log_.environment().counters.produced_at = log_.environment().loop.Now();
  log_.producers().Apply(entry.index, *header, entry.append_time_ms);
  NotifyApplied(entry.payload, *header);
}

// Which transactions are open and which were aborted is in the manifest, too (SAFETY T2).
void ReplicaMachine::ApplyMarker(const raft::Entry& entry, const wal::BatchHeader& header) {
  const auto marker = wal::ParseMarker(entry.payload.bytes(), header);
  if (!marker) return FenceUnreadable(DamageOf(entry, marker.error()));
  const auto unstable_before = log_.producers().first_unstable_offset();
  const auto first_offset = log_.producers().ApplyMarker(
      entry.index, header, marker->coordinator_epoch, entry.append_time_ms);
  if (first_offset && !marker->commit)
    log_.local()->AddAborted({header.producer_id, *first_offset, header.base_offset});
  NotifyApplied(entry.payload, header);
  if (log_.producers().first_unstable_offset() != unstable_before)
    replica_.waiters().NotifyStableMoved();
}

void ReplicaMachine::NotifyApplied(const Slice& batch, const wal::BatchHeader& header) {
  if (kept_) kept_->state().Apply(batch, header);
  if (kept_ && !CheckReadable(kept_->state().Soundness())) return;
  if (log_.producers().first_unstable_offset())
    return replica_.waiters().NotifyUnstableAppended(batch.size());
  replica_.waiters().NotifyAppended(batch.size());
}

void ReplicaMachine::FenceUnreadable(const Error& why) {
  log_.set_state(ReplicaState::kDamaged);
  replica_.OnDamaged();
  Error damage = why;
  damage.code = ErrorCode::kCorruption;  // also where it is of an unknown version
  log_.RepairOrFence(damage);
}

void ReplicaMachine::OnAdvance(const raft::NodeStatus& status) {
  if (!log_.is_open()) return;
  if (std::exchange(durable_, status.durable) != status.durable)
    log_.local()->SetDurable(status.durable);
  replica_.OnAdvance(status);
}

void ReplicaMachine::OnTimer() {
  if (ReplicaTiers* tiers = replica_.tiers()) tiers->OnTimer();
  sweeper_.OnTimer(/*leads=*/replica_.leader() != nullptr && replica_.leader()->confirmed());
  ahead_.OnTimer();
  snapshots_.OnTimer();
  replica_.RefreshLeadership();
}

void ReplicaMachine::Checkpoint(raft::CheckpointPoint point, Done<KvBatch> done) {
  if (!log_.is_open()) {
    return log_.environment().loop.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable,
                "the partition log is not open yet, or is being taken offline"));
    });
  }
  wal::CheckpointState state{point.applied, point.applied_term, point.append_time_ms,
                             std::move(point.replica), log_.producers().Encode()};
  EncodeOptionalState(log_, state);
  if (kept_) done = kept_->WithChanges(log_.environment().loop, open_.watch(), std::move(done));
  log_.local()->Checkpoint(std::move(state),
                           [staged = snapshots_.staged(), group = log_.group_id(),
                            done = std::move(done)](Result<wal::Manifest> manifest) mutable {
                             if (!manifest) return done(std::unexpected(manifest.error()));
                             KvBatch batch;
                             batch.Put(PartitionKey(group), wal::EncodeManifest(*manifest));
                             staged->ForgetTo(manifest->applied, batch);
                             done(std::move(batch));
                           });
}

void ReplicaMachine::CheckpointFailed() {
  if (kept_) kept_->state().ChangesLost();
}

}  // namespace kronika::broker

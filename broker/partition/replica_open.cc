// Opening a replica's log, and what its records add up to (partition_state.h): loaded with the
// manifest, applied with each batch, read from the segments after an install.
#include <utility>

#include "base/check.h"
#include "base/planted.h"
#include "base/steps.h"
#include "broker/model/store_keys.h"
#include "broker/partition/replica.h"
#include "wal/log/segment/directory.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kReadBytes = 1 << 20;

}  // namespace

void Replica::KeepState(std::unique_ptr<PartitionState> state, std::string prefix) {
  KRONIKA_CHECK(!log_ && !kept_state_);
  kept_state_ = std::move(state);
  kept_state_prefix_ = std::move(prefix);
}

std::vector<std::string> Replica::StateKeys() const {
  std::vector<std::string> out;
  if (!kept_state_) return out;
  for (const auto& key : kept_state_->Keys()) out.push_back(kept_state_prefix_ + key);
  return out;
}

void Replica::OpenLog() {
  if (state_ == ReplicaState::kWaitsToSwap) return SwapAndOpen();
  if (MakeLog()) BeginToApply();
}

void Replica::SwapFolders(Done<void> done) {
  const auto in_use = std::make_shared<bool>();
  swap_in_use_ = in_use;
  wal::AdoptStaged(environment_.files, manifest_,
                   [in_use, done = std::move(done)](kronika::Status adopted) mutable {
                     done(std::move(adopted));
                   });
}

void Replica::SwapAndOpen() {
  state_ = ReplicaState::kSwapping;
  SwapFolders([this, open = open_.watch()](const kronika::Status& adopted) {
    if (open.ended()) return;
    if (adopted) return OpenInstalled(std::nullopt, [](const kronika::Status&) {});
    state_ = ReplicaState::kWaitsToSwap;
    environment_.log.Error("group {}: the installed segments could not be put in place: {}",
                           manifest_.group.value, adopted.error().Describe());
    OnLogFailure(adopted.error());
  });
}

bool Replica::MakeLog() {
  const bool none = manifest_.producers.empty() || KRONIKA_PLANTED("producers-not-kept");
  auto producers = none ? ProducerState() : ProducerState::Decode(manifest_.producers);
  if (!producers) {
    // Without them, records of open transactions would be read as committed.
    FenceUnreadable(producers.error());
    return false;
  }
  producers_ = std::move(*producers);
  log_ = std::make_unique<wal::PartitionLog>(
      wal::LogEnvironment{environment_.loop, environment_.files, environment_.open_files,
                          environment_.tail_cache},
      log_options(), manifest_);
  manifest_.aborted = {};  // the log has them now
  return true;
}

void Replica::OpenInstalled(std::optional<std::int64_t> own_end, Done<void> done) {
  if (!MakeLog()) return done({});  // an error would stop the whole broker
  if (!kept_state_ || KRONIKA_PLANTED("install-keeps-old-state")) {
    BeginToApply();
    return done({});
  }
  const bool continues = own_end && *own_end >= log_->log_start_offset();
  if (!continues) kept_state_->Clear();
  state_ = ReplicaState::kReadingState;
  ReadStateAgain(continues ? *own_end : log_->log_start_offset(), std::move(done));
}

// Up to the log's end, which does not move meanwhile: entries wait.
void Replica::ReadStateAgain(std::int64_t offset, Done<void> done) {
  if (offset >= log_->end_offset()) {
    BeginToApply();
    return done({});
  }
  log_->Read(offset, {.bytes_max = kReadBytes},
             [this, open = open_.watch(), offset,
              done = std::move(done)](Result<wal::BatchRange> range) mutable {
               if (open.ended())
                 return done(Fail(ErrorCode::kShutdown, "the partition was closed"));
               if (range && range->next_offset <= offset) {
                 range = Fail(ErrorCode::kCorruption, "the installed log ends before its end");
               }
               if (!range) {
                 OnLogFailure(range.error());
                 return done(std::unexpected(std::move(range).error()));
               }
               for (const Slice& batches : range->batches) ApplyToState(batches);
               ReadStateAgain(range->next_offset, std::move(done));
             });
}

// Whole batches, one behind the other.
void Replica::ApplyToState(const Slice& batches) {
  for (std::size_t at = 0; at < batches.size();) {
    const auto header = wal::ParseBatchHeader(batches.bytes().subspan(at));
    if (!header || header->total_bytes > batches.size() - at) return;
    kept_state_->Apply(batches.Sub(at, header->total_bytes), *header);
    at += header->total_bytes;
  }
}

bool Replica::CheckState() {
  const kronika::Status sound = kept_state_->Soundness();
  if (!sound) FenceUnreadable(sound.error());
  return sound.has_value();
}

void Replica::BeginToApply() {
  if (kept_state_ && !CheckState()) return;
  state_ = ReplicaState::kOpen;
  for (const auto& entry : std::exchange(committed_not_open_, {})) Apply(entry);
  if (group_) OnAdvance(group_->status());
}

Done<KvBatch> Replica::WithStateChanges(Done<KvBatch> done) {
  if (!kept_state_) return done;
  Loop& loop = environment_.loop;
  TakenChanges changes = kept_state_->TakeChanges();
  if (KRONIKA_PLANTED("map-and-index-in-two-batches") && changes.size() > 0) {
    KvBatch late;
    while (!changes.AddSome(kept_state_prefix_, late)) continue;
    loop.RunAfter(std::chrono::milliseconds(200), [&kv = environment_.kv, late]() mutable {
      kv.Apply(std::move(late), Durability::kBuffered, [](kronika::Status) {});
    });
    return done;
  }
  return [&loop, open = open_.watch(), prefix = kept_state_prefix_, changes = std::move(changes),
          done = std::move(done)](Result<KvBatch> batch) mutable {
    if (!batch) return done(std::move(batch));
    batch->ops.reserve(batch->ops.size() + changes.size());
    RunInSteps(loop, "a checkpoint's changes of a coordinator",
               [open, prefix, changes = std::move(changes), batch = std::move(batch),
                done = std::move(done)]() mutable {
                 // The store may have forgotten a replica that was removed meanwhile.
                 if (open.ended()) batch = Fail(ErrorCode::kShutdown, "the partition was closed");
                 if (batch && !changes.AddSome(prefix, *batch)) return false;
                 done(std::move(batch));
                 return true;
               });
  };
}

void Replica::CheckpointFailed() {
  if (kept_state_) kept_state_->ChangesLost();
}

// A leader that was in doubt goes on in its term with what it appended before: whoever begins anew
// beside such a batch would not know of it.
bool Replica::StateIsBehind() const {
  return kept_state_ && !leader_->HasSettled() && !KRONIKA_PLANTED("state-goes-on-behind");
}

void Replica::TellState() {
  if (!kept_state_) return;
  kept_state_->OnLeadership(leads() && !StateIsBehind() ? std::optional(leader_->term())
                                                        : std::nullopt);
}

}  // namespace kronika::broker

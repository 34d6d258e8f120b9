// See snapshot_installer.h.
#include "broker/partition/machine/snapshot_installer.h"

#include <algorithm>
#include <utility>

#include "raft/core/log_start_bytes.h"
#include "wal/log/segment/directory.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

constexpr const char* kCaughtUp = "the replica has caught up and no longer needs the snapshot";
constexpr const char* kDiscarded =
    "the replica has caught up, or its disk has no room for the snapshot";
constexpr Duration kForcedDiscardPause = std::chrono::seconds(2);

class Source final : public raft::InstallSource {
 public:
  // `damaged` is told when this replica's own segments turn out to be.
  Source(raft::LogStart start, std::unique_ptr<wal::InstallReader> reader,
         std::function<void(const Error&)> damaged)
      : start_(std::move(start)), reader_(std::move(reader)), damaged_(std::move(damaged)) {}
  const raft::LogStart& start() const override { return start_; }
  void Next(std::size_t, Done<Chunk> done) override {
    reader_->Next(
        [damaged = damaged_, done = std::move(done)](Result<wal::InstallPiece> piece) mutable {
          if (!piece) {
            damaged(piece.error());
            return done(std::unexpected(piece.error()));
          }
          done(Chunk{std::move(piece->header), std::move(piece->payload)});
        });
  }
  void TakeOffer(std::string_view offer) override { reader_->TakeOffer(offer); }
  std::string WhyFull() const override { return std::string(reader_->why_full()); }
  std::optional<Rest> Left() const override {
    const auto left = reader_->Left();
    return left ? std::optional(Rest{left->bytes, left->grown}) : std::nullopt;
  }

 private:
  const raft::LogStart start_;
  const std::unique_ptr<wal::InstallReader> reader_;
  const std::function<void(const Error&)> damaged_;
};

// A partial install keeps the own local start, which only the own catalog may cover: that can be
// ahead of the leader's snapshot (broker/tiering/catalog_lookup.h).
bool HasNewerCatalog(const ReplicaLog& log, const wal::Manifest& installed) {
  if (!log.catalog()) return false;
  const auto catalog = wal::Catalog::Decode(AsBytes(installed.catalog));
  return log.catalog().serves_reads() &&
         (!catalog || log.catalog()->end_offset() > catalog->end_offset());
}

template <class T>
void FailSoon(Loop& loop, Error error, Done<T> done) {
  loop.Post([error = std::move(error), done = std::move(done)]() mutable {
    done(std::unexpected(std::move(error)));
  });
}

// The leader asks again, if it still has to.
class Refusal final : public raft::InstallSink {
 public:
  Refusal(Loop& loop, std::string why)
      : loop_(loop), why_{ErrorCode::kUnavailable, std::move(why)} {}
  void Write(raft::InstallSource::Chunk, Done<void> done) override {
    FailSoon(loop_, why_, std::move(done));
  }
  void Finish(Done<std::string> done) override { FailSoon(loop_, why_, std::move(done)); }

 private:
  Loop& loop_;
  const Error why_;
};

wal::InstallBase BaseOf(const wal::PartitionLog& log, const raft::LogStart& own,
                        const raft::LogStart& leader) {
  return {.own = log.Weak(),
          .own_proven = raft::IsProvenPrefix(own, leader),
          .index = leader.index,
          .origin = raft::EncodeLogStart(leader),
          .proves = [leader](std::string_view origin) {
            const auto earlier = raft::DecodeLogStart(origin);
            return earlier && raft::IsProvenPrefix(*earlier, leader);
          }};
}

}  // namespace

// A sink outlives an install that its sender has given up, so the installer may end its writer.
struct SnapshotInstaller::Transfer {
  std::unique_ptr<wal::InstallWriter> writer;
  bool finishing = false;
};

class SnapshotInstaller::Sink final : public raft::InstallSink {
 public:
  Sink(const ReplicaLog& log, Index index, std::shared_ptr<Transfer> transfer,
       std::shared_ptr<StagedInstalls> staged)
      : log_(log), index_(index), transfer_(std::move(transfer)), staged_(std::move(staged)) {}
  void Write(raft::InstallSource::Chunk chunk, Done<void> done) override {
    if (!writer()) return Refusal(log_.environment().loop, kDiscarded).Write({}, std::move(done));
    writer()->Write({std::move(chunk.header), std::move(chunk.payload)}, std::move(done));
  }
  std::string Offer() const override { return writer() ? writer()->offer() : ""; }
  void Finish(Done<std::string> done) override {
    if (!writer()) return Refusal(log_.environment().loop, kDiscarded).Finish(std::move(done));
    transfer_->finishing = true;
    writer()->Finish([&log = log_, owner = log_.watch(), index = index_, staged = staged_,
                      continues = writer()->continues(),
                      done = std::move(done)](Result<wal::Manifest> manifest) mutable {
      if (!manifest) return done(std::unexpected(manifest.error()));
      if (continues && !owner.ended() && HasNewerCatalog(log, *manifest))
        return done(
            Fail(ErrorCode::kUnavailable,
                 "the replica already has a newer tiered storage catalog than the snapshot"));
      staged->SetContinues(continues);
      staged->Stage(index, *manifest, std::move(done));
    });
  }

 private:
  wal::InstallWriter* writer() const { return transfer_->writer.get(); }

  const ReplicaLog& log_;
  const Index index_;
  const std::shared_ptr<Transfer> transfer_;
  const std::shared_ptr<StagedInstalls> staged_;
};

void SnapshotInstaller::SwapBeforeOpening(std::shared_ptr<StagedInstalls> staged) {
  log_.set_state(ReplicaState::kWaitsToSwap);
  staged_ = std::move(staged);
}

void SnapshotInstaller::OpenSource(raft::LogStart start,
                                   Done<std::unique_ptr<raft::InstallSource>> done) {
  if (!log_.is_open()) {
    return FailSoon(log_.environment().loop,
                    {ErrorCode::kUnavailable, "the partition log is not open yet"},
                    std::move(done));
  }
  wal::CheckpointState state{
      .applied = start.index, .applied_term = start.term, .producers = log_.producers().Encode()};
  EncodeOptionalState(log_, state);
  auto open = [this, owner = log_.watch(), start,
               done = std::move(done)](Result<wal::Manifest> manifest) mutable {
    if (owner.ended()) return done(PartitionClosed());
    if (!manifest) return done(std::unexpected(manifest.error()));
    auto damaged = [this, owner](const Error& error) {
      if (!owner.ended()) log_.RepairOrFence(error);
    };
    done(std::make_unique<Source>(std::move(start), log_.local()->OpenInstall(std::move(*manifest)),
                                  damaged));
  };
  log_.local()->Checkpoint(std::move(state), std::move(open));
}

std::unique_ptr<raft::InstallSink> SnapshotInstaller::OpenSink(const raft::LogStart& start) {
  const PartitionEnvironment& environment = log_.environment();
  // An install would take the log away from under the reading of the kept state.
  if (!log_.local() || log_.state() == ReplicaState::kReadingState)
    return std::make_unique<Refusal>(environment.loop, "the partition log is not open yet");
  const raft::LogStart own = log_.group() ? log_.group()->applied().start() : raft::LogStart{};
  if (own.index > start.index) return std::make_unique<Refusal>(environment.loop, kCaughtUp);
  if (discarding_)
    return std::make_unique<Refusal>(environment.loop, "an earlier snapshot is being deleted");
  awaits_move_ = awaits_move_ && environment.dirs->FindMove(log_.directory());
  if (awaits_move_)
    return std::make_unique<Refusal>(environment.loop, "the replica is moving to another disk");
  wal::InstallBase base = BaseOf(*log_.local(), own, start);
  base.users = staging_users_;
  base.claim_room = [this, owner = log_.watch()](std::uint64_t bytes) {
    return owner.ended() ? PartitionClosed() : ClaimRoom(bytes);
  };
  if (!log_.is_open()) base.own = {};
  auto transfer = std::make_shared<Transfer>();
  transfer->writer = std::make_unique<wal::InstallWriter>(
      wal::LogEnvironment{environment.loop, environment.files, environment.open_files,
                          environment.tail_cache},
      log_.options(), log_.group_id(), log_.directory(), std::move(base));
  transfer_ = transfer;
  // A leader may repeat the install that was adopted last, and waits for it to succeed.
  obsolete_at_ = std::max(start.index, own.index + 1);
  return std::make_unique<Sink>(log_, start.index, std::move(transfer), staged_);
}

// Its index is not known, but a replica that receives appends needs no install.
void SnapshotInstaller::OnStagedFolderFound() {
  if (!obsolete_at_ && log_.group()) obsolete_at_ = log_.group()->status().last + 1;
}

// The next install would disturb the move that the refusal may have begun.
Result<SnapshotRoom::Claim> SnapshotInstaller::ClaimRoom(std::uint64_t bytes) {
  if (log_.disk() == nullptr) return SnapshotRoom::Claim();
  ReplicaDirs* dirs = log_.environment().dirs;
  auto claim = dirs != nullptr ? dirs->ClaimRoom(log_.directory(), log_.group_id(), bytes)
                               : log_.disk()->snapshot_room().TryClaim(log_.group_id(), bytes);
  const bool waits = !claim && claim.error().code == ErrorCode::kNoSpace;
  awaits_move_ = waits && dirs != nullptr && dirs->FindMove(log_.directory());
  if (waits && staged_->keys().empty()) obsolete_at_ = Index();  // it gives its bytes back
  return claim;
}

void SnapshotInstaller::OnTimer() {
  if (!obsolete_at_ || discarding_ || !log_.is_open() || !log_.group()) return;
  const ReplicaDirs* dirs = log_.environment().dirs;
  const DiskState* disk = dirs != nullptr ? &dirs->OwnDiskOf(log_.directory()) : log_.disk();
  const bool takes_needed_room = disk != nullptr && disk->nearly_full() && staged_->keys().empty();
  if (takes_needed_room || log_.group()->status().applied >= *obsolete_at_) Discard();
}

// The journal may already name an install whose manifest is staged.
void SnapshotInstaller::DiscardForMove() {
  if (!obsolete_at_ || discarding_ || !log_.is_open() || !staged_->keys().empty()) return;
  if (!log_.disk()->low() && !awaits_move_) return;
  Discard();
  awaits_move_ = true;
}

void SnapshotInstaller::Discard() {
  if (const auto transfer = transfer_.lock()) {
    if (transfer->finishing) return;
    transfer->writer.reset();
  }
  std::erase_if(*staging_users_, [](const auto& user) { return user.expired(); });
  const PartitionEnvironment& environment = log_.environment();
  const std::string staged = wal::StagedDirectory(log_.directory(), log_.group_id());
  if (!staging_users_->empty()) {
    const bool is_full = log_.disk() != nullptr && log_.disk()->IsExhausted();
    if (!is_full || !staged_->keys().empty() || environment.loop.Now() < next_forced_discard_)
      return;
    next_forced_discard_ = environment.loop.Now() + kForcedDiscardPause;
    return wal::DiscardStagedIfFull(environment.files, staged, *staging_users_);
  }
  discarding_ = true;
  environment.open_files.ForgetFolder(staged);
  // A removal of the replica waits for `in_use`.
  auto retired = [this, owner = log_.watch(), in_use = FolderInUse().lock()](const Status& status) {
    if (owner.ended()) return;
    discarding_ = false;
    obsolete_at_.reset();
    if (status) return;
    awaits_move_ = false;
    log_.environment().log.Warn("{}: cannot delete an unused snapshot: {}; the next start retries",
                                log_.directory(), status.error().Describe());
  };
  wal::RetireStaged(environment.files, log_.directory(), log_.group_id(), std::move(retired));
}

void SnapshotInstaller::Adopt(Index index, std::string_view record,
                              Done<std::optional<std::int64_t>> done) {
  auto manifest = staged_->Take(index, AsBytes(record));
  if (!manifest) return FailSoon(log_.environment().loop, manifest.error(), std::move(done));
  manifest->generation = log_.manifest().generation;
  manifest->incarnation = log_.manifest().incarnation;
  manifest->directory = log_.directory();
  std::optional<std::int64_t> own_end;
  if (staged_->continues() && log_.is_open()) own_end = log_.local()->end_offset();
  obsolete_at_.reset();
  log_.set_state(ReplicaState::kSwapping);
  replaced_ = log_.ReleaseLocal();
  auto adopt = [this, owner = log_.watch(), manifest = std::move(*manifest), own_end,
                done = std::move(done)](Status) mutable {
    if (owner.ended()) return done(PartitionClosed());
    // What a failed close leaves open belongs to a folder that is about to be removed.
    replaced_.reset();
    log_.set_manifest(std::move(manifest));
    log_.environment().open_files.ForgetFolder(log_.directory());
    auto swapped = [owner, own_end, done = std::move(done)](Status adopted) mutable {
      if (owner.ended()) return done(PartitionClosed());
      if (!adopted) return done(std::unexpected(std::move(adopted).error()));
      done(own_end);
    };
    SwapFolders(std::move(swapped));
  };
  if (!replaced_)
    return log_.environment().loop.Post([adopt = std::move(adopt)]() mutable { adopt({}); });
  replaced_->Close(std::move(adopt));
}

void SnapshotInstaller::SwapFolders(Done<void> done) {
  const auto in_use = std::make_shared<bool>();
  swap_in_use_ = in_use;
  wal::AdoptStaged(
      log_.environment().files, log_.manifest(),
      [in_use, done = std::move(done)](Status adopted) mutable { done(std::move(adopted)); });
}

std::weak_ptr<const void> SnapshotInstaller::FolderInUse() const {
  if (log_.local()) return log_.local()->InUse();
  return replaced_ ? replaced_->InUse() : swap_in_use_;
}

}  // namespace kronika::broker

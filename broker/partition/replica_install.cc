// Installs of a partition: a checkpoint of this log as a stream, and a stream as the new log or as
// the rest of this one (SAFETY A8).
#include <utility>

#include "base/planted.h"
#include "broker/partition/replica.h"
#include "raft/core/log_start_bytes.h"
#include "wal/log/segment/directory.h"
#include "wal/log/snapshot/install.h"

namespace kronika::broker {
namespace {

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

class Sink final : public raft::InstallSink {
 public:
  Sink(Index index, std::unique_ptr<wal::InstallWriter> writer,
       std::shared_ptr<StagedInstalls> staged)
      : index_(index), writer_(std::move(writer)), staged_(std::move(staged)) {}
  void Write(raft::InstallSource::Chunk chunk, Done<void> done) override {
    writer_->Write({std::move(chunk.header), std::move(chunk.payload)}, std::move(done));
  }
  std::string Offer() const override { return writer_->offer(); }
  void Finish(Done<std::string> done) override {
    writer_->Finish([index = index_, staged = staged_, continues = writer_->continues(),
                     done = std::move(done)](Result<wal::Manifest> manifest) mutable {
      if (!manifest) return done(std::unexpected(manifest.error()));
      staged->SetContinues(continues);
      staged->Stage(index, *manifest, std::move(done));
    });
  }

 private:
  const Index index_;
  const std::unique_ptr<wal::InstallWriter> writer_;
  const std::shared_ptr<StagedInstalls> staged_;
};

// The leader asks again, if it still has to.
class Refusal final : public raft::InstallSink {
 public:
  Refusal(Loop& loop, std::string_view why) : loop_(loop), why_(why) {}
  void Write(raft::InstallSource::Chunk, Done<void> done) override { Refuse(std::move(done)); }
  void Finish(Done<std::string> done) override { Refuse(std::move(done)); }

 private:
  template <class T>
  void Refuse(Done<T> done) {
    loop_.Post([why = why_, done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable, std::string(why)));
    });
  }

  Loop& loop_;
  const std::string_view why_;
};

wal::InstallBase BaseOf(const wal::PartitionLog& log, const raft::LogStart& own,
                        const raft::LogStart& leader) {
  return {.own = log.core(),
          .own_proven = raft::IsProvenPrefix(own, leader),
          .index = leader.index,
          .origin = raft::EncodeLogStart(leader),
          .proves = [leader](std::string_view origin) {
            const auto earlier = raft::DecodeLogStart(origin);
            return earlier && raft::IsProvenPrefix(*earlier, leader);
          }};
}

}  // namespace

void Replica::OpenInstallSource(raft::LogStart start,
                                Done<std::unique_ptr<raft::InstallSource>> done) {
  if (state_ != ReplicaState::kOpen) {
    return environment_.loop.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable, "the log is not open yet"));
    });
  }
  wal::CheckpointState state{
      .applied = start.index, .applied_term = start.term, .producers = producers_.Encode()};
  log_->Checkpoint(std::move(state),
                   [this, owner = lifetime_.watch(), start,
                    done = std::move(done)](Result<wal::Manifest> manifest) mutable {
                     if (owner.ended())
                       return done(Fail(ErrorCode::kShutdown, "the partition was closed"));
                     if (!manifest) return done(std::unexpected(manifest.error()));
                     auto damaged = [this, owner](const Error& error) {
                       if (!owner.ended()) RepairOrFence(error);
                     };
                     done(std::make_unique<Source>(
                         std::move(start), log_->OpenInstall(std::move(*manifest)), damaged));
                   });
}

std::unique_ptr<raft::InstallSink> Replica::OpenInstallSink(raft::LogStart start) {
  if (!log_) return std::make_unique<Refusal>(environment_.loop, "the log is not open yet");
  const raft::LogStart own = group_ ? group_->applied_start() : raft::LogStart{};
  if (own.index > start.index)
    return std::make_unique<Refusal>(environment_.loop, "the replica has caught up meanwhile");
  std::optional<wal::InstallBase> base;
  if (environment_.partial_installs()) {
    base = BaseOf(*log_, own, start);
    base->users = staging_users_;
    if (state_ != ReplicaState::kOpen) base->own.reset();
  }
  auto writer = std::make_unique<wal::InstallWriter>(
      wal::LogEnvironment{environment_.loop, environment_.files, environment_.open_files,
                          environment_.tail_cache},
      log_options(), manifest_.group, manifest_.directory, std::move(base));
  return std::make_unique<Sink>(start.index, std::move(writer), staged_);
}

void Replica::AdoptInstall(raft::LogStart start, std::string record, Done<void> done) {
  auto manifest = staged_->Take(start.index, AsBytes(record));
  if (!manifest) {
    return environment_.loop.Post([done = std::move(done), error = manifest.error()]() mutable {
      done(std::unexpected(std::move(error)));
    });
  }
  manifest->generation = manifest_.generation;
  manifest->incarnation = manifest_.incarnation;
  manifest->directory = manifest_.directory;
  std::optional<std::int64_t> own_end;
  if (staged_->continues() && state_ == ReplicaState::kOpen) own_end = log_->end_offset();
  state_ = ReplicaState::kSwapping;
  replaced_ = std::move(log_);
  auto adopt = [this, owner = lifetime_.watch(), manifest = std::move(*manifest), own_end,
                done = std::move(done)](kronika::Status) mutable {
    if (owner.ended()) return done(Fail(ErrorCode::kShutdown, "the partition was closed"));
    // What a failed close leaves open belongs to a folder that is about to be removed.
    replaced_.reset();
    manifest_ = std::move(manifest);
    environment_.open_files.ForgetFolder(manifest_.directory);
    auto swapped = [this, owner, own_end, done = std::move(done)](kronika::Status adopted) mutable {
      if (owner.ended()) return done(Fail(ErrorCode::kShutdown, "the partition was closed"));
      if (adopted) {
        if (KRONIKA_PLANTED("staged-manifest-forgotten-early")) {
          KvBatch batch;
          staged_->ForgetAll(batch);
          environment_.kv.Apply(std::move(batch), Durability::kSynced, [](kronika::Status) {});
        }
        waiters_.NotifyChanged();
        return OpenInstalled(own_end, std::move(done));
      }
      done(std::move(adopted));
    };
    if (KRONIKA_PLANTED("install-not-swapped-in")) return swapped({});
    SwapFolders(std::move(swapped));
  };
  if (!replaced_)
    return environment_.loop.Post([adopt = std::move(adopt)]() mutable { adopt({}); });
  replaced_->Close(std::move(adopt));
}

}  // namespace kronika::broker

// See folder_move.h.
#include "broker/disks/shard/folder_move.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "wal/log/segment/directory.h"
#include "wal/log/segment/names.h"
#include "wal/log/segment/side_by_side.h"

namespace kronika::broker {
namespace {

// After a round of this size the next one should be small enough to be the last.
constexpr std::uint64_t kShortRoundBytes = 16 << 20;
constexpr std::uint64_t kLastRoundBytesMax = 2 * kShortRoundBytes;
constexpr Duration kFrozenMax = std::chrono::seconds(10);
constexpr Duration kQuietPatience = std::chrono::seconds(2);
constexpr Duration kQuietPoll = std::chrono::milliseconds(2);
constexpr Duration kAttemptPause = std::chrono::milliseconds(500);
constexpr int kAttemptsMax = 20;

Error Busy(std::string why) {
  return {ErrorCode::kBusy, std::move(why)};
}

void RunAll(std::vector<wal::Step> steps, Callback<void> done) {
  steps.empty() ? done({}) : wal::RunSideBySide(std::move(steps), std::move(done));
}

}  // namespace

FolderMove::FolderMove(const Environment& environment, std::string folder, GroupId group,
                       DataDirId target)
    : environment_(environment),
      folder_(std::move(folder)),
      group_(group),
      target_id_(target),
      future_(wal::FutureDirectory(folder_, group)),
      copy_({environment.loop, source_, target_, folder_, future_, environment.rate,
             [this] { return failure_ || access_->is_disturbed(); }}) {}

void FolderMove::Start(Done<void> done) {
  done_ = std::move(done);
  access_->BeginTracking();
  auto listed = [next = Then(&FolderMove::ClearTarget)](const auto& staged) mutable {
    if (staged) return next(std::unexpected(Busy("the replica is receiving a snapshot")));
    next(staged.error().code == ErrorCode::kNotFound ? Status() : std::unexpected(staged.error()));
  };
  source_.List(wal::StagedDirectory(folder_, group_), std::move(listed));
}

void FolderMove::Cancel(Error why) {
  if (is_recorded_ || failure_) return;
  failure_ = std::move(why);
  Thaw();
  // This ends a call that waits for room there.
  is_cancel_removing_ = true;
  target_.RemoveAll(future_, scope_.Guard([this](const Status& status) {
    IgnoreError(status, "GiveUp() repeats it");
    is_cancel_removing_ = false;
  }));
}

bool FolderMove::EndsWith(const Status& status) {
  if (!failure_ && access_->is_disturbed())
    failure_ = Busy("the replica is receiving a snapshot, or its disk has reported an error");
  if (!failure_ && !status) failure_ = status.error();
  if (failure_) GiveUp();
  return failure_.has_value();
}

Done<void> FolderMove::Then(void (FolderMove::*next)()) {
  return scope_.Guard([this, next](const Status& status) {
    if (!EndsWith(status)) (this->*next)();
  });
}

void FolderMove::ClearTarget() {
  std::vector<wal::Step> steps;
  for (const std::string& name : {future_, wal::StagedDirectory(folder_, group_)})
    steps.emplace_back([this, name](Done<void> next) { target_.RemoveAll(name, std::move(next)); });
  steps.emplace_back(
      [this](Done<void> next) { wal::RetireDirectory(target_, folder_, group_, std::move(next)); });
  wal::RunSideBySide(std::move(steps), Then(&FolderMove::CopyRound));
}

void FolderMove::CopyRound() {
  copy_.Plan(access_->TakeChanges(), [this](const Result<std::uint64_t>& bytes) {
    if (EndsWith(bytes ? Status() : std::unexpected(bytes.error()))) return;
    copy_.Run(false,
              Then(*bytes <= kShortRoundBytes ? &FolderMove::Freeze : &FolderMove::CopyRound));
  });
}

void FolderMove::Freeze() {
  access_->Freeze();
  frozen_at_ = scope_.Now();
  thaw_timer_ = scope_.RunAfter(kFrozenMax, [this] { Thaw(); });
  AwaitQuiet();
}

void FolderMove::AwaitQuiet() {
  if (access_->is_quiet()) return CopyRest();
  if (scope_.Now() - frozen_at_ > kQuietPatience) return TryAgain();
  environment_.files.RecallWaiting(folder_);
  scope_.RunAfter(kQuietPoll, [next = Then(&FolderMove::AwaitQuiet)]() mutable { next({}); });
}

void FolderMove::CopyRest() {
  environment_.close_idle_files(folder_);
  handles_ = access_->handles();
  // A file without its name could not be opened in the copy.
  if (!std::ranges::all_of(handles_, [](const auto& each) { return each->has_its_name; }))
    return TryAgain();
  copy_.Plan(access_->TakeChanges(), [this](const Result<std::uint64_t>& bytes) {
    if (EndsWith(bytes ? Status() : std::unexpected(bytes.error()))) return;
    if (*bytes <= kLastRoundBytesMax) return copy_.Run(true, Then(&FolderMove::SyncOriginals));
    Release();
    CopyRound();
  });
}

// If the kernel has dropped pages that it could not write, the copy lacks them, and only a sync of
// the original says so (SAFETY F1).
void FolderMove::SyncOriginals() {
  std::vector<wal::Step> steps;
  for (const auto& handle : handles_) {
    if (handle->was_written)
      steps.emplace_back([handle](Done<void> next) { handle->file->Sync(std::move(next)); });
  }
  RunAll(std::move(steps), Then(&FolderMove::NameCopy));
}

void FolderMove::TryAgain() {
  Release();
  const Status may_go_on =
      ++attempts_ < kAttemptsMax ? Status() : std::unexpected(Busy("its files stay in use"));
  scope_.RunAfter(kAttemptPause,
                  [may_go_on, next = Then(&FolderMove::CopyRound)]() mutable { next(may_go_on); });
}

void FolderMove::NameCopy() {
  if (!access_->is_frozen()) return TryAgain();
  if (!copy_.has_folder()) return StoreRecord();
  is_named_ = true;
  target_.Rename(future_, folder_, Then(&FolderMove::SyncName));
}

void FolderMove::SyncName() {
  if (KRONIKA_PLANTED("moved-name-not-synced")) return OpenCopies();
  target_.SyncDir("", Then(&FolderMove::OpenCopies));
}

void FolderMove::OpenCopies() {
  others_.resize(handles_.size());
  std::vector<wal::Step> steps;
  for (std::size_t i = 0; i < handles_.size(); ++i) {
    steps.emplace_back([this, i](Done<void> next) {
      auto opened = [this, i, next = std::move(next)](Result<std::unique_ptr<File>> file) mutable {
        if (!file) return next(std::unexpected(std::move(file).error()));
        others_[i] = std::move(*file);
        next({});
      };
      target_.Open(*handles_[i]->path, handles_[i]->options, scope_.Guard(std::move(opened)));
    });
  }
  RunAll(std::move(steps), Then(&FolderMove::StoreRecord));
}

// From here on the calls stay held until the record is durable. If that fails, the broker ends.
void FolderMove::StoreRecord() {
  if (EndsWith(access_->is_frozen() ? Status() : std::unexpected(Busy("the disks are too slow"))))
    return;
  scope_.Cancel(thaw_timer_);
  is_recorded_ = true;
  KvBatch batch;
  environment_.files.placements()->Update(
      folder_, [this](Placement& placement) { placement.dir = target_id_; }, batch);
  environment_.kv.Apply(std::move(batch), Durability::kSynced,
                        scope_.Guard([this](const Status& stored) {
                          if (stored) Switch();
                        }));
}

void FolderMove::Switch() {
  for (std::size_t i = 0; i < handles_.size(); ++i) std::swap(handles_[i]->file, others_[i]);
  const std::weak_ptr<const void> reads = access_->SwitchTo(target_id_);
  access_->EndTracking();
  environment_.on_switched(group_, target_id_);
  Release();
  RemoveOriginal(reads);
}

void FolderMove::RemoveOriginal(const std::weak_ptr<const void>& reads) {
  if (!reads.expired()) {
    scope_.RunAfter(5 * kQuietPoll, [this, reads] { RemoveOriginal(reads); });
    return;
  }
  others_.clear();
  wal::RetireDirectory(source_, folder_, group_, scope_.Guard([this](const Status& retired) {
    IgnoreError(retired, "the next start removes it");
    std::exchange(done_, nullptr)({});
  }));
}

// A step that is under way may still need `handles_`.
void FolderMove::Thaw() {
  scope_.Cancel(thaw_timer_);
  access_->Thaw();
}

void FolderMove::Release() {
  handles_.clear();
  Thaw();
}

void FolderMove::GiveUp() {
  Release();
  access_->EndTracking();
  others_.clear();
  std::vector<wal::Step> steps;
  steps.emplace_back([this](Done<void> next) { target_.RemoveAll(future_, std::move(next)); });
  if (is_named_) {
    steps.emplace_back([this](Done<void> next) {
      wal::RetireDirectory(target_, folder_, group_, std::move(next));
    });
  }
  wal::RunSideBySide(std::move(steps), scope_.Guard([this](const Status& removed) {
    IgnoreError(removed, "the next start removes it");
    EndWithFailure();
  }));
}

// A late removal would unlink the files of the next move to this target.
void FolderMove::EndWithFailure() {
  if (!is_cancel_removing_) return std::exchange(done_, nullptr)(std::unexpected(*failure_));
  scope_.RunAfter(5 * kQuietPoll, [this] { EndWithFailure(); });
}

}  // namespace kronika::broker

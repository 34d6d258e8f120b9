#include "base/fake/fake_files.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <ranges>
#include <utility>

#include "base/disk/error_policy.h"
#include "base/fake/fake_sync_groups.h"

namespace kronika {

// What a File and its calls under way share. The inode stays counted as long as one of them needs
// it.
struct FakeHandle {
  FakeHandle(FakeDisk& disk_in, FakeDisk::InodeId inode_in, std::string path_in, OpenOptions opened)
      : disk(disk_in),
        life(disk.life_),
        inode(inode_in),
        path(std::move(path_in)),
        options(opened) {
    ++disk.At(inode).handles;
    size = content().size();
  }
  ~FakeHandle() {
    if (life->alive) --disk.At(inode).handles;
  }
  FakeHandle(const FakeHandle&) = delete;
  FakeHandle& operator=(const FakeHandle&) = delete;

  FakeContent& content() { return disk.At(inode).content; }
  // What a sync answers once the bytes are durable. The file may have been renamed.
  Status CheckNamed() const {
    const auto names_it = [this](const auto& each) {
      const auto names = std::views::values(each.second.entries);
      return std::ranges::find(names, inode) != names.end();
    };
    if (disk.Find(path) == inode || std::ranges::any_of(disk.inodes_, names_it)) return {};
    return Fail(ErrorCode::kNotFound, "the file was removed or replaced while it was being written",
                path);
  }
  // None: its syncs do not hang.
  std::optional<Instant> SyncsHangUntil(Instant now) const {
    for (const DiskFault& fault : disk.faults_) {
      if (fault.hangs_until > now && path.contains(fault.path_part)) return fault.hangs_until;
    }
    return std::nullopt;
  }
  // Remembers the size, and condemns the file after a failed write or sync (files.h rule 5).
  Status Concluded(Status status) {
    size = content().size();
    if (!status && !Waits(JudgeDiskError(DiskCallKind::kWrite, status.error())))
      condemned = status.error();
    return status;
  }

  FakeDisk& disk;
  std::shared_ptr<FakeDisk::Life> life;
  FakeDisk::InodeId inode;
  std::string path;
  OpenOptions options;
  std::optional<Error> condemned;
  bool open = true;
  std::uint64_t size = 0;
};

class FakeFile final : public File {
 public:
  FakeFile(Loop& loop, FakeSyncGroups* groups, std::shared_ptr<FakeHandle> handle)
      : loop_(loop), groups_(groups), handle_(std::move(handle)) {}
  ~FakeFile() override { handle_->open = false; }

  void Write(std::uint64_t position, Slices slices, Durability durability,
             Done<void> done) override {
    if (!handle_->life->alive) return;
    auto& disk = handle_->disk;
    auto aligned = CheckAligned(handle_->options, position, slices);
    const std::uint64_t number = ++disk.last_pending_;
    if (aligned && !handle_->condemned) {
      disk.pending_writes_[number] = {handle_->inode, position, std::move(slices)};
    }
    const auto effect = [number, durability, aligned](FakeHandle& handle) -> Status {
      auto write = handle.disk.pending_writes_.extract(number);
      if (handle.condemned) return std::unexpected(*handle.condemned);
      if (!aligned) return handle.Concluded(aligned);
      Status written = handle.disk.ApplyWrite(write.mapped(), durability, handle.path);
      if (written && durability == Durability::kSynced) written = handle.CheckNamed();
      return handle.Concluded(std::move(written));
    };
    if (durability == Durability::kBuffered) return Later(Duration{}, std::move(done), effect);
    SyncLater(FakeSyncGroups::Kind::kSyncedWrite, std::move(done), effect);
  }

  void Read(std::uint64_t position, std::size_t size, Done<Slice> done) override {
    if (!handle_->life->alive) return;
    Later(Duration{}, std::move(done), [position, size](FakeHandle& handle) -> Result<Slice> {
      if (auto aligned = CheckAligned(handle.options, position, size); !aligned) {
        return std::unexpected(aligned.error());
      }
      if (auto fault = handle.disk.TakeFault(DiskFault::Call::kRead, handle.path)) {
        return std::unexpected(*fault);
      }
      const std::uint64_t end = handle.content().size();
      if (position >= end) return Slice{};
      auto out = Slice::Allocate(std::min<std::uint64_t>(size, end - position), kBlockBytes);
      handle.content().Read(position, out.mutable_bytes());
      return out;
    });
  }

  void Sync(Done<void> done) override {
    if (!handle_->life->alive) return;
    auto& disk = handle_->disk;
    // Only what was written when the sync began is covered by it.
    const std::uint64_t covered = disk.write_sequence_;
    SyncLater(FakeSyncGroups::Kind::kSync, std::move(done),
              [covered](FakeHandle& handle) -> Status {
                if (handle.condemned) return std::unexpected(*handle.condemned);
                ++handle.disk.counters_.syncs;
                if (auto fault = handle.disk.TakeFault(DiskFault::Call::kSync, handle.path)) {
                  handle.content().DropUnsynced();
                  return handle.Concluded(std::unexpected(*fault));
                }
                handle.content().MakeDurable(covered);
                return handle.Concluded(handle.CheckNamed());
              });
  }

  void Truncate(std::uint64_t size, Done<void> done) override {
    if (!handle_->life->alive) return;
    Later(Duration{}, std::move(done), [size](FakeHandle& handle) -> Status {
      if (handle.condemned) return std::unexpected(*handle.condemned);
      auto& disk = handle.disk;
      const std::uint64_t before = handle.content().allocated_bytes();
      handle.content().Truncate(size, ++disk.write_sequence_);
      disk.used_bytes_ = disk.used_bytes_ - before + handle.content().allocated_bytes();
      return handle.Concluded({});
    });
  }

  std::uint64_t Size() const override { return handle_->size; }

 private:
  // Runs `effect` at a random later time, even if this File is gone by then; `done` only if it is
  // not.
  template <class T, class Effect>
  void Later(Duration extra, Done<T> done, Effect effect) {
    loop_.RunAfter(handle_->disk.RandomDelay() + extra,
                   [handle = handle_, done = std::move(done), effect]() mutable {
                     if (!handle->life->alive) return;
                     Result<T> result = effect(*handle);
                     if (handle->open) done(std::move(result));
                   });
  }

  template <class Effect>
  void SyncLater(FakeSyncGroups::Kind kind, Done<void> done, Effect effect) {
    if (const auto until = handle_->SyncsHangUntil(loop_.Now()))
      return Later(*until - loop_.Now(), std::move(done), effect);
    if (groups_ == nullptr) return Later(handle_->disk.sync_delay_, std::move(done), effect);
    const auto apply = [handle = handle_, effect] { return effect(*handle); };
    const auto fail = [handle = handle_, apply](const Error& error) {
      handle->content().DropUnsynced();
      if (!handle->condemned) handle->condemned = error;
      IgnoreError(apply(), "on a condemned file this only ends a write that is under way");
    };
    auto complete = [handle = handle_, done = std::move(done)](Status status) mutable {
      if (handle->open) done(std::move(status));
    };
    groups_->Join(kind, {.apply = apply, .fail = fail, .done = std::move(complete)});
  }

  Loop& loop_;
  FakeSyncGroups* const groups_;  // may be null; valid while the process lives
  std::shared_ptr<FakeHandle> handle_;
};

FakeFiles::~FakeFiles() {
  if (life_->alive) disk_.Kill();
}

void FakeFiles::GroupSyncs() {
  groups_ = std::make_shared<FakeSyncGroups>(disk_, loop_);
}

template <class T, class Effect>
void FakeFiles::Later(Duration extra, Done<T> done, Effect effect) {
  if (!life_->alive) return;
  loop_.RunAfter(disk_.RandomDelay() + extra,
                 [life = life_, done = std::move(done), effect = std::move(effect)]() mutable {
                   if (life->alive) done(effect());
                 });
}

Status FakeFiles::Check(DiskFault::Call call, const std::string& path) {
  KRONIKA_TRY(CheckPath(path));
  auto fault = disk_.TakeFault(call, path);
  return fault ? Status(std::unexpected(*fault)) : Status{};
}

void FakeFiles::Open(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Result<std::unique_ptr<File>> {
    KRONIKA_TRY(Check(DiskFault::Call::kOpen, path));
    auto inode = disk_.Find(path);
    if (!inode) return Fail(ErrorCode::kNotFound, "no such file", path);
    if (disk_.At(*inode).is_directory) {
      return Fail(ErrorCode::kInvalidArgument, "a folder, not a file", path);
    }
    return std::make_unique<FakeFile>(loop_, groups_.get(),
                                      std::make_shared<FakeHandle>(disk_, *inode, path, options));
  });
}

void FakeFiles::Create(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Result<std::unique_ptr<File>> {
    KRONIKA_TRY(Check(DiskFault::Call::kName, path));
    KRONIKA_TRY(Check(DiskFault::Call::kOpen, path));
    KRONIKA_TRY(Check(DiskFault::Call::kCreate, path));
    if (disk_.used_bytes_ >= disk_.capacity_bytes_) {
      return std::unexpected(ErrnoError(ENOSPC, "create", path));
    }
    KRONIKA_ASSIGN(auto inode, disk_.CreateFile(path));
    return std::make_unique<FakeFile>(loop_, groups_.get(),
                                      std::make_shared<FakeHandle>(disk_, inode, path, options));
  });
}

void FakeFiles::CreateDir(std::string path, Done<void> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Status {
    KRONIKA_TRY(Check(DiskFault::Call::kName, path));
    if (!disk_.Find(path)) KRONIKA_TRY(Check(DiskFault::Call::kCreate, path));
    return disk_.CreateFolder(path);
  });
}

void FakeFiles::Rename(std::string from, std::string to, Done<void> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Status {
    KRONIKA_TRY(CheckPath(from));
    KRONIKA_TRY(Check(DiskFault::Call::kName, to));
    return disk_.Rename(from, to);
  });
}

void FakeFiles::Remove(std::string path, Done<void> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Status {
    KRONIKA_TRY(Check(DiskFault::Call::kName, path));
    return disk_.Remove(path);
  });
}

void FakeFiles::PunchHole(std::string path, std::uint64_t bytes, Done<void> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Status {
    KRONIKA_TRY(CheckPath(path));
    const auto inode = disk_.Find(path);
    if (!inode) return Fail(ErrorCode::kNotFound, "no such file", path);
    FakeContent& content = disk_.At(*inode).content;
    const std::uint64_t before = content.allocated_bytes();
    content.PunchHole(bytes, ++disk_.write_sequence_);
    disk_.used_bytes_ -= before - content.allocated_bytes();
    return {};
  });
}

void FakeFiles::RemoveAll(std::string path, Done<void> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Status {
    KRONIKA_TRY(Check(DiskFault::Call::kName, path));
    if (path.empty()) return Fail(ErrorCode::kInvalidArgument, "the root stays");
    return disk_.RemoveAll(path);
  });
}

void FakeFiles::List(std::string path, Done<std::vector<DirEntry>> done) {
  Later(Duration{}, std::move(done), [=, this]() -> Result<std::vector<DirEntry>> {
    KRONIKA_TRY(CheckPath(path));
    return disk_.List(path);
  });
}

void FakeFiles::SyncDir(std::string path, Done<void> done) {
  const auto effect = [=, this]() -> Status {
    KRONIKA_TRY(CheckPath(path));
    return disk_.SyncFolder(path);
  };
  if (!groups_) return Later(disk_.sync_delay_, std::move(done), effect);
  if (!life_->alive) return;
  groups_->Join(FakeSyncGroups::Kind::kSync,
                {.apply = effect, .fail = [](const Error&) {}, .done = std::move(done)});
}

void FakeFiles::Space(Done<SpaceInfo> done) {
  Later(Duration{}, std::move(done), [this]() -> Result<SpaceInfo> {
    const std::uint64_t used = std::min(disk_.used_bytes_, disk_.capacity_bytes_);
    return SpaceInfo{disk_.capacity_bytes_, disk_.capacity_bytes_ - used};
  });
}

}  // namespace kronika

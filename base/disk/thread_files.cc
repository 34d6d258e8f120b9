#include "base/disk/thread_files.h"

#include <algorithm>
#include <utility>

#include "base/disk/paced_read.h"

namespace kronika {
namespace {

constexpr std::uint64_t kSmallWriteBytesMax = 128 << 10;

}  // namespace

Result<std::unique_ptr<Files>> ThreadFiles::Make(const RealFilesOptions& options, Loop& loop) {
  KRONIKA_ASSIGN(auto root, PosixRoot::Make(options.root, options.reclaimer, options.root_syncs));
  return std::unique_ptr<Files>(new ThreadFiles(std::move(root), options, loop));
}

ThreadFiles::ThreadFiles(std::unique_ptr<PosixRoot> root, const RealFilesOptions& options,
                         Loop& loop)
    : loop_(loop),
      pool_(std::make_shared<WorkerPool>(
          "files", options.threads + (options.batching ? CallBatcher::kThreads : 0))),
      pacer_(options.pacer),
      root_(std::move(root)) {
  if (options.batching)
    batcher_ = std::make_shared<CallBatcher>(loop, pool_, root_, options.batching);
}

ThreadFiles::~ThreadFiles() {
  scope_.End();
  if (pacer_) pacer_->ReleaseAll();
  if (batcher_) batcher_->Flush();
  pool_->WaitUntilIdle();
}

std::unique_ptr<File> ThreadFiles::Wrap(std::shared_ptr<PosixFile> file) {
  return std::make_unique<ThreadFile>(loop_, pool_, std::move(file), pacer_, batcher_);
}

// Runs `call` on the pool and completes on the loop, unless this object is gone by then.
template <class T, class Call>
void ThreadFiles::Run(Done<T> done, Call call) {
  pool_->Submit([loop = &loop_, root = root_, done = scope_.Guard(std::move(done)),
                 call = std::move(call)]() mutable {
    loop->Post([done = std::move(done), result = Result<T>(call(*root))]() mutable {
      done(std::move(result));
    });
  });
}

// The same for a call that is usually short.
template <class T, class Call>
void ThreadFiles::RunBatched(Done<T> done, Call call) {
  if (!batcher_) return Run<T>(std::move(done), std::move(call));
  struct State {
    Call call;
    Result<T> result;
  };
  auto state = std::make_shared<State>(State{std::move(call), {}});
  auto work = [state, root = root_] {
    state->result = state->call(*root);
    return Status();
  };
  auto finish = [state, done = std::move(done)](const Status&) mutable {
    done(std::move(state->result));
  };
  batcher_->Submit(DiskLane::kUnsynced,
                   {.work = std::move(work), .done = scope_.Guard(std::move(finish))});
}

void ThreadFiles::Open(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) {
  RunBatched<std::shared_ptr<PosixFile>>(
      [this, done = std::move(done)](auto file) mutable {
        Deliver(std::move(file), std::move(done));
      },
      [path = std::move(path),
       options](const PosixRoot& root) -> Result<std::shared_ptr<PosixFile>> {
        KRONIKA_TRY(CheckPath(path));
        if (path.empty()) return Fail(ErrorCode::kInvalidArgument, "the root is a directory");
        return root.Open(path, options);
      });
}

void ThreadFiles::Create(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) {
  RunBatched<std::shared_ptr<PosixFile>>(
      [this, done = std::move(done)](auto file) mutable {
        Deliver(std::move(file), std::move(done));
      },
      [path = std::move(path),
       options](const PosixRoot& root) -> Result<std::shared_ptr<PosixFile>> {
        KRONIKA_TRY(CheckPath(path));
        return root.Create(path, options);
      });
}

void ThreadFiles::Deliver(Result<std::shared_ptr<PosixFile>> file,
                          Callback<std::unique_ptr<File>> done) {
  if (!file) return done(std::unexpected(file.error()));
  done(Wrap(std::move(*file)));
}

void ThreadFiles::CreateDir(std::string path, Done<void> done) {
  RunBatched(std::move(done), [path = std::move(path)](const PosixRoot& root) -> Status {
    KRONIKA_TRY(CheckPath(path));
    return root.CreateDir(path);
  });
}

void ThreadFiles::Rename(std::string from, std::string to, Done<void> done) {
  Run(std::move(done),
      [from = std::move(from), to = std::move(to)](const PosixRoot& root) -> Status {
        KRONIKA_TRY(CheckPath(from));
        KRONIKA_TRY(CheckPath(to));
        return root.Rename(from, to);
      });
}

void ThreadFiles::Remove(std::string path, Done<void> done) {
  Run(std::move(done), [path = std::move(path)](const PosixRoot& root) -> Status {
    KRONIKA_TRY(CheckPath(path));
    return root.Remove(path);
  });
}

void ThreadFiles::PunchHole(std::string path, std::uint64_t bytes, Done<void> done) {
  Run(std::move(done), [path = std::move(path), bytes](const PosixRoot& root) -> Status {
    KRONIKA_TRY(CheckPath(path));
    KRONIKA_ASSIGN(const auto file, root.Open(path, {}));
    return file->PunchHole(bytes);
  });
}

void ThreadFiles::RemoveAll(std::string path, Done<void> done) {
  Run(std::move(done), [path = std::move(path)](const PosixRoot& root) -> Status {
    KRONIKA_TRY(CheckPath(path));
    return root.RemoveAll(path);
  });
}

void ThreadFiles::List(std::string path, Done<std::vector<DirEntry>> done) {
  RunBatched(std::move(done),
             [path = std::move(path)](const PosixRoot& root) -> Result<std::vector<DirEntry>> {
               KRONIKA_TRY(CheckPath(path));
               return root.List(path);
             });
}

void ThreadFiles::SyncDir(std::string path, Done<void> done) {
  auto alone = [path](const PosixRoot& root) -> Status {
    KRONIKA_TRY(CheckPath(path));
    return root.SyncDir(path);
  };
  if (!batcher_ || !CheckPath(path)) return Run(std::move(done), std::move(alone));
  DiskCall call{.bytes = kBlockBytes, .done = scope_.Guard(std::move(done))};
  call.sync.directory = std::move(path);
  batcher_->Submit(DiskLane::kSyncs, std::move(call));
}

void ThreadFiles::Space(Done<SpaceInfo> done) {
  Run(std::move(done), [](const PosixRoot& root) { return root.Space(); });
}

ThreadFile::ThreadFile(Loop& loop, std::shared_ptr<WorkerPool> pool,
                       std::shared_ptr<PosixFile> file, std::shared_ptr<DiskPacer> pacer,
                       std::shared_ptr<CallBatcher> batcher)
    : loop_(loop),
      handle_(std::make_shared<RealHandle>(std::move(file))),
      pool_(std::move(pool)),
      pacer_(std::move(pacer)),
      batcher_(std::move(batcher)) {}

// The same for a file: `open` is read on the loop only.
template <class T, class Call>
void ThreadFile::Run(Done<T> done, Call call) {
  pool_->Submit(
      [loop = &loop_, handle = handle_, done = std::move(done), call = std::move(call)]() mutable {
        Result<T> result = call(*handle->file);
        loop->Post([handle = std::move(handle), done = std::move(done), call = std::move(call),
                    result = std::move(result)]() mutable {
          static_cast<void>(call);  // so that the slices of a write are released on the loop
          if (handle->open) done(std::move(result));
        });
      });
}

Done<void> ThreadFile::WhileOpen(Done<void> done) const {
  return [handle = handle_, done = std::move(done)](Status status) mutable {
    if (handle->open) done(std::move(status));
  };
}

Done<void> ThreadFile::TellPacer(std::uint64_t bytes, Durability durability, Done<void> done) {
  if (!pacer_) return done;
  if (!handle_->file->options().direct) {
    pacer_->OnSegmentWrite(bytes);
    return done;
  }
  return durability == Durability::kSynced ? pacer_->TimeSync(std::move(done)) : std::move(done);
}

void ThreadFile::Write(std::uint64_t position, Slices slices, Durability durability,
                       Done<void> done) {
  const std::uint64_t bytes = TotalSize(slices);
  done = TellPacer(bytes, durability, std::move(done));
  unsynced_bytes_ = durability == Durability::kSynced ? 0 : unsynced_bytes_ + bytes;
  const bool synced = durability == Durability::kSynced;
  const bool is_small = bytes <= kSmallWriteBytesMax;
  if (!batcher_ || (!is_small && !synced)) {
    return Run(std::move(done),
               [position, slices = std::move(slices), durability](PosixFile& file) {
                 return file.Write(position, slices, durability);
               });
  }
  // A small write shares its sync with others. A large one is a batch of its own.
  DiskCall call{.work = [file = handle_->file, position, slices = std::move(slices),
                         as = is_small ? Durability::kBuffered
                                       : durability] { return file->Write(position, slices, as); },
                .bytes = is_small ? bytes : CallBatcher::kBatchBytesMax,
                .done = WhileOpen(std::move(done))};
  if (synced && is_small) call.sync.file = handle_->file;
  batcher_->Submit(synced ? DiskLane::kSyncedWrites : DiskLane::kUnsynced, std::move(call));
}

void ThreadFile::Read(std::uint64_t position, std::size_t size, Done<Slice> done) {
  Run(std::move(done), [position, size](PosixFile& file) { return file.Read(position, size); });
}

void ThreadFile::ReadChecked(std::uint64_t position, std::size_t size, ReadSpeed speed, Check check,
                             Done<Slice> done) {
  if (speed != ReadSpeed::kFull && pacer_) {
    return StartPacedRead({.loop = loop_,
                           .pool = pool_,
                           .pacer = pacer_,
                           .handle = handle_,
                           .position = position,
                           .size = size,
                           .speed = speed,
                           .check = std::move(check),
                           .done = std::move(done)});
  }
  Run(std::move(done),
      [position, size, speed, check = std::move(check)](PosixFile& file) -> Result<Slice> {
        KRONIKA_ASSIGN(Slice bytes, speed == ReadSpeed::kDropBehind
                                        ? file.ReadDroppingBehind(position, size)
                                        : file.Read(position, size));
        KRONIKA_TRY(check(bytes.bytes()));
        return bytes;
      });
}

void ThreadFile::Sync(Done<void> done) {
  if (!batcher_) return Run(std::move(done), [](PosixFile& file) { return file.Sync(); });
  // Of a longer run of writes, all but the end is on its way to the disk already.
  DiskCall call{.bytes = std::min(std::exchange(unsynced_bytes_, 0), kSmallWriteBytesMax),
                .done = WhileOpen(std::move(done))};
  call.sync.file = handle_->file;
  batcher_->Submit(DiskLane::kSyncs, std::move(call));
}

void ThreadFile::Truncate(std::uint64_t size, Done<void> done) {
  Run(std::move(done), [size](PosixFile& file) { return file.Truncate(size); });
}

}  // namespace kronika

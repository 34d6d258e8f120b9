// ThreadFiles: the real disk through plain system calls on a small pool of threads; works on every
// Linux.
//
// Called on the loop it was made with.
// 1. A call runs on the pool, alone or in a batch, and completes on the loop, which never blocks.
//    It is made once; a DiskMonitor repeats those that lack room or a descriptor.
// 2. A File that is destroyed drops its completions; its descriptor is closed when the last call
//    under way has ended.
// 3. The Files waits for the calls under way when it goes, since their completions may own a File;
//    so does the last File that outlives it. Completions of what is gone are dropped. The loop
//    outlives them all.
#pragma once

#include <memory>
#include <string>

#include "base/disk/call_batcher.h"
#include "base/disk/disk_pacer.h"
#include "base/disk/files.h"
#include "base/disk/posix_file.h"
#include "base/loop.h"
#include "base/runtime/worker_pool.h"
#include "base/scope.h"

namespace kronika {

struct RealFilesOptions {
  std::string root;         // made with its parents if missing
  std::size_t threads = 4;  // calls that may wait for the disk at once
  // Paces reads. It takes direct files for the journal's, and the others for segments.
  // A journal on another device than the segments gets none, and then no read is throttled.
  std::shared_ptr<DiskPacer> pacer = nullptr;
  std::shared_ptr<SpaceReclaimer> reclaimer = nullptr;
  // If set, small calls and syncs run in batches on further threads, and are counted here.
  std::shared_ptr<SyncCounts> batching = nullptr;
  std::shared_ptr<RootSyncs> root_syncs = nullptr;  // if other loops use the same root
};

// What a real File and its calls under way share. `open` belongs to the loop.
struct RealHandle {
  std::shared_ptr<PosixFile> file;
  bool open = true;
};

class ThreadFiles : public Files {
 public:
  // `loop` outlives the object.
  static Result<std::unique_ptr<Files>> Make(const RealFilesOptions& options, Loop& loop);
  ~ThreadFiles() override;

  void Open(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) override;
  void Create(std::string path, OpenOptions options, Done<std::unique_ptr<File>> done) override;
  void CreateDir(std::string path, Done<void> done) override;
  void Rename(std::string from, std::string to, Done<void> done) override;
  void Remove(std::string path, Done<void> done) override;
  void PunchHole(std::string path, std::uint64_t bytes, Done<void> done) override;
  void RemoveAll(std::string path, Done<void> done) override;
  void List(std::string path, Done<std::vector<DirEntry>> done) override;
  void SyncDir(std::string path, Done<void> done) override;
  void Space(Done<SpaceInfo> done) override;

 protected:
  ThreadFiles(std::unique_ptr<PosixRoot> root, const RealFilesOptions& options, Loop& loop);
  // The File that this kind of Files hands out.
  virtual std::unique_ptr<File> Wrap(std::shared_ptr<PosixFile> file);

  Loop& loop_;
  // Shared with the Files that were handed out: they may outlive this object.
  std::shared_ptr<WorkerPool> pool_;
  const std::shared_ptr<DiskPacer> pacer_;

 private:
  template <class T, class Call>
  void Run(Done<T> done, Call call);
  template <class T, class Call>
  void RunBatched(Done<T> done, Call call);
  void Deliver(Result<std::shared_ptr<PosixFile>> file, Callback<std::unique_ptr<File>> done);

  const std::shared_ptr<const PosixRoot> root_;
  std::shared_ptr<CallBatcher> batcher_;  // may be null
  Scope scope_{loop_};
};

// A File whose every call is a task on the pool.
class ThreadFile : public File {
 public:
  ThreadFile(Loop& loop, std::shared_ptr<WorkerPool> pool, std::shared_ptr<PosixFile> file,
             std::shared_ptr<DiskPacer> pacer, std::shared_ptr<CallBatcher> batcher = nullptr);
  ~ThreadFile() override { handle_->open = false; }

  void Write(std::uint64_t position, Slices slices, Durability durability,
             Done<void> done) override;
  void Read(std::uint64_t position, std::size_t size, Done<Slice> done) override;
  void ReadChecked(std::uint64_t position, std::size_t size, ReadSpeed speed, Check check,
                   Done<Slice> done) override;
  void Sync(Done<void> done) override;
  void Truncate(std::uint64_t size, Done<void> done) override;
  std::uint64_t Size() const override { return handle_->file->size(); }
  void ExpectReads(bool expected) override { handle_->file->ExpectReads(expected); }

 protected:
  // Of a write that begins; returns its completion.
  Done<void> TellPacer(std::uint64_t bytes, Durability durability, Done<void> done);

  Loop& loop_;
  const std::shared_ptr<RealHandle> handle_;

 private:
  template <class T, class Call>
  void Run(Done<T> done, Call call);
  Done<void> WhileOpen(Done<void> done) const;

  const std::shared_ptr<WorkerPool> pool_;
  const std::shared_ptr<DiskPacer> pacer_;
  const std::shared_ptr<CallBatcher> batcher_;
  std::uint64_t unsynced_bytes_ = 0;
};

}  // namespace kronika

// DataDirectory: what a broker holds of its data_dir while it runs: the lock, who the directory is,
// and the three ways to its disk.
//
//   data_dir/lock  identity  journal/ (journal_io)  store/ (RocksDB)  topics/ (segments)
//
// With journal_dir the journal is elsewhere; see journal_directory.h. Further directories hold more
// segments; see disks/further_dirs.h.
//
// Main thread, at start-up; the rest of the broker's life belongs to the loop. Invariants:
// 1. Nothing is touched before the lock is held, and nothing is made in a directory that was never
//    formatted.
// 2. When Open() returns the raised boot epoch is durable (D-8), so that it may be told to peers.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/lock_file.h"
#include "base/disk/make_files.h"
#include "base/log.h"
#include "base/runtime/asio_loop.h"
#include "broker/model/metrics.h"
#include "cmd/daemon/disks/further_dirs.h"
#include "cmd/daemon/disks/protective_settings.h"
#include "cmd/daemon/journal_directory.h"
#include "config/options.h"
#include "metadata/identity/identity.h"
#include "wal/rocks_kv.h"

namespace kronika::cmd {

// One loop's ways to the journals and the segments.
struct LoopFiles {
  // These are null with slow_sync_ms: 0. The journal's also paces the data directories on its file
  // system; each other directory has one of its own.
  std::shared_ptr<DiskPacer> journal_pacer;
  std::vector<std::shared_ptr<DiskPacer>> pacers;  // by DataDirId
  ChosenFiles journal;
  std::vector<std::unique_ptr<Files>> segments;  // by DataDirId; null if it is offline

  std::vector<Files*> FurtherSegments() const;
};

// What the loops share for the segments of one data directory.
struct SharedByLoops {
  std::shared_ptr<RootSyncs> topics_syncs = std::make_shared<RootSyncs>();
  std::shared_ptr<SpaceReclaimer> reclaimer = std::make_shared<SpaceReclaimer>();
};

struct DirectoryStart {
  std::uint64_t process_nonce = 0;
  DirHistory& history;  // outlives the directory
  const ProtectiveSettings& protective_settings;
};

struct DataDirectory {
  std::optional<LockFile> lock;
  metadata::Identity identity;
  std::optional<JournalDirectory> journal_dir;  // none: the journal is in data_dir
  FurtherDirs further;
  std::unique_ptr<Files> data;  // rooted in data_dir
  std::shared_ptr<SyncCounts> segment_syncs = std::make_shared<SyncCounts>();
  std::map<broker::DataDirId, SharedByLoops> online = {};
  LoopFiles files = {};  // of the main loop
  std::unique_ptr<RocksKv> store = nullptr;

  // One line for people on failure: kNotFound: never formatted; kBusy: another process has it;
  // kFenced: it belongs to another broker or another journal; kShutdown: the loop was stopped
  // meanwhile; kIo, kCorruption. `loop` turns inside the call.
  static Result<std::unique_ptr<DataDirectory>> Open(const config::Options& options,
                                                     const DirectoryStart& start, AsioLoop& loop,
                                                     Log& log);
  // On the main loop: first for itself, then for each further loop before that runs.
  Result<LoopFiles> OpenFor(AsioLoop& loop, const config::Options& options, Log& log) const;
  // After the broker has checked what the disk holds, and before it contacts a peer. Blocks.
  Status OnAccepted(const config::Options& options, Log& log) const;
  void Collect(broker::admin::MetricsText& out) const;
};

// Takes the inodes again that Open() has freed for the start, if the directory keeps any. Only for
// the holder of the lock. An Open() that fails does it by itself.
void RefillSpareInodes(const std::filesystem::path& data_dir);

// Sentences to append to an error after which the store or the journal cannot be used.
std::string AdviceOnDamage(BrokerId broker);
// The same for a start that found no room.
std::string AdviceOnNoRoom(const std::string& data_dir);

// Runs the loop until an asynchronous call has answered; `start` is given the completion. kShutdown
// if the loop was stopped first.
template <class T, class Start>
Result<T> Await(AsioLoop& loop, Start&& start) {
  auto answer = std::make_shared<std::unique_ptr<Result<T>>>();
  start([answer](Result<T> result) { *answer = std::make_unique<Result<T>>(std::move(result)); });
  if (!loop.RunUntil([&] { return *answer != nullptr; }, std::chrono::hours(24)))
    return Fail(ErrorCode::kShutdown, "the process was asked to end");
  return std::move(**answer);
}

}  // namespace kronika::cmd

#include "wal/rocks_kv.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cerrno>
#include <cstdarg>
#include <deque>
#include <filesystem>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <system_error>
#include <utility>

#include "base/disk/error_policy.h"
#include "base/runtime/worker_pool.h"
#include "wal/rocks_guards.h"

namespace kronika {
namespace {

// Until it is tried again whether there is room, or a descriptor.
constexpr Duration kPause = std::chrono::seconds(1);

using Pairs = std::vector<std::pair<std::string, std::string>>;

// RocksDB keeps no errno, but the system's words for it end its message. Zero for any value that
// the error policy does not tell from EIO.
std::int16_t SystemCodeIn(std::string_view message) {
  for (const int number : {EDQUOT, EMFILE, ENFILE, ENOSPC}) {
    if (message.contains(": " + std::generic_category().message(number)))
      return static_cast<std::int16_t>(number);
  }
  return 0;
}

// ENOSPC counts only where RocksDB says so itself: a failed sync is a plain I/O error.
ErrorCode CodeOfIoError(const rocksdb::Status& status, int number) {
  if (number != 0 && number != ENOSPC) return ErrnoError(number, "", "").code;
  return status.IsNoSpace() ? ErrorCode::kNoSpace : ErrorCode::kIo;
}

bool IsLocked(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return text.starts_with("IO error: While lock file") || text.starts_with("IO error: lock hold");
}

// A file that the store needs is corrupt or missing. RocksDB has no single code for that.
bool IsDamage(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return status.IsCorruption() || status.IsPathNotFound() ||
         (status.IsInvalidArgument() && text.contains("does not exist"));
}

Error ToError(const rocksdb::Status& status, const RocksKvOptions& options) {
  const std::string text = status.ToString();
  const std::int16_t number = SystemCodeIn(text);
  ErrorCode code = status.IsIOError() ? CodeOfIoError(status, number) : ErrorCode::kIo;
  if (status.IsCorruption()) code = ErrorCode::kCorruption;
  // Incomplete is a write that had to wait for something else that failed.
  if (status.IsBusy() || status.IsTryAgain() || status.IsIncomplete()) code = ErrorCode::kBusy;
  return {.code = code,
          .text = text + (IsDamage(status) ? options.damage_advice : ""),
          .where = options.path,
          .system_code = number};
}

std::unexpected<Error> Closed(const std::string& where) {
  return Fail(ErrorCode::kUnavailable,
              "the key-value store cannot be reopened yet after a failed write; it reopens "
              "automatically once disk space and file descriptors are available",
              where);
}

rocksdb::Slice ToRocks(std::string_view text) {
  return {text.data(), text.size()};
}

// RocksDB's own log would be a file beside its data: on a full disk the line that says so cannot be
// written, and builds with assertions, as Debian's, end the process over that.
class NoInfoLog final : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

rocksdb::Options MakeOptions(const RocksKvOptions& options) {
  rocksdb::Options out;
  out.write_buffer_size = options.memtable_bytes;
  // Keys of one kind mostly come in order, such as the two receipts in every batch. RocksDB then
  // starts its search where it inserted the last key that began alike.
  out.memtable_insert_with_hint_prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(4));
  out.max_background_jobs = 2;
  out.compression = rocksdb::kNoCompression;
  out.info_log = std::make_shared<NoInfoLog>();
  // Batches survive as a prefix (kv.h rule 1).
  out.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 5;  // RocksDB 9 would write 6, which a build with 7.8 cannot read.
  table.block_cache = rocksdb::NewLRUCache(options.cache_bytes);
  out.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return out;
}

struct Queued {
  KvBatch batch;
  Durability durability = Durability::kBuffered;
};

// Oldest first. The writer and readers take a copy, and go through the batches without a lock.
using QueuedBatches = std::vector<std::shared_ptr<const Queued>>;

}  // namespace

struct RocksKv::Store {
  explicit Store(RocksKvOptions options_in) : options(std::move(options_in)), path(options.path) {}

  const RocksKvOptions options;
  const std::string& path;

  // These three outlive `db`.
  const std::shared_ptr<SyncCheckingFileSystem> files = std::make_shared<SyncCheckingFileSystem>();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  StopAtGapFilter replay_filter;

  // These three are the writer's.
  bool must_reopen = false;
  bool has_unsynced = false;
  rocksdb::SequenceNumber written = 0;  // of the last operation that RocksDB took

  mutable std::shared_mutex replacing;  // of `db`, held by readers; taken before `mutex`
  std::unique_ptr<rocksdb::DB> db;      // none while it waits to be opened again
  mutable std::mutex mutex;             // guards what follows
  QueuedBatches queue;                  // until they are written
  std::uint64_t last_number = 0;
  std::optional<Error> failed;

  // On the loop: completions of batches, in order; the number of the newest one that was written.
  std::deque<std::pair<std::uint64_t, Done<void>>> waiting;

  void Enqueue(KvBatch batch, Durability durability, Done<void> done) {
    std::lock_guard lock(mutex);
    const std::uint64_t number = ++last_number;
    if (!failed)
      queue.push_back(std::make_shared<const Queued>(Queued{std::move(batch), durability}));
    waiting.emplace_back(number, std::move(done));
  }

  // Writes everything queued; one thread at a time. Returns the number up to which batches are
  // over: 0 and why if they stay queued, as a batch that is left out would make the next ones lies.
  std::pair<std::uint64_t, Status> WriteQueued() {
    QueuedBatches batches;  // the last owner, so that they are freed after the lock is released
    std::uint64_t last = 0;
    {
      std::lock_guard lock(mutex);
      if (failed) return {last_number, std::unexpected(*failed)};
      batches = queue;
      last = last_number;
    }
    auto status = Write(batches);
    std::lock_guard lock(mutex);
    if (!status && must_reopen) return {0, std::move(status)};
    if (!status) {
      failed = status.error();
      queue.clear();
      return {last, std::move(status)};
    }
    queue.erase(queue.begin(), queue.begin() + std::ssize(batches));
    return {last, Status{}};
  }

  Status Write(const QueuedBatches& batches) {
    if (batches.empty()) return {};
    auto status = must_reopen ? OpenAgain() : rocksdb::Status();
    if (status.ok()) status = WriteAll(batches);
    Status outcome = Check(status);
    must_reopen = !outcome && Waits(JudgeDiskError(DiskCallKind::kSync, outcome.error()));
    return outcome;
  }

  // The sync that failed may be that of a flush or compaction in the background.
  Status Check(const rocksdb::Status& status) const {
    if (const auto text = files->failed_sync()) {
      return std::unexpected(
          FailedSync({.text = *text, .where = path, .system_code = SystemCodeIn(*text)}));
    }
    return status.ok() ? Status{} : std::unexpected(ToError(status, options));
  }

  // Not DB::Resume(): it leaves the log whose write failed in use, over which builds with
  // assertions end the process, and for want of a descriptor it refuses for ever. Batches that
  // RocksDB took before are in its logs, unless the kernel failed to write their pages back.
  rocksdb::Status OpenAgain() {
    std::unique_lock lock(replacing);
    db.reset();
    auto status = Open(false);  // an empty store in the place of one that is gone would be a lie
    if (!status.ok() || db->GetLatestSequenceNumber() >= written) return status;
    return rocksdb::Status::IOError("the disk has lost recent writes to the store");
  }

  rocksdb::Status Open(bool may_be_new) {
    rocksdb::DB* opened = nullptr;
    rocksdb::Options rocks = MakeOptions(options);
    rocks.create_if_missing = may_be_new;
    rocks.env = env.get();
    replay_filter.Reset();
    rocks.wal_filter = &replay_filter;
    auto status = options.read_only ? rocksdb::DB::OpenForReadOnly(rocks, path, &opened)
                                    : rocksdb::DB::Open(rocks, path, &opened);
    if (status.ok()) db.reset(opened);
    // RocksDB takes a file that it cannot open for a bad option, or for corruption.
    const rocksdb::Status cause = files->TakeFailedOpen();
    if (!status.ok() && !cause.ok() && !cause.IsPathNotFound()) return cause;
    return status;
  }

  rocksdb::Status WriteAll(const QueuedBatches& batches) {
    rocksdb::WriteBatch all;
    rocksdb::WriteOptions options;
    for (const auto& queued : batches) {
      options.sync = options.sync || queued->durability == Durability::kSynced;
      for (const auto& op : queued->batch.ops) {
        auto added =
            op.value ? all.Put(ToRocks(op.key), ToRocks(*op.value)) : all.Delete(ToRocks(op.key));
        if (!added.ok()) return added;
      }
    }
    // Rule 6. It also serves a sync without operations.
    auto status = options.sync && has_unsynced ? db->SyncWAL() : rocksdb::Status();
    if (status.ok() && all.Count() > 0) status = db->Write(options, &all);
    if (!status.ok()) return status;
    has_unsynced = !options.sync;
    written = db->GetLatestSequenceNumber();
    return status;
  }
};

Result<std::unique_ptr<RocksKv>> RocksKv::Open(const RocksKvOptions& options, Loop& loop) {
  std::error_code error;
  if (!options.read_only) std::filesystem::create_directories(options.path, error);
  if (error) return std::unexpected(ErrnoIoError(error.value(), "create directory", options.path));
  auto store = std::make_shared<Store>(options);
  const auto status = store->Open(!options.read_only && !options.must_exist);
  if (Status opened = store->Check(status); !opened) {
    if (IsLocked(status)) opened.error().code = ErrorCode::kBusy;
    return std::unexpected(std::move(opened).error());
  }
  return std::unique_ptr<RocksKv>(new RocksKv(std::move(store), loop));
}

RocksKv::RocksKv(std::shared_ptr<Store> store, Loop& loop)
    : store_(std::move(store)), loop_(loop), thread_(std::make_unique<WorkerPool>("store", 1)) {}

RocksKv::~RocksKv() {
  scope_.End();
  thread_.reset();
  IgnoreError(store_->WriteQueued().second, "whoever needs the write waits for its completion");
  store_->db.reset();
  // A completion may own this store's owner; it goes last.
  auto dropped = std::exchange(store_->waiting, {});
}

void RocksKv::Apply(KvBatch batch, Durability durability, Done<void> done) {
  store_->Enqueue(std::move(batch), durability, std::move(done));
  if (!writing_) StartWrite();
}

void RocksKv::StartWrite() {
  writing_ = true;
  thread_->Submit([this, owner = scope_.watch()] {
    loop_.Post([this, owner, written = store_->WriteQueued()] {
      if (!owner.ended()) OnWritten(written.first, written.second);
    });
  });
}

void RocksKv::OnWritten(std::uint64_t last_over, const Status& status) {
  const auto owner = scope_.watch();  // a completion may destroy this object
  obstacle_.reset();
  if (last_over == 0 && !status) {
    obstacle_ = status.error();
    refused_at_ = loop_.Now();
    scope_.RunAfter(kPause, [this] { StartWrite(); });
    return;
  }
  writing_ = false;
  auto& waiting = store_->waiting;
  while (!owner.ended() && !waiting.empty() && waiting.front().first <= last_over) {
    auto done = std::move(waiting.front().second);
    waiting.pop_front();
    done(status);
  }
  if (!owner.ended() && !writing_ && !waiting.empty()) StartWrite();
}

// An attempt that takes longer than this hangs.
std::optional<Error> RocksKv::Obstacle() const {
  return loop_.Now() - refused_at_ < std::chrono::minutes(1) ? obstacle_ : std::nullopt;
}

Result<std::optional<std::string>> RocksKv::Get(std::string_view key) const {
  std::shared_lock reading(store_->replacing);
  QueuedBatches batches;
  {
    std::lock_guard lock(store_->mutex);
    batches = store_->queue;
  }
  for (auto queued = batches.rbegin(); queued != batches.rend(); ++queued) {
    const auto& ops = (*queued)->batch.ops;
    const auto found =
        std::find_if(ops.rbegin(), ops.rend(), [&](const auto& op) { return op.key == key; });
    if (found != ops.rend()) return found->value;
  }
  if (!store_->db) return Closed(store_->path);
  // Not in the queue any more means in the store already.
  std::string value;
  auto status = store_->db->Get(rocksdb::ReadOptions(), ToRocks(key), &value);
  if (status.IsNotFound()) return std::nullopt;
  if (!status.ok()) return std::unexpected(ToError(status, store_->options));
  return value;
}

Result<Pairs> RocksKv::Scan(std::string_view prefix) const {
  std::shared_lock reading(store_->replacing);
  if (!store_->db) return Closed(store_->path);
  QueuedBatches batches;
  std::unique_ptr<rocksdb::Iterator> at;
  {
    // The iterator is made under the lock, so that no batch falls between the queue and the store.
    std::lock_guard lock(store_->mutex);
    batches = store_->queue;
    at.reset(store_->db->NewIterator(rocksdb::ReadOptions()));
  }
  std::map<std::string, std::string> pairs;
  for (at->Seek(ToRocks(prefix)); at->Valid() && at->key().starts_with(ToRocks(prefix));
       at->Next()) {
    pairs.emplace(at->key().ToString(), at->value().ToString());
  }
  if (!at->status().ok()) return std::unexpected(ToError(at->status(), store_->options));
  for (const auto& queued : batches) {
    for (const auto& op : queued->batch.ops) {
      if (!op.key.starts_with(prefix)) continue;
      if (op.value) {
        pairs.insert_or_assign(op.key, *op.value);
      } else {
        pairs.erase(op.key);
      }
    }
  }
  return Pairs(std::make_move_iterator(pairs.begin()), std::make_move_iterator(pairs.end()));
}

}  // namespace kronika

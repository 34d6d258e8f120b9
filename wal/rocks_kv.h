// RocksKv: the Kv on disk, over one RocksDB with one column family and its own log on.
//
// Apply() is called on the loop; Get() and Scan() by any thread.
// 1. Batches are written in the order of the calls, one write at a time. Batches that queue up
//    meanwhile are written as one, synced if one of them asked for that. The thread is the store's
//    own: behind the loop's background work, checkpoints would not free the journal in time.
// 2. Get and Scan look through the queue first, so they see every batch whose Apply was called.
//    They search it whole, so that Apply costs the loop nothing for each key.
// 3. On a full disk, and without a descriptor for a file, batches wait, and are tried again every
//    second until there is room: without it the batches behind it would be wrong. Any other failed
//    write, and every failed sync, is final (error_policy.h): it and all later batches fail with
//    the same error, and nothing more is written.
// 4. The destructor writes what is queued, waits for it and closes the store; completions are
//    dropped.
// 5. After a power loss a prefix of the batches is there (point-in-time recovery), with all that
//    were synced.
// 6. A synced batch is written only when all before it are durable, so it never survives them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/disk/kv.h"
#include "base/loop.h"
#include "base/scope.h"

namespace kronika {

class WorkerPool;

struct RocksKvOptions {
  std::string path;  // made with its parents if missing
  std::size_t memtable_bytes = std::size_t{8} << 20;
  std::size_t cache_bytes = std::size_t{8} << 20;
  bool read_only = false;  // as it is now, beside its owner too; no file changes
  bool must_exist = false;
  std::string damage_advice = {};  // appended to errors about corrupt or missing files
};

class RocksKv final : public Kv {
 public:
  // Blocks while RocksDB recovers: for start-up. kCorruption if its files contradict themselves,
  // kBusy if another process has them open. `loop` outlives the store.
  static Result<std::unique_ptr<RocksKv>> Open(const RocksKvOptions& options, Loop& loop);
  ~RocksKv() override;

  void Apply(KvBatch batch, Durability durability, Done<void> done) override;
  Result<std::optional<std::string>> Get(std::string_view key) const override;
  Result<std::vector<std::pair<std::string, std::string>>> Scan(
      std::string_view prefix) const override;
  std::optional<Error> Obstacle() const override;

 private:
  struct Store;
  RocksKv(std::shared_ptr<Store> store, Loop& loop);
  void StartWrite();
  void OnWritten(std::uint64_t last_over, const Status& status);

  const std::shared_ptr<Store> store_;
  Loop& loop_;
  bool writing_ = false;
  std::optional<Error> obstacle_;
  Instant refused_at_;
  std::unique_ptr<WorkerPool> thread_;
  Scope scope_{loop_};
};

}  // namespace kronika

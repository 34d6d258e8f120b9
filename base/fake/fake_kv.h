// FakeKv: the Kv of tests and the simulator. A FakeKvStore is what survives of it when its broker
// dies; a FakeKv is one process' handle on it.
//
// Called on its loop.
// 1. Get and Scan see a batch at once; its completion comes later, in the order of the calls.
// 2. Crash() loses any suffix of the unsynced batches, by the seed; kSynced pins its batch and all
//    before it once it completes. Kill() loses nothing, as the operating system has every
//    batch, unless a sync has failed or batches are waiting.
// 3. Both end the life of every FakeKv made before; nothing of it completes any more.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/kv.h"
#include "base/loop.h"
#include "base/rng.h"

namespace kronika {

class FakeKvStore {
 public:
  // `rng` decides delays and what a crash loses; it outlives the store.
  explicit FakeKvStore(Rng& rng) : rng_(rng), life_(std::make_shared<bool>(true)) {}
  ~FakeKvStore() { *life_ = false; }
  FakeKvStore(const FakeKvStore&) = delete;
  FakeKvStore& operator=(const FakeKvStore&) = delete;

  void Crash();
  // The same, losing exactly the newest `batches` of the unsynced ones (all of them if there are
  // fewer).
  void CrashLosing(std::size_t batches);
  void Kill();
  std::size_t unsynced_batches() const { return unsynced_.size(); }

  // The next Apply fails with kIo before it changes anything.
  void FailNextApply() { fail_next_ = true; }
  // The next synced batch fails, and so do all later ones of that life. Any suffix of the unsynced
  // batches is lost with it.
  void FailNextSync() { fail_next_sync_ = true; }
  // New batches are not written before `until`. With an `obstacle` they wait for room or for a
  // descriptor; without one the disk hangs.
  void Stall(Instant until, std::optional<Error> obstacle = std::nullopt) {
    stalled_until_ = until;
    obstacle_ = std::move(obstacle);
  }
  // Against the rules of kv.h, the next batch completes but never becomes durable.
  void LoseNextBatch() { lose_next_ = true; }
  // Completions take a random time within [0, max].
  void SetDelay(Duration max) { delay_max_ = max; }

  // For tests: everything, as Get and Scan see it; and to put all of it there, durable.
  using Pairs = std::map<std::string, std::string, std::less<>>;
  const Pairs& pairs() const { return visible_; }
  void WriteAll(const Pairs& pairs) { durable_ = visible_ = pairs, unsynced_.clear(); }

 private:
  friend class FakeKv;
  static void ApplyTo(Pairs& pairs, const KvBatch& batch);
  void PinUpTo(std::uint64_t number);
  // Takes the batch into `unsynced_`, or tells why not.
  Status Take(std::uint64_t number, KvBatch batch, Durability durability);

  Rng& rng_;
  std::shared_ptr<bool> life_;
  Pairs durable_;
  Pairs visible_;
  std::map<std::uint64_t, KvBatch> unsynced_;  // by number, in order
  std::uint64_t last_number_ = 0;
  Instant last_completion_;
  Duration delay_max_ = std::chrono::microseconds(300);
  bool fail_next_ = false;
  bool fail_next_sync_ = false;
  bool lose_next_ = false;
  std::optional<Error> failure_;  // of this life
  Instant stalled_until_;
  std::optional<Error> obstacle_;
  std::optional<std::uint64_t> unwritten_from_;  // the end of the process loses these batches
};

class FakeKv final : public Kv {
 public:
  // Both outlive the object.
  FakeKv(FakeKvStore& store, Loop& loop)
      : store_(store), loop_(loop), life_(store.life_), open_(std::make_shared<bool>(true)) {}
  // What is under way still takes effect, but does not complete.
  ~FakeKv() override { *open_ = false; }

  void Apply(KvBatch batch, Durability durability, Done<void> done) override;
  Result<std::optional<std::string>> Get(std::string_view key) const override;
  Result<std::vector<std::pair<std::string, std::string>>> Scan(
      std::string_view prefix) const override;
  std::optional<Error> Obstacle() const override;

 private:
  FakeKvStore& store_;
  Loop& loop_;
  std::shared_ptr<bool> life_;
  std::shared_ptr<bool> open_;
};

}  // namespace kronika

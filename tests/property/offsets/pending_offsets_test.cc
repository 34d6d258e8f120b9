// GroupMap under plain commits, tombstones, transactions and their markers in any order, with
// checkpoints, restarts and installs of a compacted log in between. The oracle reads only the log:
// of each key the last record counts that is plain or committed.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "broker/coordinator/group/state/group_map.h"

namespace kronika::broker::pending_offsets_test {
namespace {

constexpr int kKeys = 4;

int Draw(int below) {
  return *rc::gen::resize(100, rc::gen::inRange(0, below));
}

OffsetKey Key(int number) {
  return {number < 2 ? "g" : "h", "t", number};
}

enum class Kind { kPlain, kTombstone, kTransactional, kCommit, kAbort };

struct Entry {
  Kind kind;
  int key;
  int producer;
  std::int64_t offset;              // in the log, and also the value that it commits
  std::optional<Kind> marker = {};  // of kTransactional

  bool IsMarker() const { return kind == Kind::kCommit || kind == Kind::kAbort; }
  bool IsOpen() const { return kind == Kind::kTransactional && !marker; }
  bool Counts() const {
    return kind == Kind::kPlain || kind == Kind::kTombstone || marker == Kind::kCommit;
  }
};

class World {
 public:
  void Act() {
    const int choice = Draw(13);
    if (choice < 5) return Append(static_cast<Kind>(choice));
    if (choice < 8) return Append(Kind::kTransactional);
    if (choice == 8) return Append(Kind::kCommit);
    if (choice == 9) return Checkpoint();
    if (choice == 10) return Restart();
    if (choice == 11) return Install();
    map_.TakeChanges();
    map_.ChangesLost();
  }

  void Check() const {
    for (int key = 0; key < kKeys; ++key) {
      std::int64_t expected = -1;
      bool pending = false;
      for (const Entry& entry : log_) {
        if (entry.key != key) continue;
        if (entry.Counts()) expected = entry.kind == Kind::kTombstone ? -1 : entry.offset;
        pending = entry.IsOpen() || (pending && entry.kind != Kind::kTombstone);
      }
      const StoredOffset* found = map_.FindOffset(Key(key));
      RC_ASSERT((found ? found->offset : -1) == expected);
      RC_ASSERT(map_.pending().Has(Key(key)) == pending);
    }
    const auto keys = map_.Keys();
    for (const auto& pair : store_) RC_ASSERT(std::ranges::count(keys, pair.first) > 0);
  }

 private:
  void Append(Kind kind) {
    const Entry next{kind, Draw(kKeys), Draw(3), std::ssize(log_)};
    for (Entry& entry : log_) {
      if (next.IsMarker() && entry.IsOpen() && entry.producer == next.producer) entry.marker = kind;
    }
    log_.push_back(next);
    Apply(next);
  }

  void Apply(const Entry& entry) {
    if (entry.IsMarker()) return map_.ApplyMarker(entry.producer, entry.kind == Kind::kCommit);
    const std::string key = EncodeKey(Key(entry.key));
    const std::string value = EncodeValue(StoredOffset{.offset = entry.offset});
    if (entry.kind == Kind::kTombstone) return map_.Apply(AsBytes(key), std::nullopt);
    if (entry.kind == Kind::kPlain) return map_.Apply(AsBytes(key), AsBytes(value));
    RC_ASSERT(
        map_.ApplyPending(entry.producer, entry.offset, AsBytes(key), AsBytes(value)).has_value());
  }

  void Checkpoint() {
    for (const auto& [key, value] : map_.TakeChanges()) {
      store_.erase(key);
      if (value) store_[key] = *value;
    }
    stored_entries_ = log_.size();
  }

  void Restart() {
    map_ = {};
    std::vector<std::pair<std::string, std::string>> pairs(store_.begin(), store_.end());
    if (Draw(2) == 0) std::ranges::reverse(pairs);
    for (const auto& [key, value] : pairs) RC_ASSERT(map_.Load(key, value).has_value());
    for (std::size_t i = stored_entries_; i < log_.size(); ++i) Apply(log_[i]);
  }

  // The leader is ahead, and has compacted its log up to the first open transaction.
  void Install() {
    map_.Clear();
    const GroupMap cleared = map_;
    for (int i = 0; i < 3; ++i) Append(static_cast<Kind>(Draw(5)));
    map_ = cleared;
    const auto stable = std::ranges::find_if(log_, &Entry::IsOpen);
    for (auto at = log_.begin(); at != log_.end(); ++at) {
      const auto replaces = [&](const Entry& later) {
        return later.key == at->key && later.Counts();
      };
      if (at >= stable || at->IsMarker() ||
          (at->Counts() && std::none_of(at + 1, stable, replaces)))
        Apply(*at);
    }
  }

  std::vector<Entry> log_;
  GroupMap map_;
  std::map<std::string, std::string> store_;
  std::size_t stored_entries_ = 0;
};

RC_GTEST_PROP(PendingOffsets, TheLastRecordThatCountsWins, ()) {
  World world;
  for (int step = 0; step < 80; ++step) {
    world.Act();
    world.Check();
  }
}

}  // namespace
}  // namespace kronika::broker::pending_offsets_test

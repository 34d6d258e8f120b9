// PersistentMap: an ordered map whose copies share what they have in common, so that an image with
// 10,000 partitions is copied in well under a microsecond and changed in a few.
//
//   root ──▶ [ chunk* | chunk* | chunk* ]
//               a chunk: up to kChunkEntriesMax pairs of key and value, sorted
//
// Called from any thread; a map is never changed under a reader. Invariants:
// 1. Chunks are not empty, sorted, and every key of one is below every key of the next.
// 2. A chunk and a root that more than one map can see are never written.
// 3. Changing one key copies the root (pointers) and one chunk; all other chunks keep their
//    address, which is what Diff() uses to pass over them.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace kronika::metadata {

// Equal in content: shared nodes by what they hold, not by address.
template <class Value>
bool SameValue(const Value& left, const Value& right) {
  return left == right;
}
template <class Node>
bool SameValue(const std::shared_ptr<Node>& left, const std::shared_ptr<Node>& right) {
  return left == right || (left && right && *left == *right);
}

template <class Key, class Value>
class PersistentMap {
 public:
  using Pair = std::pair<Key, Value>;
  static constexpr std::size_t kChunkEntriesMax = 64;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // The value of `key`, or null. Valid as long as any map that holds it.
  template <class LookupKey>
  const Value* Find(const LookupKey& key) const {
    const Position at = Locate(key);
    if (!at.found) return nullptr;
    return &(*(*root_)[at.chunk])[at.entry].second;
  }

  // The pair with the greatest key that is not above `key`, or null.
  template <class LookupKey>
  const Pair* Floor(const LookupKey& key) const {
    const Position at = Locate(key);
    if (!at.found && at.entry == 0) return nullptr;
    return &(*(*root_)[at.chunk])[at.found ? at.entry : at.entry - 1];
  }

  // Adds `key` or replaces its value.
  void Set(const Key& key, Value value) {
    const Position at = Locate(key);
    Root root = CopyRoot();
    if (root.empty()) root.push_back(std::make_shared<Chunk>());
    Chunk chunk = *root[at.chunk];
    if (at.found) {
      chunk[at.entry].second = std::move(value);
    } else {
      chunk.insert(chunk.begin() + static_cast<std::ptrdiff_t>(at.entry), {key, std::move(value)});
      ++size_;
    }
    Store(std::move(root), at.chunk, std::move(chunk));
  }

  // Removes `key`; false if it was not there.
  template <class LookupKey>
  bool Erase(const LookupKey& key) {
    const Position at = Locate(key);
    if (!at.found) return false;
    Root root = CopyRoot();
    Chunk chunk = *root[at.chunk];
    chunk.erase(chunk.begin() + static_cast<std::ptrdiff_t>(at.entry));
    --size_;
    Store(std::move(root), at.chunk, std::move(chunk));
    return true;
  }

  // Calls visit(key, value) in key order.
  template <class Visit>
  void ForEach(Visit&& visit) const {
    if (!root_) return;
    for (const auto& chunk : *root_) {
      for (const auto& [key, value] : *chunk) visit(key, value);
    }
  }

  // Calls visit(key, before, after) in key order for each key whose values differ; null = not
  // there. Shared chunks are passed over without a look inside.
  template <class Visit>
  static void Diff(const PersistentMap& before, const PersistentMap& after, Visit&& visit) {
    Cursor left{before.root_.get()};
    Cursor right{after.root_.get()};
    while (!left.done() || !right.done()) {
      if (SkipShared(left, right)) continue;
      const bool take_left =
          !left.done() && (right.done() || !(right.pair().first < left.pair().first));
      const bool take_right =
          !right.done() && (left.done() || !(left.pair().first < right.pair().first));
      const Key& key = take_left ? left.pair().first : right.pair().first;
      const Value* old_value = take_left ? &left.pair().second : nullptr;
      const Value* new_value = take_right ? &right.pair().second : nullptr;
      if (!old_value || !new_value || !SameValue(*old_value, *new_value))
        visit(key, old_value, new_value);
      if (take_left) left.Next();
      if (take_right) right.Next();
    }
  }

  bool operator==(const PersistentMap& other) const {
    bool equal = size_ == other.size_;
    if (equal) Diff(*this, other, [&](const Key&, const Value*, const Value*) { equal = false; });
    return equal;
  }

 private:
  using Chunk = std::vector<Pair>;
  using Root = std::vector<std::shared_ptr<const Chunk>>;

  struct Position {
    std::size_t chunk = 0;
    std::size_t entry = 0;
    bool found = false;
  };

  struct Cursor {
    const Root* root = nullptr;
    std::size_t chunk = 0;
    std::size_t entry = 0;

    bool done() const { return root == nullptr || chunk == root->size(); }
    const Pair& pair() const { return (*(*root)[chunk])[entry]; }
    void Next() {
      if (++entry == (*root)[chunk]->size()) NextChunk();
    }
    void NextChunk() {
      ++chunk;
      entry = 0;
    }
  };

  static bool SkipShared(Cursor& left, Cursor& right) {
    if (left.done() || right.done() || left.entry != 0 || right.entry != 0) return false;
    if ((*left.root)[left.chunk] != (*right.root)[right.chunk]) return false;
    left.NextChunk();
    right.NextChunk();
    return true;
  }

  Root CopyRoot() const { return root_ ? *root_ : Root{}; }

  // Where `key` is, or where it would be put.
  template <class LookupKey>
  Position Locate(const LookupKey& key) const {
    if (!root_ || root_->empty()) return {};
    auto chunk =
        std::upper_bound(root_->begin(), root_->end(), key,
                         [](const LookupKey& k, const auto& c) { return k < c->front().first; });
    if (chunk != root_->begin()) --chunk;
    const Chunk& entries = **chunk;
    auto entry =
        std::lower_bound(entries.begin(), entries.end(), key,
                         [](const Pair& pair, const LookupKey& k) { return pair.first < k; });
    return {.chunk = static_cast<std::size_t>(chunk - root_->begin()),
            .entry = static_cast<std::size_t>(entry - entries.begin()),
            .found = entry != entries.end() && !(key < entry->first)};
  }

  // Puts the changed chunk in place: dropped when empty, cut in two when too long.
  void Store(Root root, std::size_t at, Chunk chunk) {
    const auto place = root.begin() + static_cast<std::ptrdiff_t>(at);
    if (chunk.empty()) {
      root.erase(place);
    } else if (chunk.size() > kChunkEntriesMax) {
      const auto middle = chunk.begin() + static_cast<std::ptrdiff_t>(chunk.size() / 2);
      Chunk upper(std::make_move_iterator(middle), std::make_move_iterator(chunk.end()));
      chunk.erase(middle, chunk.end());
      *place = std::make_shared<const Chunk>(std::move(chunk));
      root.insert(place + 1, std::make_shared<const Chunk>(std::move(upper)));
    } else {
      *place = std::make_shared<const Chunk>(std::move(chunk));
    }
    root_ = std::make_shared<const Root>(std::move(root));
  }

  std::shared_ptr<const Root> root_;
  std::size_t size_ = 0;
};

}  // namespace kronika::metadata

// SnapshotMap: a hash map whose copies share all that they have in common. A look-up follows three
// pointers, and a change copies three nodes and one bucket, whatever the size of the map.
//
// A copy is a snapshot: other threads may read it while the original changes.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace kronika::registry {

template <class Key, class Value, class Hash = std::hash<Key>>
class SnapshotMap {
 public:
  std::size_t size() const { return size_; }

  // Null if there is none. Valid until this map changes.
  const Value* Find(const auto& key) const {
    const std::size_t hash = Hash{}(key);
    const Bucket* bucket = Child(Child(Child(root_.get(), hash, 0), hash, 1), hash, 2);
    if (bucket == nullptr) return nullptr;
    for (const auto& [each, value] : *bucket) {
      if (each == key) return &value;
    }
    return nullptr;
  }

  void Set(Key key, Value value) {
    Bucket& bucket = CopyBucketWithout(key);
    bucket.emplace_back(std::move(key), std::move(value));
    ++size_;
  }

  void Erase(const Key& key) {
    if (Find(key) != nullptr) CopyBucketWithout(key);
  }

  // Calls visit(key, value), in no particular order.
  void ForEach(const auto& visit) const { Walk(root_.get(), visit); }

 private:
  static constexpr std::size_t kBitsPerLevel = 5;
  static constexpr std::size_t kFanOut = 1 << kBitsPerLevel;
  using Bucket = std::vector<std::pair<Key, Value>>;
  template <class Below>
  using Node = std::array<std::shared_ptr<const Below>, kFanOut>;

  static std::size_t SlotOf(std::size_t hash, std::size_t level) {
    return (hash >> (level * kBitsPerLevel)) % kFanOut;
  }
  template <class Below>
  static const Below* Child(const Node<Below>* node, std::size_t hash, std::size_t level) {
    return node == nullptr ? nullptr : (*node)[SlotOf(hash, level)].get();
  }
  // Points `slot` to a copy that nobody else can see yet.
  template <class T>
  static T& Unshare(std::shared_ptr<const T>& slot) {
    const auto copy = slot ? std::make_shared<T>(*slot) : std::make_shared<T>();
    slot = copy;
    return *copy;
  }
  Bucket& CopyBucketWithout(const Key& key) {
    const std::size_t hash = Hash{}(key);
    auto& middle = Unshare(Unshare(root_)[SlotOf(hash, 0)]);
    Bucket& bucket = Unshare(Unshare(middle[SlotOf(hash, 1)])[SlotOf(hash, 2)]);
    size_ -= std::erase_if(bucket, [&](const auto& each) { return each.first == key; });
    return bucket;
  }
  template <class Below>
  static void Walk(const Node<Below>* node, const auto& visit) {
    if (node == nullptr) return;
    for (const auto& child : *node) Walk(child.get(), visit);
  }
  static void Walk(const Bucket* bucket, const auto& visit) {
    if (bucket == nullptr) return;
    for (const auto& [key, value] : *bucket) visit(key, value);
  }

  std::shared_ptr<const Node<Node<Node<Bucket>>>> root_;
  std::size_t size_ = 0;
};

}  // namespace kronika::registry

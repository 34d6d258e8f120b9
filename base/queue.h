// Queue: first in, first out, with an index. An empty std::deque takes 600 bytes, and a broker has
// many thousand replicas with several queues each, almost all of them empty.
//
// Called by its one owner. Iterators and references end with any change.
#pragma once

#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

namespace kronika {

template <class T>
class Queue {
 public:
  bool empty() const { return first_ == items_.size(); }
  std::size_t size() const { return items_.size() - first_; }
  auto begin() { return items_.begin() + static_cast<std::ptrdiff_t>(first_); }
  auto end() { return items_.end(); }
  auto begin() const { return items_.begin() + static_cast<std::ptrdiff_t>(first_); }
  auto end() const { return items_.end(); }
  T& operator[](std::size_t at) { return items_[first_ + at]; }
  const T& operator[](std::size_t at) const { return items_[first_ + at]; }
  T& front() { return items_[first_]; }
  const T& front() const { return items_[first_]; }
  T& back() { return items_.back(); }
  const T& back() const { return items_.back(); }

  void push_back(T item) { items_.push_back(std::move(item)); }
  void Append(std::vector<T> items) {
    if (items_.empty()) return items_.swap(items);
    items_.insert(items_.end(), std::move_iterator(items.begin()), std::move_iterator(items.end()));
  }
  // Before `place`.
  void Insert(typename std::vector<T>::iterator place, T item) {
    items_.insert(place, std::move(item));
  }
  void pop_back() {
    items_.pop_back();
    Settle();
  }
  void pop_front() {
    [[maybe_unused]] const T gone = std::move(items_[first_++]);
    Settle();
  }
  void clear() {
    items_.clear();
    first_ = 0;
    Settle();
  }
  template <class Condition>
  void EraseIf(const Condition& condition) {
    items_.erase(items_.begin(), begin());
    first_ = 0;
    std::erase_if(items_, condition);
    Settle();
  }

 private:
  static constexpr std::size_t kKeptBytes = 256;  // of an empty one, which may soon be filled again

  // Each item is moved at most once on its way, taken together.
  void Settle() {
    if (first_ * 2 < items_.size()) return;
    items_.erase(items_.begin(), begin());
    first_ = 0;
    if (items_.empty() && items_.capacity() * sizeof(T) > kKeptBytes) std::vector<T>().swap(items_);
  }

  std::vector<T> items_;
  std::size_t first_ = 0;  // what lies before it is gone
};

}  // namespace kronika

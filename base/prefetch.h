// Prefetch: asks for all cache lines of an object at once. Among thousands of partitions each one's
// state is cold, and code that reads it field by field waits for memory line by line. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <span>

namespace kronika {

template <class T>
void Prefetch(const T& object) {
  constexpr std::size_t kCacheLineBytes = 64;
  const auto bytes = std::as_bytes(std::span(&object, 1));
  for (std::size_t at = 0; at < sizeof(T); at += kCacheLineBytes) __builtin_prefetch(&bytes[at]);
  __builtin_prefetch(&bytes.back());
  // Without it g++ may find that the function has no effect, and drop its calls.
  std::atomic_signal_fence(std::memory_order_seq_cst);
}

// For a vector or a Queue: its first item, and the place of the next one that is added.
template <class Items>
void PrefetchEnds(const Items& items) {
  if (std::to_address(items.begin()) == nullptr) return;
  __builtin_prefetch(std::to_address(items.begin()));
  __builtin_prefetch(std::to_address(items.end()));
  std::atomic_signal_fence(std::memory_order_seq_cst);
}

}  // namespace kronika

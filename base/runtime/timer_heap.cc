// See timer_heap.h.
#include "base/runtime/timer_heap.h"

#include <utility>

namespace kronika {

TimerId TimerHeap::Add(Instant when, LoopTask task) {
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t number = free_slots_.back();
  free_slots_.pop_back();
  Slot& slot = slots_[number];
  slot.task = std::move(task);
  ++slot.uses;
  heap_.emplace_back();
  Settle(heap_.size() - 1, {.key = {.when = when, .sequence = ++last_sequence_}, .slot = number});
  return {(std::uint64_t{number} << 32) | slot.uses};
}

LoopTask TimerHeap::Remove(TimerId id) {
  const std::uint64_t number = id.value >> 32;
  const auto uses = static_cast<std::uint32_t>(id.value);
  if (uses % 2 == 0 || number >= slots_.size() || slots_[number].uses != uses) return {};
  return RemoveAt(slots_[number].position);
}

LoopTask TimerHeap::RemoveAt(std::size_t position) {
  const std::uint32_t number = heap_[position].slot;
  const Node last = heap_.back();
  heap_.pop_back();
  if (position < heap_.size()) Settle(position, last);
  // A slot whose count has run out is not used again.
  if (++slots_[number].uses != 0) free_slots_.push_back(number);
  return std::exchange(slots_[number].task, {});
}

void TimerHeap::Settle(std::size_t position, Node node) {
  while (position > 0 && node.key < heap_[(position - 1) / 2].key) {
    Put(position, heap_[(position - 1) / 2]);
    position = (position - 1) / 2;
  }
  for (std::size_t child = (2 * position) + 1; child < heap_.size(); child = (2 * position) + 1) {
    if (child + 1 < heap_.size() && heap_[child + 1].key < heap_[child].key) ++child;
    if (node.key < heap_[child].key) break;
    Put(position, heap_[child]);
    position = child;
  }
  Put(position, node);
}

void TimerHeap::Put(std::size_t position, Node node) {
  heap_[position] = node;
  slots_[node.slot].position = static_cast<std::uint32_t>(position);
}

}  // namespace kronika

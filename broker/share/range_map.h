// RangeMap: a value for some offsets, kept as disjoint ranges. Neighbours with equal values are one
// range, so two maps with the same content are equal.
//
// Pure. Each call costs a look-up and a step for each range that it touches.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

namespace kronika::broker {

// From `first` up to, and without, `end`.
struct OffsetRange {
  std::int64_t first = 0;
  std::int64_t end = 0;
  std::int64_t size() const { return end - first; }
  bool operator==(const OffsetRange&) const = default;
};

template <class Value>
class RangeMap {
 public:
  struct Part {
    OffsetRange range;
    Value value;
    bool operator==(const Part&) const = default;
  };

  bool empty() const { return parts_.empty(); }
  std::size_t range_count() const { return parts_.size(); }
  std::int64_t offset_count() const { return offset_count_; }
  // The lowest offset that has a value, or `otherwise`.
  std::int64_t FirstOr(std::int64_t otherwise) const {
    return empty() ? otherwise : parts_.begin()->first;
  }
  // The same from `offset` on.
  std::int64_t NextOr(std::int64_t offset, std::int64_t otherwise) const {
    const auto found = Reaching(parts_, offset);
    return found == parts_.end() ? otherwise : std::max(found->first, offset);
  }
  // Pairs of a first offset and its Part, ascending.
  auto begin() const { return parts_.begin(); }
  auto end() const { return parts_.end(); }

  // The ranges that overlap `range`, cut to it; at most `count_max` of them.
  std::vector<Part> Within(OffsetRange range, std::size_t count_max = SIZE_MAX) const {
    std::vector<Part> out;
    if (range.size() <= 0) return out;
    for (auto it = Reaching(parts_, range.first);
         it != parts_.end() && it->first < range.end && out.size() < count_max; ++it) {
      const auto& [own, value] = it->second;
      out.push_back({{std::max(own.first, range.first), std::min(own.end, range.end)}, value});
    }
    return out;
  }

  // Returns how many of its offsets had a value.
  std::int64_t Erase(OffsetRange range) {
    if (range.size() <= 0) return 0;
    const std::int64_t before = offset_count_;
    auto it = Reaching(parts_, range.first);
    while (it != parts_.end() && it->first < range.end) {
      const auto [own, value] = it->second;
      it = parts_.erase(it);
      offset_count_ -= own.size();
      if (own.first < range.first) Insert({{own.first, range.first}, value});
      if (own.end > range.end) Insert({{range.end, own.end}, value});
    }
    return before - offset_count_;
  }

  void Set(OffsetRange range, const Value& value) {
    if (range.size() <= 0) return;
    Erase(range);
    auto next = parts_.lower_bound(range.first);
    if (next != parts_.end() && next->first == range.end && next->second.value == value) {
      range.end = next->second.range.end;
      offset_count_ -= next->second.range.size();
      next = parts_.erase(next);
    }
    if (next != parts_.begin()) {
      Part& previous = std::prev(next)->second;
      if (previous.range.end == range.first && previous.value == value) {
        previous.range.end = range.end;
        offset_count_ += range.size();
        return;
      }
    }
    Insert({range, value});
  }

  bool operator==(const RangeMap&) const = default;

 private:
  // The first range that ends behind `offset`.
  template <class Parts>
  static auto Reaching(Parts& parts, std::int64_t offset) {
    auto it = parts.upper_bound(offset);
    if (it != parts.begin() && std::prev(it)->second.range.end > offset) --it;
    return it;
  }
  void Insert(Part part) {
    offset_count_ += part.range.size();
    parts_.emplace(part.range.first, std::move(part));
  }

  std::map<std::int64_t, Part> parts_;
  std::int64_t offset_count_ = 0;
};

}  // namespace kronika::broker

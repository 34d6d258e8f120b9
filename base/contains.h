// Whether a range has a value: std::ranges::contains, which g++ 12 lacks.
#pragma once

#include <algorithm>

namespace kronika {

template <std::ranges::forward_range Range>
bool Contains(const Range& range, const std::ranges::range_value_t<Range>& value) {
  return std::ranges::find(range, value) != std::ranges::end(range);
}

}  // namespace kronika

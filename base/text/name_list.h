// A list for people that does not grow with the cluster.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <vector>

namespace kronika {

// "a, b, c", of more than ten "a, b, ... and 3 more".
inline std::string FirstNames(std::vector<std::string> names) {
  constexpr std::size_t kNamesMax = 10;
  const std::size_t more = names.size() - std::min(names.size(), kNamesMax);
  names.resize(names.size() - more);
  return fmt::format("{}{}", fmt::join(names, ", "),
                     more > 0 ? fmt::format(" and {} more", more) : "");
}

}  // namespace kronika

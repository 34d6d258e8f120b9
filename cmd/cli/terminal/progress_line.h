// The line that shows progress on a terminal: a bar, facts in words and units, and the time left.
//
//   [=========>          ]  45%  1.8GiB left, 76.4MiB/s, about 24 s left
//
// Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kronika::cmd {

// A name as JSON has it, and a number that is ready to print.
using Fact = std::pair<std::string_view, std::string>;

struct ProgressLine {
  std::vector<Fact> facts;
  std::optional<double> done = {};  // from 0 to 1; without it the elapsed time replaces the bar
  std::int64_t seconds_elapsed = 0;

  // Shorter than `columns`, because a line that wraps cannot be written over. The first facts are
  // the first to be left out.
  std::string ToText(std::size_t columns) const;
};

}  // namespace kronika::cmd

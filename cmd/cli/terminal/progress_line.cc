// See progress_line.h.
#include "cmd/cli/terminal/progress_line.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "base/text/amounts.h"
#include "base/text/parse_number.h"

namespace kronika::cmd {
namespace {

enum class FactUnit : std::uint8_t { kCount, kBytes, kMegabytes, kSeconds };

struct FactWording {
  std::string_view name;
  std::string_view pattern;
  FactUnit unit = FactUnit::kCount;
};

// Any other fact is a count, followed by its name with blanks for underscores.
constexpr FactWording kFactWordings[] = {{"broker", "broker {}"},
                                         {"bytes", "{} left", FactUnit::kBytes},
                                         {"bytes_left", "{} left", FactUnit::kBytes},
                                         {"bytes_moved", "{} moved", FactUnit::kBytes},
                                         {"bytes_read", "{} read", FactUnit::kBytes},
                                         {"led", "leads {}"},
                                         {"letters_left", "{} dead letters left"},
                                         {"mb_checked", "{} checked", FactUnit::kMegabytes},
                                         {"mb_copied", "{} copied", FactUnit::kMegabytes},
                                         {"mb_per_second", "{}/s", FactUnit::kMegabytes},
                                         {"moved", "{} done"},
                                         {"partition", "partition {}"},
                                         {"records_per_second", "{} records/s"},
                                         {"seconds_left", "about {} left", FactUnit::kSeconds}};

std::string AmountOf(const std::string& value, FactUnit unit) {
  const double number = ParseWhole<double>(value).value_or(0);
  switch (unit) {
    case FactUnit::kCount:
      return std::to_string(std::llround(number));
    case FactUnit::kBytes:
      return WithUnit(value);
    case FactUnit::kMegabytes:
      return WithUnit(std::to_string(std::llround(number * 1e6)));
    case FactUnit::kSeconds:
      return RoundedTime(std::llround(number));
  }
  std::unreachable();
}

std::string DescribeFact(const Fact& fact) {
  const auto* wording = std::ranges::find(kFactWordings, fact.first, &FactWording::name);
  if (wording != std::end(kFactWordings))
    return fmt::format(fmt::runtime(wording->pattern), AmountOf(fact.second, wording->unit));
  std::string out = fmt::format("{} {}", fact.second, fact.first);
  std::ranges::replace(out, '_', ' ');
  return out;
}

// Rounds down, so that 100% means finished.
std::string DrawBar(double done, std::size_t width) {
  const auto percent = static_cast<std::size_t>(std::clamp(done, 0.0, 1.0) * 100);
  std::string bar(percent * width / 100, '=');
  if (percent < 100) bar += '>';
  return fmt::format("[{:<{}}] {:3}%", bar, width, percent);
}

}  // namespace

std::string ProgressLine::ToText(std::size_t columns) const {
  constexpr std::size_t kBarWidthMax = 20;
  const std::string head = done ? DrawBar(*done, std::min(kBarWidthMax, columns / 5))
                                : fmt::format("[{}]", RoundedTime(seconds_elapsed));
  std::vector<std::string> parts;
  for (const Fact& fact : facts) {
    if (fact != Fact{"seconds_left", "0"}) parts.push_back(DescribeFact(fact));
  }
  for (auto first = parts.begin(); first != parts.end(); ++first) {
    std::string line = fmt::format("{}  {}", head, fmt::join(first, parts.end(), ", "));
    if (line.size() < columns) return line;
  }
  return head.size() < columns ? head : "";
}

}  // namespace kronika::cmd

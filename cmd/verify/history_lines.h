// The lines of the histories that several processes add to: those of transactions and of queues.
//
// Pure. A line that a killed process left without its end counts as not written.
#pragma once

#include <fmt/core.h>

#include <charconv>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/split.h"
#include "cmd/verify/transaction_history.h"

namespace kronika::verify {

// By Outcome.
inline constexpr std::string_view kOutcomeWords[] = {"begin", "aborted", "commit", "committed"};

// The break comes first, so that a line never continues one that was cut off.
inline std::string Line(std::string_view text) {
  return fmt::format("\n{};", text);
}

inline std::string Text(Place place) {
  return fmt::format("{} {}", std::to_underlying(place.role), place.partition);
}

// The numbers of a line. One that is missing or wrong reads as 0 and spoils the line.
class Numbers {
 public:
  explicit Numbers(std::string_view text) : left_(text) {}
  bool more() const { return !left_.empty(); }
  bool all_read() const { return good_ && left_.empty(); }

  template <class Number = std::int64_t>
  Number Next() {
    const auto word = TakePart(left_, ' ');
    Number out = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), out);
    good_ = good_ && error == std::errc() && end == word.data() + word.size();
    return out;
  }
  Place NextPlace() {
    const auto role = Next<std::size_t>();
    good_ = good_ && role < std::size(kRoles);
    return {kRoles[role % std::size(kRoles)], Next<std::int32_t>()};
  }

 private:
  std::string_view left_;
  bool good_ = true;
};

// Brings a transaction to `outcome`. False: that cannot follow on what it had.
bool ReachOutcome(Outcome outcome, auto& transaction, bool is_new) {
  const Outcome due = outcome == Outcome::kCommitted ? Outcome::kCommitAsked : Outcome::kUnfinished;
  if (is_new != (outcome == Outcome::kUnfinished) || transaction.outcome != due) return false;
  transaction.outcome = outcome;
  return true;
}

// take(line, its number) for each whole line of `text`, which lacks the history's first one.
// kCorruption names the line that it refuses.
Status TakeLines(std::string_view text, const auto& take) {
  for (std::size_t number = 2; !text.empty(); ++number) {
    const auto line = TakePart(text, '\n');
    if (line.ends_with(';') && !take(line.substr(0, line.size() - 1), number))
      return Fail(ErrorCode::kCorruption,
                  fmt::format("line {} cannot be read: {}", number, line.substr(0, 200)));
  }
  return {};
}

}  // namespace kronika::verify

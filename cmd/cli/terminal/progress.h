// Progress of long work: on a terminal one line that is written over (progress_line.h), otherwise
// one JSON line a second. Both go to the standard error, and so stay apart from the result.
//
// Main thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/net/clock.h"
#include "cmd/cli/terminal/progress_line.h"

namespace kronika::cmd {

// How fast an amount of work shrinks, on average since it was largest.
class Pace {
 public:
  void Note(std::int64_t left, client::Moment now);
  std::int64_t done() const { return most_ - left_; }
  // From 0 to 1; none if there never was any work.
  std::optional<double> ShareDone() const;
  double PerSecond() const;
  // Adds "seconds_left", once work was seen to be done.
  void AddTimeLeft(std::vector<Fact>& facts) const;

 private:
  std::int64_t most_ = 0;
  std::int64_t left_ = 0;
  client::Moment since_{};
  client::Moment now_{};
};

class Progress {
 public:
  Progress();
  // At most once a second; `facts` in the order in which they are shown.
  bool due() const { return client::Now() >= next_; }
  // `pace` gives a terminal its bar and the time left. JSON has only the facts.
  void Show(const std::vector<Fact>& facts, const Pace& pace = {});
  // The same for work that lasts until `end`.
  void ShowUntil(const std::vector<Fact>& facts, client::Moment end);
  // Frees the terminal's line: a full bar stays above it, and anything else is erased. Show() may
  // follow.
  void Finish();
  // PrintMessage() on a line of its own.
  void Notify(std::string_view text);

 private:
  bool terminal_ = false;
  std::string_view line_end_;  // what Finish() has to print
  client::Moment began_;
  client::Moment next_;
};

// "12.3".
std::string Decimal(double value);

}  // namespace kronika::cmd

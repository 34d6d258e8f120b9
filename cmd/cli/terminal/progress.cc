// Progress; see progress.h.
#include "cmd/cli/terminal/progress.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cmath>
#include <cstdio>

namespace kronika::cmd {

Progress::Progress()
    : terminal_(isatty(STDERR_FILENO) == 1),
      began_(client::Now()),
      next_(began_ + std::chrono::seconds(1)) {}

std::string Decimal(double value) {
  return fmt::format("{:.1f}", value);
}

void Progress::Show(const std::vector<Fact>& facts) {
  next_ = client::Now() + std::chrono::seconds(1);
  const std::chrono::duration<double> spent = client::Now() - began_;
  std::string line = terminal_ ? fmt::format("\r{:.0f} s", spent.count())
                               : fmt::format("{{\"seconds\":{:.1f}", spent.count());
  for (const auto& [name, value] : facts) {
    line +=
        terminal_ ? fmt::format("  {} {}", value, name) : fmt::format(",\"{}\":{}", name, value);
  }
  line += terminal_ ? "\033[K" : "}\n";
  std::fputs(line.c_str(), stderr);
  std::fflush(stderr);
  shown_ = true;
}

void Pace::Note(std::int64_t left, client::Moment now) {
  if (left > most_) {
    most_ = left;
    since_ = now;
  }
  left_ = left;
  now_ = now;
}

double Pace::PerSecond() const {
  const std::chrono::duration<double> spent = now_ - since_;
  return spent.count() > 0 ? static_cast<double>(done()) / spent.count() : 0;
}

void Pace::AddTimeLeft(std::vector<Fact>& facts) const {
  if (PerSecond() <= 0) return;
  facts.emplace_back("seconds_left",
                     fmt::format("{:.0f}", std::ceil(static_cast<double>(left_) / PerSecond())));
}

void Progress::Finish() {
  if (terminal_ && shown_) std::fputc('\n', stderr);
}

}  // namespace kronika::cmd

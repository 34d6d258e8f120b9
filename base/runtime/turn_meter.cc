#include "base/runtime/turn_meter.h"

#include <algorithm>
#include <string>

namespace kronika {
namespace {

std::int64_t WholeMilliseconds(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

LongestTurn Longer(LongestTurn one, LongestTurn other) {
  return {.elapsed = std::max(one.elapsed, other.elapsed), .cpu = std::max(one.cpu, other.cpu)};
}

std::string DescribeCause(const TurnCause& cause) {
  if (cause.origin.line() == 0) return std::string(cause.what);
  // The folders before the file's name are those of whoever built the program.
  const std::string_view path = cause.origin.file_name();
  return fmt::format("{} at {}:{}", cause.what, path.substr(path.rfind('/') + 1),
                     cause.origin.line());
}

}  // namespace

void TurnMeter::Begin(Instant now, TurnCause cause) {
  turn_began_ = part_began_ = now;
  part_ = cause;
  longest_part_took_ = {};
}

void TurnMeter::Name(Instant now, TurnCause cause) {
  EndPart(now);
  part_began_ = now;
  part_ = cause;
}

void TurnMeter::EndPart(Instant now) {
  if (now - part_began_ < longest_part_took_) return;
  longest_part_ = part_;
  longest_part_took_ = now - part_began_;
}

void TurnMeter::End(Instant now) {
  LongestTurn turn{.elapsed = now - turn_began_, .cpu = now - turn_began_};
  if (now - cpu_read_at_ >= kCpuEvery) {
    cpu_read_at_ = now;
    const Duration before = std::exchange(cpu_read_, cpu_time_());
    turn.cpu = std::min(turn.elapsed, cpu_read_ - before);
  }
  Remember(now, turn);
  if (turn.elapsed > kNotable) Tell(now, turn);
}

void TurnMeter::Remember(Instant now, LongestTurn turn) {
  if (now >= window_ends_) {
    in_window_before_ = std::exchange(in_window_, {});
    window_ends_ = now + kWindow;
  }
  in_window_ = Longer(in_window_, turn);
}

void TurnMeter::Tell(Instant now, LongestTurn turn) {
  EndPart(now);
  const std::string text = fmt::format(
      "an event loop iteration took {} ms ({} ms of CPU time) and delayed other work; {} ms went "
      "to {}",
      WholeMilliseconds(turn.elapsed), WholeMilliseconds(turn.cpu),
      WholeMilliseconds(longest_part_took_), DescribeCause(longest_part_));
  if (turn.elapsed > kLong) {
    ++long_turns_;
    if (const auto times = warned_.Next(now))
      return log_->Warn("{}; slow iterations since the last report: {}", text, *times);
  }
  log_->Debug("{}", text);
}

LongestTurn TurnMeter::longest() const {
  return Longer(in_window_, in_window_before_);
}

}  // namespace kronika

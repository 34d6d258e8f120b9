// See clock_watch.h.
#include "broker/replicas/clock_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/planted.h"
#include "base/plural.h"
#include "raft/agreed_clock.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kClockKey = "clock";
constexpr std::uint8_t kClockFormat = 1;
constexpr std::int64_t kClockToleranceMs = raft::AgreedClock::kAgreeMs;
constexpr std::int64_t kPlausibleDowntimeMs = 86'400'000;
constexpr Duration kClockStorePeriod = std::chrono::minutes(30);
constexpr Duration kClockStorePeriodInDoubt = std::chrono::minutes(1);

std::string DescribeDisagreement(const std::vector<std::int64_t>& ahead_ms) {
  const auto differ = std::ranges::count_if(
      ahead_ms, [](std::int64_t ahead) { return std::abs(ahead) > kClockToleranceMs; });
  if (2 * differ < std::ssize(ahead_ms) + 1) return {};
  return fmt::format(
      "its clock differs by more than {} s from {} of {}; check time synchronization (NTP) on the "
      "hosts",
      kClockToleranceMs / 1000, differ, Plural(ahead_ms.size(), "other reachable broker"));
}

}  // namespace

ClockWatch::ClockWatch(Environment environment)
    : environment_(std::move(environment)),
      read_at_(environment_.loop.Now()),
      reading_ms_(environment_.loop.WallNowMs()) {
  Load();
}

void ClockWatch::Load() {
  const auto stored = environment_.kv.Get(kClockKey);
  if (stored && !*stored) return;
  LeReader in(stored ? AsBytes(**stored) : Bytes());
  const auto format = in.Int<std::uint8_t>();
  const auto last_ms = in.Int<std::int64_t>();
  const std::chrono::milliseconds left(
      std::clamp<std::int64_t>(in.Int<std::int64_t>(), 0, INT32_MAX));
  if (!in.ok() || format != kClockFormat || last_ms < 0)
    return Pause(environment_.pause, "the last clock time that it saved is unreadable");
  if (left > Duration()) Pause(left, "a pause from before its restart has not ended");
  const std::int64_t gap_ms = reading_ms_ - last_ms;
  if (gap_ms >= -kClockToleranceMs && gap_ms <= kPlausibleDowntimeMs) return;
  Pause(environment_.pause,
        gap_ms > 0
            ? fmt::format("it was stopped for {} s, or its clock was set ahead", gap_ms / 1000)
            : fmt::format("its clock went back by {} s while it was stopped", -gap_ms / 1000));
  peer_may_end_pause_ = left == Duration();
}

// Nothing waits for the write, and one that fails is repeated with the next.
void ClockWatch::Store() {
  const Duration left = PauseLeft();
  store_due_ = scope_.Now() +
               (left > Duration() ? std::min(left, kClockStorePeriodInDoubt) : kClockStorePeriod);
  const std::int64_t left_ms = left / std::chrono::milliseconds(1);
  KvBatch batch;
  batch.Put(std::string(kClockKey),
            LeWriter().Int(kClockFormat).Int(reading_ms_).Int(left_ms).Take());
  environment_.kv.Apply(std::move(batch), left_ms > 0 ? Durability::kSynced : Durability::kBuffered,
                        [](const Status&) {});
}

void ClockWatch::Tick() {
  DetectJump();
  disagreement_ = DescribeDisagreement(environment_.clocks_ahead_ms());
  if (scope_.Now() >= store_due_ && environment_.may_store()) Store();
}

void ClockWatch::DetectJump() {
  const Instant now = scope_.Now();
  const std::int64_t wall_ms = scope_.WallNowMs();
  const std::int64_t passed_ms =
      (now - std::exchange(read_at_, now)) / std::chrono::milliseconds(1);
  const std::int64_t jump_ms = wall_ms - std::exchange(reading_ms_, wall_ms) - passed_ms;
  if (std::abs(jump_ms) > kClockToleranceMs)
    Pause(environment_.pause, fmt::format("its clock jumped by {} s", jump_ms / 1000));
}

void ClockWatch::Pause(Duration length, std::string cause) {
  paused_until_ = scope_.Now() + std::min(length, environment_.pause);
  cause_ = std::move(cause);
  peer_may_end_pause_ = false;
  store_due_ = {};
}

Duration ClockWatch::PauseLeft() const {
  return std::max(paused_until_ - scope_.Now(), Duration());
}

void ClockWatch::AskPeers() {
  if (has_asked_ || answers_awaited_ > 0) return;
  Tick();
  const std::vector<BrokerId> peers = environment_.connected_peers();
  answers_awaited_ = peers.size();
  has_asked_ = peers.empty();
  for (const BrokerId peer : peers) {
    environment_.ask_peer(
        peer, scope_.Guard([this](const Result<Duration>& answer) { OnPeerAnswer(answer); }));
  }
}

void ClockWatch::OnPeerAnswer(const Result<Duration>& answer) {
  const bool vouches = answer && *answer == Duration();
  peers_pause_ = std::max(peers_pause_, answer.value_or(Duration()));
  if (has_asked_ || (--answers_awaited_ > 0 && !vouches)) return;
  has_asked_ = true;
  if (vouches && peer_may_end_pause_) Pause({}, "");
  if (!vouches && PauseLeft() == Duration() && peers_pause_ > Duration())
    Pause(peers_pause_, "the other brokers' clocks jumped before it started");
  Tick();
}

Result<Duration> ClockWatch::AnswerPeer() {
  Tick();
  if (disagreement_.empty() && (has_asked_ || PauseLeft() > Duration())) return PauseLeft();
  return Fail(ErrorCode::kUnavailable,
              "the broker's clock has not been verified against other brokers");
}

bool ClockWatch::InDoubt() {
  DetectJump();
  return (!disagreement_.empty() || read_at_ < paused_until_) &&
         !KRONIKA_PLANTED("any-clock-deletes");
}

std::string ClockWatch::Describe() const {
  if (!disagreement_.empty() || PauseLeft() == Duration()) return disagreement_;
  return fmt::format("{}; check the host's time, because deletions resume in {} min", cause_,
                     std::chrono::ceil<std::chrono::minutes>(PauseLeft()).count());
}

}  // namespace kronika::broker

// See retention.h.
#include "broker/replicas/retention.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/planted.h"
#include "base/steps.h"

namespace kronika::broker {
namespace {

// A line each, of one check; the others are summed up.
constexpr std::size_t kToldMax = 20;
constexpr Duration kInAHurry = std::chrono::seconds(10);

}  // namespace

std::string ClockDoubt::Look(Instant now, std::int64_t wall_ms,
                             const std::vector<std::int64_t>& ahead_ms) {
  if (last_) {
    const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(now - last_->at);
    const std::int64_t by_ms = wall_ms - last_->wall_ms - passed.count();
    if (std::abs(by_ms) > kAgreeMs) jump_ = {now, by_ms};
  }
  last_ = {now, wall_ms};
  if (KRONIKA_PLANTED("any-clock-deletes")) return {};
  const auto agree = std::ranges::count_if(
      ahead_ms, [](std::int64_t ahead) { return std::abs(ahead) <= kAgreeMs; });
  if (2 * (static_cast<std::size_t>(agree) + 1) <= ahead_ms.size() + 1) {
    return fmt::format(
        "the clocks of {} of {} other brokers differ from this one's by more than {} s",
        ahead_ms.size() - static_cast<std::size_t>(agree), ahead_ms.size(), kAgreeMs / 1000);
  }
  if (!jump_ || now - jump_->at >= kSettles) return {};
  return fmt::format("this broker's clock jumped by {} s", jump_->by_ms / 1000);
}

Retention::Retention(Environment environment) : environment_(std::move(environment)) {
  LookLater();
}

void Retention::LookLater() {
  const auto now = environment_.loop.Now();
  const std::chrono::milliseconds pause(environment_.check_interval_ms);
  next_ = now + pause;
  timer_ = environment_.loop.RunAfter(std::min<Duration>(pause, kInAHurry), [this] { OnTimer(); });
}

void Retention::OnTimer() {
  const Duration left = next_ - environment_.loop.Now();
  if (left <= Duration::zero() || (environment_.hurries && environment_.hurries())) return Look();
  timer_ = environment_.loop.RunAfter(std::min(left, kInAHurry), [this] { OnTimer(); });
}

bool Retention::MayDecide() {
  // The clock is looked at in any case, so that no jump is missed.
  std::string why = doubt_.Look(environment_.loop.Now(), environment_.loop.WallNowMs(),
                                environment_.clocks_ahead_ms());
  if (!environment_.allowed()) return false;
  if (why.empty()) why = environment_.old_metadata();
  if (!why.empty() && why != told_)
    environment_.log.Warn("retention deletes nothing for now: {}", why);
  if (why.empty() && !told_.empty()) environment_.log.Info("retention goes on");
  told_ = std::move(why);
  return told_.empty();
}

void Retention::Look() {
  LookLater();
  if (check_) return;
  check_ = std::make_shared<Check>();
  RunInSteps(environment_.loop, Lifetime::Watch(check_), "the check of retention",
             [this] { return Step(); });
}

bool Retention::Step() {
  const auto expire = [this](GroupId, Replica& partition) { Expire(partition); };
  if (MayDecide() && !check_->walk.Step(environment_.first_from, expire)) return false;
  if (check_->partitions > kToldMax) {
    environment_.log.Info("retention deletes records of {} partitions more: {} bytes",
                          check_->partitions - kToldMax, check_->untold_bytes);
  }
  check_.reset();
  return true;
}

void Retention::Expire(Replica& partition) {
  const auto expiry = partition.PlanRetention();
  if (!expiry) return;
  if (++check_->partitions <= kToldMax) {
    environment_.log.Info(
        "{}: retention deletes the records below offset {}: {} segments of {} bytes, {} of them "
        "for their age{}",
        partition.directory(), expiry->before, expiry->segments, expiry->bytes, expiry->by_age,
        expiry->remote_bytes > 0 ? fmt::format("; {} bytes in the bucket", expiry->remote_bytes)
                                 : "");
  } else {
    check_->untold_bytes += std::max(expiry->bytes, expiry->remote_bytes);
  }
  counters_.segments += expiry->segments;
  counters_.bytes += expiry->bytes;
  // What fails is decided again at the next check, here or by another leader.
  partition.DeleteRecords(expiry->before, [&log = environment_.log, name = partition.directory()](
                                              const AppendResult& result) {
    if (result.error == KafkaError::kNone) return;
    log.Debug("{}: retention deleted nothing: {}", name, result.text);
  });
}

}  // namespace kronika::broker

// See deletion_guard.h.
#include "broker/replicas/deletion_guard.h"

#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kGuardPeriod = std::chrono::seconds(1);
constexpr Duration kGuardPeriodAtStart = std::chrono::milliseconds(100);

}  // namespace

DeletionGuard::DeletionGuard(Environment environment)
    : environment_(std::move(environment)), open_at_(environment_.clock.loop.Now()) {
  scope_.Post([this] { Tick(); });
}

Doubt DeletionGuard::FindDoubt() {
  if (environment_.is_held()) return Doubt::kHeld;
  const std::optional<bool> is_older_copy = environment_.is_older_copy();
  if (is_older_copy.value_or(false)) return Doubt::kOlderCopy;
  if (environment_.metadata_age().value_or(Duration::max()) > kMetadataAgeMax)
    return Doubt::kMetadata;
  clock_.AskPeers();
  if (!is_older_copy || !clock_.has_asked_peers()) return Doubt::kStarting;
  return clock_.InDoubt() ? Doubt::kClock : Doubt::kNone;
}

DeletionGate::Answer DeletionGuard::Check() {
  // Read first, so that the search for a jump comes behind it.
  const std::int64_t now_ms = scope_.WallNowMs();
  const Doubt doubt = FindDoubt();
  if (doubt == Doubt::kNone) return Permit(now_ms);
  return doubt == Doubt::kClock ? Answer(Permit(std::nullopt)) : std::nullopt;
}

PermitLease DeletionGuard::Lease() {
  const Instant now = scope_.Now();
  const Answer permit = Check();
  if (!permit) return {.given_at = now};
  const Duration age = environment_.metadata_age().value_or(kMetadataAgeMax);
  return {.given_at = now, .until = now + (kMetadataAgeMax - age), .now_ms = permit->now_ms()};
}

void DeletionGuard::Confirm(Answered done) {
  if (!Check()) return done(std::nullopt);
  waiting_.push_back(std::move(done));
  AskController();
}

void DeletionGuard::AskController() {
  if (waiting_.empty() || std::exchange(asking_, true)) return;
  environment_.catch_up(
      scope_.Guard([this, askers = std::exchange(waiting_, {})](const Status& current) mutable {
        for (Answered& done : askers) done(current ? Check() : std::nullopt);
        asking_ = false;
        AskController();
      }));
}

void DeletionGuard::Tick() {
  scope_.RunAfterPeriod(clock_.has_asked_peers() ? kGuardPeriod : kGuardPeriodAtStart,
                        [this] { Tick(); });
  clock_.Tick();
  const Doubt doubt = FindDoubt();
  if (doubt == Doubt::kNone) open_at_ = scope_.Now();
  const Doubt lasting = scope_.Now() - open_at_ >= kReportedAfter ? doubt : Doubt::kNone;
  if (std::exchange(reported_, lasting) == lasting) return;
  if (lasting == Doubt::kNone) return environment_.log.Info("automatic deletions have resumed");
  environment_.log.Warn("this broker {}", DescribeLastingDoubt());
}

std::string DeletionGuard::DescribeLastingDoubt() const {
  const std::string paused = "has paused retention, compaction and all other automatic deletions: ";
  switch (reported_) {
    case Doubt::kHeld:
      return paused + "it is quarantined; see `kronika cluster recover`";
    case Doubt::kOlderCopy:
      return paused +
             "the bucket shows that this cluster is a clone or a stale copy; see `kronika storage "
             "status`, then `kronika storage claim`";
    case Doubt::kMetadata:
      return paused +
             "it cannot confirm with a controller that its metadata is current; `kronika broker "
             "list` shows which voters are down";
    case Doubt::kStarting:
      return paused +
             "it has just started and is waiting for responses from the other brokers and the "
             "bucket";
    case Doubt::kClock:
      return "has paused compaction and all time-based deletions: " + clock_.Describe();
    case Doubt::kNone:
      return {};
  }
  std::unreachable();
}

}  // namespace kronika::broker

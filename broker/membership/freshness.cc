// One question at a time; see freshness.h.
#include "broker/membership/freshness.h"

namespace kronika::broker {
namespace {

constexpr Duration kFreshnessPeriod = std::chrono::seconds(1);
constexpr Duration kPeriodWhileOld = std::chrono::milliseconds(50);  // logins are refused then
constexpr Duration kFreshnessTimeout = std::chrono::seconds(5);

}  // namespace

bool Freshness::AnswerIsApplied() const {
  return answer_ && environment_.image()->applied >= answer_->index;
}

std::optional<Duration> Freshness::Age() const {
  const Instant now = environment_.loop.Now();
  if (AnswerIsApplied()) return now - answer_->asked;
  if (confirmed_) return now - *confirmed_;
  // The registration was committed after the start, and so behind all that was before.
  if (environment_.registered()) return now - started_;
  return std::nullopt;
}

void Freshness::OnTimer() {
  const bool old = Age().value_or(kAgeMax) >= kAgeMax;
  scope_.RunAfterPeriod(old ? kPeriodWhileOld : kFreshnessPeriod, [this] { OnTimer(); });
  const Instant now = environment_.loop.Now();
  if (AnswerIsApplied()) confirmed_ = std::exchange(answer_, std::nullopt)->asked;
  if (asking_ || answer_) return;
  asking_ = true;
  environment_.ask(now + kFreshnessTimeout, scope_.Guard([this, now](Result<Index> index) {
    asking_ = false;
    if (index) answer_ = {.asked = now, .index = *index};
  }));
}

}  // namespace kronika::broker

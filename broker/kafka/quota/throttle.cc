// Charges, pauses and their timer; see throttle.h.
#include "broker/kafka/quota/throttle.h"

#include "base/text/utf8.h"
#include "metadata/controller/alter_quotas.h"

namespace kronika::broker {
namespace {

using metadata::QuotaType;

using metadata::kUserPrefix;
constexpr Duration kQuotaCheckInterval = std::chrono::seconds(1);
// An empty budget still lets a fetch read so much of its rate, or it would get single batches.
constexpr double kFetchSecondsMin = 0.1;

}  // namespace

void Throttle::Identify(std::string_view principal, std::string_view client_id) {
  if (principal.starts_with(kUserPrefix)) principal.remove_prefix(kUserPrefix.size());
  // What is left of a longer id matches only defaults, as the whole one would.
  client_id = client_id.substr(0, metadata::kQuotaNameBytesMax + 1);
  if (user_ == principal && client_id_ == client_id && found_at_ == quotas_.image()->applied)
    return;
  user_ = principal;
  client_id_ = client_id;
  FindBudgets();
}

void Throttle::FindBudgets() {
  found_at_ = quotas_.image()->applied;
  // The names become labels of a metric.
  const metadata::QuotaEntity client{.user = ToUtf8(user_), .client_id = ToUtf8(client_id_)};
  for (std::uint8_t type = 0; Applied& quota : applied_) {
    auto found = quotas_.Find(client, QuotaType{type++});
    if (found != quota.budget) quota = {.budget = std::move(found)};
  }
}

void Throttle::ShortenPauses() {
  for (Applied& quota : applied_) {
    if (quota.budget == nullptr) continue;
    quota.paused_until =
        std::min(quota.paused_until, Now() + quota.budget->bucket().Delay(Now(), kPauseMax));
  }
}

bool Throttle::MustWait(QuotaType type) {
  for (const QuotaType each : {type, QuotaType::kRequest}) {
    Applied& quota = Of(each);
    if (quota.budget != nullptr && !std::exchange(quota.used, true)) Pause(quota, kFirstWaitMax);
  }
  return paused_;
}

void Throttle::Hurry() {
  if (!held_) return;
  quotas_.loop().Post([weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && self->held_) self->EndWait();
  });
}

bool Throttle::MustClose(QuotaType type) {
  return budget(type) != nullptr && budget(type)->bucket().Delay(Now(), kPauseMax) == kPauseMax;
}

void Throttle::Charge(QuotaType type, double amount) {
  Applied& quota = Of(type);
  if (quota.budget == nullptr) return;
  quota.budget->Take(amount, Now());
  Pause(quota, kPauseMax);
}

std::size_t Throttle::FetchBytesMax() {
  if (budget(QuotaType::kFetch) == nullptr) return SIZE_MAX;
  const TokenBucket bucket = budget(QuotaType::kFetch)->bucket();
  const double bytes = std::max(bucket.Tokens(Now()), bucket.rate() * kFetchSecondsMin);
  return static_cast<std::size_t>(std::clamp<double>(bytes, 1, INT32_MAX));
}

void Throttle::BeginWork() {
  if (budget(QuotaType::kRequest) != nullptr && !working_since_) working_since_ = precise_now_();
}

void Throttle::EndWork() {
  ChargeWork();
  working_since_.reset();
}

// Pauses for time are short and may not make up for it, so the overdraft ends at one burst.
void Throttle::ChargeWork() {
  if (!working_since_ || budget(QuotaType::kRequest) == nullptr) return;
  const Instant now = precise_now_();
  ChargeTime(now - std::exchange(*working_since_, now));
}

void Throttle::ChargeTime(Duration work) {
  if (budget(QuotaType::kRequest) == nullptr) return;
  const std::chrono::duration<double, std::centi> percent = work;
  const TokenBucket bucket = budget(QuotaType::kRequest)->bucket();
  Charge(QuotaType::kRequest, std::min(percent.count(), bucket.Tokens(Now()) + bucket.burst()));
}

std::int32_t Throttle::ThrottleTimeMs() {
  ChargeWork();
  if (!paused_) return 0;
  return static_cast<std::int32_t>(
      std::chrono::ceil<std::chrono::milliseconds>(PauseLeft()).count());
}

Duration Throttle::PauseLeft() const {
  Duration out{};
  for (const Applied& quota : applied_) out = std::max(out, quota.paused_until - Now());
  return out;
}

void Throttle::Pause(Applied& quota, Duration most) {
  if (quota.budget->owner().type == QuotaType::kRequest) most = kRequestPauseMax;
  const Duration pause = quota.budget->bucket().Delay(Now(), most);
  const Instant until = Now() + pause;
  if (pause < kPauseMin || until <= quota.paused_until) return;
  quotas_.CountPause(*quota.budget, std::min(pause, until - quota.paused_until));
  quota.paused_until = until;
  if (std::exchange(paused_, true)) return;
  set_paused_(true);
  Arm();
}

void Throttle::Arm() {
  quotas_.loop().RunAfter(std::min(PauseLeft(), kQuotaCheckInterval), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->OnTimer();
  });
}

void Throttle::OnTimer() {
  if (found_at_ != quotas_.image()->applied) FindBudgets();
  ShortenPauses();
  if (PauseLeft() == Duration::zero()) EndWait();
  if (PauseLeft() > Duration::zero()) return Arm();
  paused_ = false;
  set_paused_(false);
}

void Throttle::EndWait() {
  client_gave_up_ = has_hung_up_ && has_hung_up_();
  if (held_) std::exchange(held_, nullptr)();
}

RemoteWork::RemoteWork(const std::weak_ptr<Throttle>& throttle) {
  const auto held = throttle.lock();
  if (!held || held->budget(QuotaType::kRequest) == nullptr) return;
  throttle_ = throttle;
  precise_now_ = held->precise_now_;
}

std::function<void(Duration)> RemoteWork::ChargerOver(Mailbox& back) const {
  if (!precise_now_) return nullptr;
  return CallAcross(back, [weak = throttle_](Duration work) {
    if (const auto throttle = weak.lock()) throttle->ChargeTime(work);
  });
}

}  // namespace kronika::broker

// Throttle: holds one connection to its quotas.
//
//   request ─▶ charge its budgets ─▶ answer with throttle_time_ms ─▶ pause ─▶ next request
//
// A connection has one on each loop that serves it. Its state there owns it; requests keep a
// weak_ptr. Invariants:
// 1. A charge that overdraws a budget pauses the connection until the budget has made up for it.
//    Later charges of other connections do not prolong that, so they all take turns.
// 2. A connection's first request for a budget waits while that is overdrawn. The client cannot be
//    told of this wait, so it ends before its timeout, and also when memory for requests is short.
// 3. If the overdraft then outlasts the longest pause, the connection is closed instead. That
//    bounds what a client gains by connecting again.
// 4. A refund, or a quota that is raised or deleted, shortens a pause within a second.
// 5. A client that hangs up during a pause has given up the requests that waited.
// Source: KIP-219.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "base/mailbox.h"
#include "broker/kafka/quota/client_quotas.h"
#include "broker/net/request_sink.h"

namespace kronika::broker {

class Throttle : public std::enable_shared_from_this<Throttle> {
 public:
  // A shorter pause is left for a later request, so that requests still share their syncs.
  static constexpr Duration kPauseMin = std::chrono::milliseconds(10);
  static constexpr Duration kPauseMax = std::chrono::minutes(10);
  static constexpr Duration kRequestPauseMax = std::chrono::seconds(1);  // as in Kafka
  static constexpr Duration kFirstWaitMax = std::chrono::seconds(20);

  // `precise_now` also advances within a turn of the loop.
  Throttle(ClientQuotas& quotas, const net::Peer& peer, std::function<Instant()> precise_now)
      : quotas_(quotas),
        set_paused_(peer.set_paused),
        has_hung_up_(peer.has_hung_up),
        precise_now_(std::move(precise_now)) {}

  // Call it before each request.
  void Identify(std::string_view principal, std::string_view client_id);
  // Whether a request that is charged to `type`, and for its time, has to wait by invariant 2.
  bool MustWait(metadata::QuotaType type);
  // Runs `request` at the end of the pause.
  void Hold(Thunk request) { held_ = std::move(request); }
  // Runs the held request, if there is one, in a later turn. The pause stays.
  void Hurry();
  // Whether a held request that is charged to `type` is refused by invariant 3.
  bool MustClose(metadata::QuotaType type);
  bool client_gave_up() const { return client_gave_up_; }

  // Returns null if no quota of that type applies.
  const std::shared_ptr<QuotaBudget>& budget(metadata::QuotaType type) { return Of(type).budget; }
  void Charge(metadata::QuotaType type, double amount);
  // The bytes that a fetch may read now.
  std::size_t FetchBytesMax();

  // The time between these two is charged to request_percentage.
  void BeginWork();
  void EndWork();
  // The work that has begun costs nothing.
  void ExemptWork() { working_since_.reset(); }
  // Charges it to request_percentage, also if another thread has done the work.
  void ChargeTime(Duration work);

  // For an answer that leaves now. It includes the work so far.
  std::int32_t ThrottleTimeMs();

 private:
  friend class RemoteWork;
  struct Applied {
    std::shared_ptr<QuotaBudget> budget;
    Instant paused_until;
    bool used = false;  // by a request of this connection
  };

  Applied& Of(metadata::QuotaType type) { return applied_.at(std::to_underlying(type)); }
  Instant Now() const { return quotas_.loop().Now(); }
  Duration PauseLeft() const;
  void FindBudgets();
  void ShortenPauses();
  void ChargeWork();
  void Pause(Applied& quota, Duration most);
  void Arm();
  void OnTimer();
  void EndWait();

  ClientQuotas& quotas_;
  const std::function<void(bool)> set_paused_;
  const std::function<bool()> has_hung_up_;
  const std::function<Instant()> precise_now_;
  std::string user_;
  std::string client_id_;
  Index found_at_;  // the image that the budgets are from
  std::array<Applied, std::to_underlying(metadata::QuotaType::kConnection)> applied_;  // by type
  std::optional<Instant> working_since_;
  Thunk held_;
  bool client_gave_up_ = false;
  bool paused_ = false;  // and a timer runs
};

// Charges a connection for what its request makes another loop do. It is made on the connection's
// loop, and used on the other one.
class RemoteWork {
 public:
  // It charges nothing unless the connection has a request_percentage.
  explicit RemoteWork(const std::weak_ptr<Throttle>& throttle = {});

  // Runs `work`. `back` leads to the connection's loop; if that is this one, it is timed already.
  void Run(Mailbox& back, const auto& work) const {
    if (!precise_now_ || back.is_direct()) return work();
    const Instant began = precise_now_();
    work();
    ChargerOver(back)(precise_now_() - began);
  }
  // For work that others time; null if nothing is charged.
  std::function<void(Duration)> ChargerOver(Mailbox& back) const;

 private:
  std::weak_ptr<Throttle> throttle_;
  std::function<Instant()> precise_now_;
};

// Charges its own lifetime as work.
class TimedWork {
 public:
  explicit TimedWork(const std::weak_ptr<Throttle>& throttle) : throttle_(throttle.lock()) {
    if (throttle_) throttle_->BeginWork();
  }
  ~TimedWork() {
    if (throttle_) throttle_->EndWork();
  }
  TimedWork(const TimedWork&) = delete;
  TimedWork& operator=(const TimedWork&) = delete;

 private:
  const std::shared_ptr<Throttle> throttle_;
};

}  // namespace kronika::broker

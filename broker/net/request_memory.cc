// Charging, the queue for room, and the end of the silent; see request_memory.h.
#include "broker/net/request_memory.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/plural.h"

namespace kronika::broker::net {
namespace {
// Silence is looked for this often in `silence_max`, while somebody waits, and counted in looks: a
// look that is late, since the process stood still, comes before what was sent meanwhile is read.
constexpr int kLooks = 10;
constexpr std::size_t kSilentShare = 16;
}  // namespace

void RequestMemory::Share(const Shared& shared, std::weak_ptr<SharedLimit> excess) {
  charged_.emplace(shared.budget);
  reserve_used_by_all_ = shared.reserve_used;
  excess_ = std::move(excess);
}

RequestMemoryStats RequestMemory::stats() const {
  return {.charged = charged_->held() + reserve_used_,
          .waiting = waiting_.size(),
          .waits = waits_,
          .closed = closed_};
}

bool RequestMemory::Fits(const RequestAccount& account, std::size_t room) const {
  return charged_->held() - account.charged_ + account.ChargeWith(room) <= charged_->Limit();
}

bool RequestMemory::IsAwaitedElsewhere() const {
  return charged_->IsAwaited(loop_->Now()) || (OwnsExcess() && excess_.lock()->OthersWait());
}

// It lasts until each of them has looked once.
void RequestMemory::TellOtherLoops() {
  charged_->NoteWait(loop_->Now() + (2 * options_.silence_max / kLooks));
}

void RequestMemory::Wait(RequestAccount& account) {
  waiting_.splice(waiting_.end(), others_, account.place_);
  TellOtherLoops();
  Serve();
  if (account.wanted_ > 0) ++waits_;
  if (Pressed()) Arm();
}

// Gives room to those who wait, in their order.
void RequestMemory::Serve() {
  if (!IsExceeded()) exceeding_ = nullptr;
  ReturnExcess();
  while (!waiting_.empty()) {
    RequestAccount& next = *waiting_.front();
    if (!Fits(next, next.wanted_)) {
      const bool has_exceeded = MayExceed() && IsExceeded();
      if (exceeding_ != nullptr || has_exceeded || !TakeExcess()) return ServeAgainSoon();
      exceeding_ = &next;
    }
    next.Give(next.wanted_);
  }
}

// What another loop frees wakes nobody here.
void RequestMemory::ServeAgainSoon() {
  if (!charged_->is_shared() || std::exchange(serves_again_, true)) return;
  TellOtherLoops();
  loop_->RunAfter(LoopBytes::kRetryPause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->serves_again_ = false;
    self->Serve();
  });
}

bool RequestMemory::OwnsExcess() const {
  const auto excess = excess_.lock();
  return excess && excess->own().jobs > 0;
}

// A refusal puts this loop in line, so that one with a steady backlog cannot keep the right.
bool RequestMemory::TakeExcess() {
  return MayExceed() || excess_.lock()->TryTake({.jobs = 1}, {.jobs = 1});
}

void RequestMemory::ReturnExcess() {
  if (exceeding_ == nullptr && OwnsExcess() && !IsExceeded()) excess_.lock()->Release({.jobs = 1});
}

void RequestMemory::Recharge(RequestAccount& account) {
  const std::size_t before = account.charged_;
  account.charged_ = account.ChargeWith(0);
  charged_->Set(charged_->held() - before + account.charged_);
  if (account.charged_ > before && charged_->borrowed() > 0) Arm();
  if (account.charged_ < before && Pressed()) return Serve();
  if (account.charged_ <= before) ReturnExcess();
}

void RequestMemory::Arm() {
  if (std::exchange(armed_, true)) return;
  loop_->RunAfter(options_.silence_max / kLooks, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Look();
  });
}

// Goes on for as long as little is free: who waits again and again, but never for long, is kept
// waiting as well.
void RequestMemory::Look() {
  armed_ = false;
  // Other connections may have given a part of the reserve back.
  for (RequestAccount* account : Accounts(waiting_)) account->GiveFromReserve(account->wanted_);
  if (Pressed()) TellOtherLoops();
  ReturnExcess();
  if (IsDeadlocked() && TakeExcess()) {
    exceeding_ = waiting_.front();
    exceeding_->Give(exceeding_->wanted_);
  }
  if (Pressed() || IsAwaitedElsewhere()) {
    Hurry(others_);
    Hurry(waiting_);
  }
  CloseSilent();
  if (Pressed() || charged_->borrowed() > 0 || charged_->held() > options_.bytes_max / 2) Arm();
}

// What a connection brings from another loop is charged unasked. So parts of requests alone may
// exceed the budget, and no answer would ever make room.
bool RequestMemory::IsDeadlocked() const {
  const auto awaits_answer = [](const RequestAccount* each) {
    return each->holding_.unanswered > each->holding_.allowance;
  };
  return !waiting_.empty() && exceeding_ == nullptr && IsExceeded() &&
         std::ranges::none_of(others_, awaits_answer) &&
         std::ranges::none_of(waiting_, awaits_answer);
}

void RequestMemory::Hurry(const Accounts& accounts) const {
  for (const RequestAccount* account : accounts) {
    if (account->holder_ == nullptr || account->holding_.unanswered <= account->holding_.allowance)
      continue;
    account->holder_->OnHurry();
  }
}

void RequestMemory::CloseSilent() {
  std::vector<RequestAccount*> silent;
  for (RequestAccount* account : others_) {
    account->Look();
    if (account->silent_looks_ >= kLooks) silent.push_back(account);
  }
  std::ranges::sort(silent, std::greater{}, &RequestAccount::silent_looks_);
  bool waited = std::exchange(waits_seen_, waits_) != waits_ || IsAwaitedElsewhere();
  for (RequestAccount* account : silent) {
    const bool is_tight = charged_->held() + kRoomBytesMax > charged_->Limit();
    if (!waited && !Pressed() && !(is_tight && IsAwaitedElsewhere())) break;
    waited = false;
    Close(*account);
  }
}

void RequestMemory::Close(RequestAccount& account) {
  ++closed_;
  const Peer& peer = account.holder_->peer();
  const std::string why = fmt::format(
      "the client sent only {} in {} s of an incomplete request ({} buffered) while other clients "
      "were waiting for memory (queued.max.request.bytes: {})",
      Plural(account.arrived_, "byte"),
      account.silent_looks_ * options_.silence_max / kLooks / std::chrono::seconds(1),
      Plural(account.holding_.begun, "byte"), options_.bytes_max + options_.reserve_bytes);
  log_->Warn("closed connection {} from {}: {}", peer.id, peer.address, why);
  account.holder_->OnSilent(why);
}

RequestAccount::RequestAccount(std::shared_ptr<RequestMemory> memory, RequestHolder* holder)
    : memory_(std::move(memory)), holder_(holder) {
  place_ = memory_->others_.insert(memory_->others_.end(), this);
}

RequestAccount::~RequestAccount() {
  Leave(0);
  memory_->others_.erase(place_);
}

std::size_t RequestAccount::ChargeWith(std::size_t room) const {
  const std::size_t bytes = held() + room;
  return bytes - std::min(bytes, holding_.allowance + from_reserve_);
}

void RequestAccount::Ask(std::size_t room) {
  KRONIKA_CHECK(room > 0 && room_ == 0 && wanted_ == 0);
  const std::size_t free = holding_.allowance - std::min(held(), holding_.allowance);
  if (room <= free) return Give(room);
  const std::size_t more = std::min(held(), RequestMemory::kRoomBytesMax);
  const std::size_t wanted = std::min(room, std::max(holding_.allowance, more));
  if (memory_->exceeding_ == this || (memory_->waiting_.empty() && memory_->Fits(*this, wanted))) {
    return Give(wanted);
  }
  if (free > 0) return Give(free);
  if (GiveFromReserve(wanted)) return;
  wanted_ = wanted;
  memory_->Wait(*this);
}

void RequestAccount::Give(std::size_t room) {
  if (std::exchange(wanted_, 0) > 0) {
    memory_->others_.splice(memory_->others_.end(), memory_->waiting_, place_);
  }
  room_ = room;
  memory_->Recharge(*this);
  holder_->OnRoom(room);
}

// Gives as much of `room` as the principal may have. False: that is nothing.
bool RequestAccount::GiveFromReserve(std::size_t room) {
  if (principal_ == nullptr) return false;
  const std::size_t reserve = memory_->options_.reserve_bytes;
  const std::size_t share = reserve / RequestMemory::kReserveShares;
  // Loops that take at the same moment may have exceeded either.
  room = std::min({room, reserve - std::min(reserve, memory_->reserve_used_by_all_->load()),
                   share - std::min(share, principal_->reserve_bytes->load())});
  if (room == 0) return false;
  SetFromReserve(from_reserve_ + room);
  Give(room);
  return true;
}

void RequestAccount::SetFromReserve(std::size_t bytes) {
  const std::size_t change = bytes - std::exchange(from_reserve_, bytes);
  memory_->reserve_used_ += change;
  *memory_->reserve_used_by_all_ += change;
  *principal_->reserve_bytes += change;
}

void RequestAccount::Received(std::size_t count) {
  KRONIKA_CHECK(count <= room_);
  room_ = 0;
  arrived_ += count;
}

void RequestAccount::Settle(const Holding& now) {
  holding_ = now;
  if (from_reserve_ > 0)
    SetFromReserve(std::min(from_reserve_, held() - std::min(held(), holding_.allowance)));
  memory_->Recharge(*this);
  // What it held was answered meanwhile.
  if (wanted_ > 0 && held() < holding_.allowance) {
    Give(std::min(wanted_, holding_.allowance - held()));
  }
  if (wanted_ > 0) GiveFromReserve(wanted_);
}

void RequestAccount::RequestIsWhole() {
  Forgive();
  if (memory_->exceeding_ == this) memory_->exceeding_ = nullptr;
}

void RequestAccount::Leave(std::size_t unanswered) {
  holder_ = nullptr;
  if (std::exchange(wanted_, 0) > 0) {
    memory_->others_.splice(memory_->others_.end(), memory_->waiting_, place_);
  }
  RequestIsWhole();
  room_ = 0;
  Settle({.unanswered = unanswered});
}

// Whether others may be waiting for what it holds of a request that is not whole.
bool RequestAccount::Blocks() const {
  return holder_ != nullptr && !paused_ && holding_.begun > holding_.allowance;
}

// Who waits for room is not looked at, and is not forgiven either: a byte now and then makes it
// wait again.
void RequestAccount::Look() {
  if (!Blocks() || arrived_ * kSilentShare >= holding_.begun) return Forgive();
  ++silent_looks_;
}

void RequestAccount::Forgive() {
  silent_looks_ = 0;
  arrived_ = 0;
}

}  // namespace kronika::broker::net

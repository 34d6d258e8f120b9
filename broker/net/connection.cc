// Slots, back-pressure and the order of replies; see connection.h.
#include "broker/net/connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "broker/net/fetch_memory.h"

namespace kronika::broker::net {
namespace {
// One gathered write takes no more than this; a reply larger than it goes alone.
constexpr std::size_t kSendBytesMax = 1024 * 1024;
constexpr std::size_t kSendPiecesMax = 256;
// The members of a group share one bounded queue at their coordinator.
constexpr std::size_t kCommitsInFlightMax = 64;
constexpr std::int16_t kProduceKey = 0;
constexpr std::int16_t kOffsetCommitKey = 8;
constexpr std::int16_t kSaslAuthenticateKey = 36;
// A handshake record's type and major version, where the upper half of a frame's size belongs.
constexpr std::int64_t kTlsHelloBegin = 0x1603;

// -1: the frame is too short to have one.
std::int16_t ApiKeyOf(const Slice& frame) {
  return frame.size() < sizeof(std::int16_t) ? std::int16_t{-1}
                                             : LoadBe<std::int16_t>(frame.data());
}

// Nothing: it has not arrived yet, or the frame has a size that is refused.
std::optional<std::int16_t> NextApiKey(const FrameReader& reader, const ConnectionLimits& limits) {
  constexpr std::size_t kKeyPosition = sizeof(std::int32_t);
  if (reader.buffered_bytes() < kKeyPosition + sizeof(std::int16_t)) return std::nullopt;
  const std::int64_t size = reader.DeclaredSize().value_or(0);
  if (std::cmp_less(size, sizeof(std::int16_t)) || std::cmp_greater(size, limits.frame_bytes_max))
    return std::nullopt;
  return LoadBe<std::int16_t>(reader.buffered().data() + kKeyPosition);
}

// The handlers of these APIs queue a write before they return, and their queues keep the order.
bool IsPipelined(std::int16_t api_key) {
  return api_key == kProduceKey || api_key == kOffsetCommitKey;
}
}  // namespace

// Held by the completion: completes its request once, at the latest when it is destroyed.
class Connection::Ticket {
 public:
  Ticket(std::weak_ptr<Connection> connection, std::shared_ptr<RequestAccount> account,
         std::uint64_t number)
      : connection_(std::move(connection)), account_(std::move(account)), number_(number) {}
  Ticket(Ticket&& other) noexcept
      : connection_(std::exchange(other.connection_, {})),
        account_(std::exchange(other.account_, {})),
        number_(other.number_) {}
  Ticket(const Ticket&) = delete;
  Ticket& operator=(const Ticket&) = delete;
  Ticket& operator=(Ticket&&) = delete;
  ~Ticket() { Finish(Outcome::Close("the request was dropped")); }

  void Finish(Outcome outcome) {
    auto connection = std::exchange(connection_, {}).lock();
    if (connection) connection->Complete(number_, std::move(outcome));
  }

 private:
  std::weak_ptr<Connection> connection_;
  std::shared_ptr<RequestAccount> account_;  // its bytes stay charged, also when that is gone
  const std::uint64_t number_;
};

Connection::Connection(ConnectionLimits limits, Peer peer, ByteStream* stream, RequestSink* sink,
                       std::shared_ptr<RequestMemory> memory)
    : limits_(limits),
      peer_(std::move(peer)),
      stream_(stream),
      sink_(sink),
      reader_(limits.frame_bytes_max),
      account_(std::make_shared<RequestAccount>(std::move(memory), this)) {}

Connection::~Connection() {
  if (!closed_) account_->Leave(unanswered_bytes_);
}

void Connection::Start() {
  BindPeer();
  Pump();
}

void Connection::Resume(FrameReader reader) {
  if (!peer_.close) BindPeer();
  reader_ = std::move(reader);
  last_read_ = Now();
  before_login_ = receiving_ = starved_ = false;
  Pump();
}

void Connection::BindPeer() {
  peer_.close = [weak = weak_from_this()](std::string reason) {
    if (const auto self = weak.lock()) self->Close(std::move(reason));
  };
  peer_.set_paused = [weak = weak_from_this()](bool paused) {
    if (const auto self = weak.lock()) self->SetPaused(paused);
  };
  peer_.set_principal = [weak = weak_from_this()](const std::string& name) {
    if (const auto self = weak.lock()) self->SetPrincipal(name);
  };
  peer_.has_hung_up = [weak = weak_from_this()] {
    const auto self = weak.lock();
    return self == nullptr || self->closed_ || self->stream_->HasHungUp();
  };
}

void Connection::SetPaused(bool paused) {
  paused_ = paused;
  account_->SetPaused(paused);
  if (!paused) Pump();
}

void Connection::SetPrincipal(const std::string& name) {
  if (scheduler_ == nullptr || principal_ != nullptr || closed_) return;
  principal_ = scheduler_->Join(name);
  account_->SetPrincipal(principal_);
}

void Connection::OnReceived(std::size_t count) {
  if (closed_) return;
  receiving_ = false;
  last_read_ = Now();
  account_->Received(count);
  reader_.Commit(count);
  starved_ = false;
  Pump();
}

void Connection::OnSent() {
  if (closed_) return;
  if (sending_ > 0 && slots_[sending_ - 1].outcome->last)
    return Close(slots_[sending_ - 1].outcome->reason);
  const Instant now = Now();
  for (; sending_ > 0; --sending_) FinishOldest(now);
  pieces_.clear();
  Pump();
}

// A fetch overlaps with no other request, so it is the oldest.
void Connection::OnSentPart() {
  if (closed_ || sending_ == 0) return;
  if (const auto& lease = slots_.front().outcome->lease) lease->OnProgress();
}

void Connection::FinishOldest(Instant now) {
  const Slot& slot = slots_.front();
  bytes_in_flight_ -= slot.request_bytes + slot.reply_bytes;
  if (times_ != nullptr) times_->Add(slot.api_key, slot.moments, now);
  if (slot.outcome->lease) slot.outcome->lease->OnSent();
  slots_.pop_front();
}

void Connection::OnLost() {
  if (!closed_) End();
}

void Connection::Close(std::string reason) {
  if (closed_) return;
  End();
  stream_->Close(std::move(reason));
}

void Connection::End() {
  closed_ = true;
  if (next_request_) unanswered_bytes_ -= std::exchange(next_request_, std::nullopt)->size();
  account_->Leave(unanswered_bytes_);
  for (Slot& slot : slots_) {
    LeaveWindow(slot);
    if (slot.outcome && slot.outcome->lease) slot.outcome->lease->Release();
  }
  if (principal_ != nullptr) scheduler_->Leave(*principal_);
  sink_->OnClosed(peer_);
}

// Completions may come from inside StartRequest; the flag turns that recursion into a loop.
void Connection::Pump() {
  if (pumping_ || closed_) return;
  const auto keep_alive = shared_from_this();
  pumping_ = true;
  do {
    StartRequests();
  } while (SendDue() && !closed_);
  SettleMemory();
  ReceiveMore();
  pumping_ = false;
}

bool Connection::HasRoomFor(std::size_t frame_bytes) const {
  if (slots_.empty()) return true;
  return slots_.size() < limits_.requests_in_flight_max &&
         bytes_in_flight_ + frame_bytes <= limits_.bytes_in_flight_max;
}

// Waiting for the reply to leave, and not only for the outcome, keeps the next handler off the
// stack of the partition or coordinator that gave that outcome.
bool Connection::MayStart(std::int16_t api_key) const {
  if (slots_.empty()) return true;
  if (api_key == kOffsetCommitKey && slots_.size() >= kCommitsInFlightMax) return false;
  if (api_key == kProduceKey && principal_ != nullptr && !scheduler_->MayPipeline(*principal_))
    return false;
  return IsPipelined(api_key) && slots_.back().api_key == api_key;
}

void Connection::StartRequests() {
  while (!closed_ && !refused_ && (next_request_ || TakeRequest())) {
    if (paused_ || waits_for_round_ || !MayStart(ApiKeyOf(*next_request_))) return;
    if (principal_ != nullptr && !FairScheduler::MayStart(*principal_)) return WaitForRound();
    StartRequest(*std::exchange(next_request_, std::nullopt));
  }
}

void Connection::WaitForRound() {
  waits_for_round_ = true;
  scheduler_->Wait(*principal_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->waits_for_round_ = false;
    self->Pump();
  });
}

// Moves the reader's next frame to `next_request_`. False: there is none, or no room for it.
bool Connection::TakeRequest() {
  // The outcome of a step of a login decides how large the next frame may be.
  if (before_login_ && !slots_.empty()) return false;
  if (starved_ || !HasRoomFor(static_cast<std::size_t>(reader_.DeclaredSize().value_or(0))))
    return false;
  const bool may_move = move_ && !before_login_ && !next_is_served_;
  const auto key = may_move ? NextApiKey(reader_, limits_) : std::nullopt;
  if (key && !sink_->Serves(peer_, *key)) {
    if (!slots_.empty() || paused_) return false;
    receiving_ = starved_ = true;
    move_(std::exchange(reader_, FrameReader(limits_.frame_bytes_max)));
    return false;
  }
  next_is_served_ = next_is_served_ || key.has_value();
  auto frame = NextFrame();
  if (!frame) {
    // The error takes its place in the queue, so that the replies before it still leave.
    slots_.push_back({.number = next_number_++, .outcome = Outcome::Close(frame.error().text)});
    refused_ = true;
    saw_malformed_frame_ = true;
    return false;
  }
  next_request_ = std::move(*frame);
  if (!next_request_) {
    starved_ = true;
    return false;
  }
  next_is_served_ = false;
  unanswered_bytes_ += next_request_->size();
  account_->RequestIsWhole();
  return true;
}

Result<std::optional<Slice>> Connection::NextFrame() {
  if (next_number_ > 0 && !before_login_) return reader_.Next();
  const std::int64_t declared = reader_.DeclaredSize().value_or(0);
  if (next_number_ == 0 && declared >> 16 == kTlsHelloBegin && !UsesTls(peer_.protocol))
    return Fail(ErrorCode::kUnsupported, std::string(kUnexpectedTls));
  if (before_login_ && std::cmp_greater(declared, limits_.login_bytes_max)) {
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("a request before authentication has {} bytes, but the limit is {} "
                            "(sasl.server.max.receive.size)",
                            declared, limits_.login_bytes_max));
  }
  return reader_.Next();
}

void Connection::StartRequest(Slice frame) {
  // Other requests may wait for long, and only their own bytes are charged.
  if (frame.block_size() > FrameReader::kIdleBlockBytesMax && ApiKeyOf(frame) != kProduceKey)
    frame = Detached(std::move(frame));
  const std::uint64_t number = next_number_++;
  slots_.push_back({.number = number, .request_bytes = frame.size(), .api_key = ApiKeyOf(frame)});
  Slot& slot = slots_.back();  // stays while the sink is called: this runs inside Pump()
  slot.moments = {.read = last_read_, .started = Now()};
  bytes_in_flight_ += frame.size();
  Completion done = [ticket = Ticket(weak_from_this(), account_, number)](Outcome outcome) mutable {
    ticket.Finish(std::move(outcome));
  };
  sink_->Handle(peer_, std::move(frame), std::move(done));
  slot.moments.handled = Now();
  if (principal_ != nullptr) ChargePrincipal(slot);
}

// A Produce that was answered at once, or that waits for a quota, says nothing about queues.
void Connection::ChargePrincipal(Slot& slot) {
  scheduler_->Charge(principal_, slot.moments.handled - slot.moments.started);
  if (slot.api_key != kProduceKey || slot.outcome || paused_ || closed_) return;
  slot.in_window = true;
  principal_->produce_window.Add(slot.request_bytes);
  scheduler_->OnProduceStarted(principal_, slot.moments.started);
}

void Connection::LeaveWindow(Slot& slot) {
  if (std::exchange(slot.in_window, false)) principal_->produce_window.Remove(slot.request_bytes);
}

void Connection::Complete(std::uint64_t number, Outcome outcome) {
  if (closed_) return;
  KRONIKA_CHECK(!slots_.empty() && number >= slots_.front().number);
  Slot& slot = slots_[number - slots_.front().number];
  KRONIKA_CHECK(!slot.outcome.has_value());
  unanswered_bytes_ -= slot.request_bytes;
  if (outcome.kind == Outcome::Kind::kReply && TotalSize(outcome.bytes) > limits_.reply_bytes_max) {
    outcome = Outcome::Close("the response exceeds the maximum response size");
  }
  if (outcome.kind == Outcome::Kind::kReply) {
    slot.reply_bytes = TotalSize(outcome.bytes);
    StoreBe(slot.size_field.data(), static_cast<std::int32_t>(slot.reply_bytes));
    bytes_in_flight_ += slot.reply_bytes;
  }
  if (outcome.kind == Outcome::Kind::kClose || outcome.last) refused_ = true;
  if (outcome.bare) slot.api_key = kSaslAuthenticateKey;
  if (outcome.logged_in && std::exchange(before_login_, false) && on_login_) on_login_();
  if (outcome.lease) outcome.lease->OnProgress();
  slot.outcome = std::move(outcome);
  slot.moments.answered = Now();
  if (slot.in_window)
    scheduler_->OnProduceAnswered(*principal_, slot.moments.started, slot.moments.answered);
  LeaveWindow(slot);
  Pump();
}

// Gathers the replies at the front of the queue into one write. True if requests ended without a
// reply, which leaves room to start others.
bool Connection::SendDue() {
  if (closed_ || sending_ > 0) return false;
  bool made_room = false;
  std::size_t bytes = 0;
  while (sending_ < slots_.size()) {
    Slot& slot = slots_[sending_];
    if (!slot.outcome.has_value()) break;
    const bool is_reply = slot.outcome->kind == Outcome::Kind::kReply;
    if (!is_reply && sending_ > 0) break;
    if (slot.outcome->kind == Outcome::Kind::kClose) {
      Close(slot.outcome->reason);
      return false;
    }
    slot.moments.due = Now();
    if (!is_reply) {
      made_room = true;
      FinishOldest(slot.moments.due);
      continue;
    }
    if (sending_ > 0 &&
        (bytes + slot.reply_bytes > kSendBytesMax || pieces_.size() >= kSendPiecesMax)) {
      break;
    }
    pieces_.push_back(slot.size_field);
    for (const auto& slice : slot.outcome->bytes) {
      if (!slice.empty()) pieces_.push_back(slice.bytes());
    }
    bytes += slot.reply_bytes;
    ++sending_;
    if (slot.outcome->last) break;
  }
  if (sending_ > 0) SendPieces();
  return made_room;
}

void Connection::SendPieces() {
  const Instant began = slots_.front().moments.due;
  stream_->Send(pieces_);
  if (principal_ != nullptr && scheduler_->counts()) scheduler_->Charge(principal_, Now() - began);
}

void Connection::SettleMemory() {
  if (closed_) return;
  account_->Settle({.unanswered = unanswered_bytes_,
                    .begun = reader_.buffered_bytes(),
                    .allowance = reader_.idle_block_bytes()});
}

void Connection::ReceiveMore() {
  if (closed_ || refused_ || paused_ || receiving_ || !starved_ || !HasRoomFor(1)) return;
  receiving_ = true;
  const bool many = !before_login_ && reader_.GainsFromBlockOf(limits_.read_bytes_max);
  arrived_ = many ? std::min(stream_->Arrived(), limits_.read_bytes_max) : 0;
  account_->Ask(reader_.room_bytes(arrived_));
}

// No bytes came since it was asked for: the reader still has that much room.
void Connection::OnRoom(std::size_t bytes) {
  stream_->Receive(reader_.Prepare(std::min(arrived_, bytes)).first(bytes));
}

}  // namespace kronika::broker::net

// Connection: the order and the bounds of one client connection, over an abstract byte stream.
//
//   stream ──bytes──> FrameReader ──frame──> sink          requests start in arrival order
//   stream <──one write in flight── due replies <── slots   replies leave in arrival order
//
// 1. A request is handed to the sink when the replies to all earlier ones have left, so that it
//    sees their outcome. Only Produce behind Produce and OffsetCommit behind OffsetCommit overlap.
//    Replies leave in arrival order, whatever order they complete in.
// 2. At most `requests_in_flight_max` requests, and `bytes_in_flight_max` bytes of request frames
//    and unsent replies (but always one request), are under way; beyond that neither a frame is
//    started nor the stream read, so TCP holds the client back.
// 3. A malformed frame closes the connection once the replies before it are sent. Nothing is read
//    after it. A reply that fits into no frame does the same.
// 4. Nothing is read without room in the memory that all connections share (request_memory.h). A
//    request's bytes are charged there as they arrive, until it is answered.
// 5. Pure protocol logic: one loop, no socket, and a clock only to measure; at most one Receive and
//    one Send are outstanding.
// 6. With SASL, a frame before login has at most `login_bytes_max` bytes, and none overlap.
// 7. Nothing is read behind a request that waits for its turn. So the end of the stream is not seen
//    before the requests in front of it have started.
// 8. A request also waits while the sink has paused the connection, and for its principal's share
//    of the loop (fair_scheduler.h). With the principal's window full, Produce does not overlap.
// 9. A request that the sink does not serve moves the stream to another loop's Connection. That
//    happens when its key has arrived and all earlier replies have left, so order is kept, and a
//    large request is read into the memory of the loop that serves it.
//
// Source: Kafka protocol guide ("Network").
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/net/byte_stream.h"
#include "base/net/frame_reader.h"
#include "broker/net/fair_scheduler.h"
#include "broker/net/request_memory.h"
#include "broker/net/request_sink.h"
#include "broker/net/request_times.h"

namespace kronika::broker::net {

struct ConnectionLimits {
  std::size_t frame_bytes_max = 100 * 1024 * 1024;  // socket.request.max.bytes
  std::size_t requests_in_flight_max = 512;
  std::size_t bytes_in_flight_max = 16 * 1024 * 1024;
  std::size_t read_bytes_max = 64 * 1024;   // of one read of small requests that have arrived
  std::size_t reply_bytes_max = INT32_MAX;  // of the frame's size field
  std::size_t login_bytes_max = 64 * 1024;  // sasl.server.max.receive.size
};

// The reason that the stream is closed with, so that the listener can tell its operator.
inline constexpr std::string_view kUnexpectedTls =
    "the client uses TLS, but this listener does not";
inline constexpr std::string_view kIdleReason = "idle for too long";

class Connection final : public RequestHolder, public std::enable_shared_from_this<Connection> {
 public:
  // `stream` and `sink` outlive the connection's use: until Close() was called on the stream or
  // OnLost() here.
  Connection(ConnectionLimits limits, Peer peer, ByteStream* stream, RequestSink* sink,
             std::shared_ptr<RequestMemory> memory);
  ~Connection();

  // Before Start(); `times` lives as long as the sink. Without it no clock is read.
  void MeasureInto(RequestTimes* times) { times_ = times; }
  // Before Start(); `scheduler` lives as long as the sink. It needs MeasureInto().
  void ScheduleBy(FairScheduler* scheduler) { scheduler_ = scheduler; }
  // Before Start(); called once, when an outcome says `logged_in`.
  void OnLogin(std::function<void()> call) { on_login_ = std::move(call); }
  // Before Start(). `move` takes the stream away, with the bytes that have been read of it. This
  // object then rests until Resume(), but can still be paused and closed.
  void OnMove(std::function<void(FrameReader)> move) { move_ = std::move(move); }
  void Start();
  // The stream has come from another loop, after the login. It takes the place of Start(), too.
  void Resume(FrameReader reader);
  void OnReceived(std::size_t count);
  void OnSent();
  void OnSentPart();
  // The stream ended by itself (end of file, reset, idle for too long): what is under way is
  // dropped.
  void OnLost();

  const Peer& peer() const override { return peer_; }
  void OnRoom(std::size_t bytes) override;
  void OnSilent(const std::string& why) override { Close(why); }
  void OnHurry() override { sink_->OnHurry(peer_); }
  // The stream held something that is no frame, or too large a one.
  bool saw_malformed_frame() const { return saw_malformed_frame_; }
  bool closed() const { return closed_; }
  bool paused() const { return paused_; }
  std::size_t requests_in_flight() const { return slots_.size(); }
  std::size_t bytes_in_flight() const { return bytes_in_flight_; }

 private:
  struct Slot {
    std::uint64_t number = 0;  // of the request on this connection
    std::size_t request_bytes = 0;
    std::size_t reply_bytes = 0;
    std::optional<Outcome> outcome = {};
    std::array<std::byte, 4> size_field = {};
    std::int16_t api_key = 0;
    bool in_window = false;  // its principal's
    RequestMoments moments = {};
  };

  // Answers for a completion that the sink dropped.
  class Ticket;

  Instant Now() const { return times_ != nullptr ? times_->Now() : Instant{}; }
  void BindPeer();
  void SetPaused(bool paused);
  void SetPrincipal(const std::string& name);
  void Pump();
  void StartRequests();
  bool HasRoomFor(std::size_t frame_bytes) const;
  bool MayStart(std::int16_t api_key) const;
  void WaitForRound();
  bool TakeRequest();
  Result<std::optional<Slice>> NextFrame();
  void StartRequest(Slice frame);
  void ChargePrincipal(Slot& slot);
  void LeaveWindow(Slot& slot);
  void Complete(std::uint64_t number, Outcome outcome);
  bool SendDue();
  void SendPieces();
  void FinishOldest(Instant now);
  void SettleMemory();
  void ReceiveMore();
  void Close(std::string reason);
  void End();

  const ConnectionLimits limits_;
  Peer peer_;
  ByteStream* const stream_;
  RequestSink* const sink_;
  RequestTimes* times_ = nullptr;
  FairScheduler* scheduler_ = nullptr;
  FairScheduler::Principal principal_;  // null: not known yet, or there is no scheduler
  Instant last_read_;                   // nothing is read while a whole frame waits
  FrameReader reader_;
  const std::shared_ptr<RequestAccount> account_;
  std::deque<Slot> slots_;  // requests under way, oldest first; the first `sending_` are being sent
  std::optional<Slice> next_request_;  // whole, and waits for its turn
  std::vector<Bytes> pieces_;          // of the Send in flight
  std::uint64_t next_number_ = 0;
  std::size_t bytes_in_flight_ = 0;   // requests and unsent replies
  std::size_t unanswered_bytes_ = 0;  // requests that have no outcome yet
  std::size_t sending_ = 0;
  std::size_t arrived_ = 0;  // what the next read is to take, if that is many requests
  std::function<void()> on_login_;
  std::function<void(FrameReader)> move_;
  bool before_login_ = UsesSasl(peer_.protocol);
  bool receiving_ = false;       // or waiting for room to read into, or for the stream to return
  bool starved_ = true;          // the reader needs more bytes before it can give a frame
  bool refused_ = false;         // a malformed frame was seen; nothing after it is read
  bool next_is_served_ = false;  // so it stays, however long it takes to read
  bool saw_malformed_frame_ = false;
  bool paused_ = false;
  bool waits_for_round_ = false;
  bool closed_ = false;
  bool pumping_ = false;
};

}  // namespace kronika::broker::net

// RequestSink: what stands behind the connections: the dispatcher, or a fake in tests.
//
// A frame goes in, an outcome comes back: neither side knows sockets or Kafka's messages of the
// other.
//
// A connection hands over one frame at a time. The exceptions are Produce behind Produce and
// OffsetCommit behind OffsetCommit; on a SASL listener only after an outcome said `logged_in`.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/buffer.h"
#include "base/crypto/security_protocol.h"
#include "base/loop.h"

namespace kronika::broker::net {

class FetchLease;

// Who asks. Lives as long as its connection; the sink keeps what it needs per connection by `id`.
struct Peer {
  std::uint64_t id = 0;      // of the connection, unique in this process
  std::string address = {};  // numeric, with the port; for log lines
  std::string host = {};     // numeric, without the port; never ::ffff:1.2.3.4
  std::string listener = {};
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  // "User:NAME" by the principal rules, if the protocol is SSL and the client showed a certificate.
  std::string certificate_principal = {};
  // Ends the connection now and drops what is under way; OnClosed is called from inside. A copy
  // may be kept: after the connection's end it does nothing.
  std::function<void(std::string reason)> close = {};
  // While a connection is paused no request starts and reading stops; replies still leave. When
  // the pause ends, requests start from inside. A copy may be kept, too.
  std::function<void(bool paused)> set_paused = {};
  // Names the principal whose share of the loop and of memory the connection uses. Only the first
  // call counts.
  std::function<void(const std::string& principal)> set_principal = {};
  // Whether the client has closed the connection, which is not noticed while reading stops. It
  // costs a system call. A copy may be kept.
  std::function<bool()> has_hung_up = {};
};

// What becomes of one request.
struct Outcome {
  enum class Kind {
    kReply,    // `bytes` leave as one frame
    kNoReply,  // nothing leaves (Produce with acks=0)
    kClose,    // the connection ends here, after the replies that are due before it
  };
  Kind kind = Kind::kNoReply;
  Slices bytes = {};        // without the size field
  std::string reason = {};  // of kClose and `last`, for people
  bool last = false;       // the connection ends behind this reply; no further frame is handed over
  bool logged_in = false;  // this request completed a login: the limits before login end
  bool bare = false;       // the frame was a SASL message without a header, and has no API key
  std::shared_ptr<FetchLease> lease = {};  // of the records in `bytes`, if it answers a fetch

  static Outcome Reply(Slices bytes) { return {.kind = Kind::kReply, .bytes = std::move(bytes)}; }
  static Outcome LastReply(Slices bytes, std::string reason) {
    return {
        .kind = Kind::kReply, .bytes = std::move(bytes), .reason = std::move(reason), .last = true};
  }
  static Outcome NoReply() { return {}; }
  static Outcome Close(std::string reason) {
    return {.kind = Kind::kClose, .reason = std::move(reason)};
  }
};

// Called at most once, on the loop; also from inside Handle(). Calling it after the connection's
// end does nothing. A sink that drops it without calling it closes the connection: a request is
// never left without an outcome.
using Completion = std::move_only_function<void(Outcome)>;

class RequestSink {
 public:
  virtual ~RequestSink() = default;
  // Called in the order in which the frames of one connection arrived. `peer` stays valid until
  // OnClosed.
  virtual void Handle(const Peer& peer, Slice frame, Completion done) = 0;
  virtual void OnClosed(const Peer& peer) = 0;
  // Others wait for the memory that requests of this connection hold: one that waits for something
  // is to be answered with what there is, soon, but not from inside.
  virtual void OnHurry(const Peer& peer) = 0;
  // False: requests with this key are for another loop, to which the connection has to move.
  virtual bool Serves(const Peer& /*peer*/, std::int16_t /*api_key*/) { return true; }
  // On the main loop, after Serves() has said no. Returns the position of the network loop to which
  // the connection moves now. It stays open for this sink, and may come back.
  virtual std::size_t OnMove(const Peer& /*peer*/) { return 0; }
  // Counts a new connection from `host`. A time above 0 refuses it: it is closed after that time.
  virtual Duration ThrottleNewConnection(std::string_view /*host*/) { return {}; }
};

}  // namespace kronika::broker::net

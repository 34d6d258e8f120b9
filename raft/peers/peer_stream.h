// PeerStream: one stream between two brokers, either side of it. On the loop.
//
// 1. The first message each way is a hello; frames follow, whole and in order.
// 2. A frame is checked before anything of it is given away; behind a damaged one nothing comes.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "raft/wire/transport.h"

namespace kronika {
class TlsContext;
}

namespace kronika::raft {

class PeerStream;
using PeerStreamPtr = std::shared_ptr<PeerStream>;

// What a stream tells: never from inside a call of it, and nothing behind `end`.
struct PeerStreamEvents {
  std::function<void(const PeerStreamPtr&, Slice message)> hello;
  // kCorruption: it was damaged on the way, and the stream is closed.
  std::function<void(const PeerStreamPtr&, Result<Frame>)> frame;
  std::function<void(const PeerStreamPtr&)> end;
};

struct PeerStreamLimits {
  std::size_t message_bytes_max = 0;
  std::size_t queue_bytes_max = 0;  // beyond the write under way
};

class PeerStream {
 public:
  virtual ~PeerStream() = default;

  // False if the stream has ended or its queue is full.
  virtual bool Send(Frame frame) = 0;
  // Before any frame.
  virtual bool SendHello(const std::string& bytes) = 0;
  virtual void Close() = 0;

  // The transport's notes.
  BrokerId peer = kNoBroker;
  Lane lane = Lane::kLiveness;
  bool dialled = false;
  bool turned_away = false;  // what still arrives is not looked at
  bool speaks_http = false;  // an HTTP/2 server answered: only gRPC reaches it
  bool over_grpc = false;
  std::uint64_t boot_epoch = 0;     // of the peer
  std::uint64_t process_nonce = 0;  // of the peer
  std::string address;              // that was dialled
  Instant up_since;
  std::shared_ptr<const TlsContext> checked_by;  // of a stream on a socket with TLS
  BrokerId certified = kNoBroker;                // whom the other end's certificate names
  std::string tls_failure;                       // why TLS ended the stream
  std::string grpc_failure;  // why gRPC ended a dialled stream; read after `end`

  bool encrypted() const { return certified != kNoBroker; }
};

}  // namespace kronika::raft

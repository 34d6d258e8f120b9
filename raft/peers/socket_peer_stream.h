// SocketPeerStream: a PeerStream on a socket of the broker's own loop, so that no thread hands
// a small record over on its way (docs/internals/formats.md has the bytes).
//
// 1. Each side begins with kPeerPreface, which tells brokers from everybody else who calls.
// 2. One write is under way; what was sent meanwhile leaves with the next one, gathered.
// 3. A frame that is small beside the block it was read into gets memory of its own: whoever keeps
//    one entry must not keep a block.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/net/frame_reader.h"
#include "base/net/socket_stream.h"
#include "raft/peers/peer_stream.h"
#include "raft/wire/frame_bytes.h"

namespace kronika::raft {

inline constexpr std::string_view kPeerPreface = "kronika\n";

class SocketPeerStream final : public PeerStream,
                               public std::enable_shared_from_this<SocketPeerStream> {
 public:
  // An empty `session` means no TLS.
  SocketPeerStream(SocketPlace place, Descriptor connected, TlsSession session,
                   PeerStreamEvents events, PeerStreamLimits limits);

  // Says the preface and reads; once.
  void Start();
  bool Send(Frame frame) override;
  bool SendHello(const std::string& bytes) override;
  void Close() override;

 private:
  struct Outgoing {
    std::string head;  // the size of what follows, then the frame's own head
    Slices payload;
    std::size_t bytes = 0;
  };
  bool Enqueue(Outgoing message);
  void WriteMore();
  void OnSent();
  void OnLost();
  void ReceiveMore();
  void OnReceived(std::size_t count);
  bool TakePreface(std::size_t count);
  void TakeMessages();
  void TakeFrame(const Slice& message, std::uint32_t sum);

  Loop& loop_;
  const PeerStreamEvents events_;
  const PeerStreamLimits limits_;
  SocketStream socket_;
  FrameReader reader_;
  FrameSums sums_;                                                // fed by the thread that reads
  std::string preface_ = std::string(kPeerPreface.size(), '\0');  // as the other side says it
  std::size_t preface_bytes_ = 0;
  std::deque<Outgoing> queue_;
  std::size_t queued_bytes_ = 0;  // without those under way
  std::size_t sending_ = 0;       // messages at the front of the queue that are under way
  std::vector<Bytes> pieces_;
  bool greeted_ = false;  // the hello has come
  bool closed_ = false;
};

}  // namespace kronika::raft

// SocketStream: one connected TCP socket, of a client or of another broker, on one loop.
//
// 1. What is sent leaves in one gathered write as far as the socket takes it.
// 2. Workers, if there are some, read and write what is large. The way to another thread and back
//    costs more than a small system call (docs/decisions/0018).
// 3. After Close() nobody is told anything. Memory that was lent with an owner may be used until
//    that is let go of, which happens on the loop; other memory is not touched any more.
// 4. With TLS, records are as full as the bytes allow, and many go into one system call. Workers
//    also decrypt and encrypt. Counts are of the plain bytes.
// 5. A stream that fills its buffers is read on in the same turn: up to 256 times or 1 MiB, and
//    less the more streams do so.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "base/buffer.h"
#include "base/descriptor.h"
#include "base/loop.h"

namespace boost::asio {
class io_context;
}

namespace kronika {

class TlsRecords;
class TlsSession;
class Workers;

// All of it outlives the stream, and the loop the workers.
struct SocketPlace {
  boost::asio::io_context& io;  // the loop's own
  Loop& loop;
  Workers* workers = nullptr;
};

class SocketStream {
 public:
  // Each in a turn of its own.
  struct Events {
    std::function<void(std::size_t count)> received;
    std::function<void(std::size_t count)> sent;  // of all pieces
    std::function<void()> lost;  // once, the last: the other end closed it, or it failed
    // Sees the bytes before `received`, on the thread that read them and so has them in its cache.
    std::function<void(Bytes)> inspect = nullptr;
    // The socket has taken a part of what is being sent, and has room for more.
    std::function<void()> sent_part = nullptr;
  };
  // Keeps what is being sent, or read into, where it is.
  using Owner = std::shared_ptr<const void>;

  // A socket that belongs to no loop, with what TLS has read ahead. Any thread may take it over.
  struct Released {
    Descriptor socket;
    std::shared_ptr<TlsRecords> tls = nullptr;
  };

  // `connected` does not block.
  SocketStream(SocketPlace place, Descriptor connected, Events events);
  // `session` has ended its handshake (tls_handshake.h). An empty one means no TLS.
  SocketStream(SocketPlace place, Descriptor connected, TlsSession session, Events events);
  SocketStream(SocketPlace place, Released released, Events events);
  ~SocketStream() { Close(); }
  SocketStream(const SocketStream&) = delete;
  SocketStream& operator=(const SocketStream&) = delete;

  // As ByteStream's (byte_stream.h). Without an owner the loop reads.
  void Receive(MutableBytes into, Owner owner = nullptr);
  std::size_t Arrived() const;
  bool HasHungUp() const;
  void Send(std::span<const Bytes> pieces, Owner owner);
  void Close();
  // Only while no Receive or Send is outstanding. Ends this object, but not the connection.
  Released Release();

  // After `lost`: what TLS found wrong, if anything. In TLS 1.3 the end that dialled learns only
  // here that its certificate was refused.
  std::string TlsFailure() const;

 private:
  struct Impl;
  const std::shared_ptr<Impl> impl_;  // operations under way hold it
};

}  // namespace kronika

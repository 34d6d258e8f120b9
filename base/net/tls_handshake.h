// TlsHandshake: turns a connected socket into a TLS connection, as either end.
//
//   loop: wait for the socket ──▶ CryptoPool: as far as the bytes reach ──▶ loop: wait, or done
//
// Called on the loop. Invariants:
// 1. A silent peer holds no thread, and before its first byte no memory of OpenSSL.
// 2. No byte behind the handshake is read. A ClientHello has at most 16 KiB.
// 3. The owner sets the time limit: destroying the handshake closes the socket, and `done` is not
//    called any more. `done` may destroy it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/crypto/tls_context.h"
#include "base/descriptor.h"

namespace boost::asio {
class io_context;
}

namespace kronika {

class CryptoPool;

// The first byte of a TLS connection: the type of a handshake record (RFC 8446, 5.1).
inline constexpr unsigned char kTlsFirstByte = 22;

// `socket` and `session` are for a SocketStream.
struct TlsConnection {
  Descriptor socket;
  TlsSession session;
  std::optional<Certificate> certificate;  // the other end's, verified
};

struct TlsHandshakeOptions {
  std::shared_ptr<const TlsContext> context;
  TlsRole role;
  std::string source;  // whose turn it takes in the pool
};

class TlsHandshake {
 public:
  // `io` is the loop's own; it and `pool` outlive the handshake. `done` gets kUnsupported: the
  // other end speaks no TLS; kIo: it hung up; kBusy: the pool is full; kInvalidArgument: one end
  // refused the other.
  TlsHandshake(boost::asio::io_context& io, CryptoPool& pool, Descriptor connected,
               TlsHandshakeOptions options, Done<TlsConnection> done);
  ~TlsHandshake();
  TlsHandshake(const TlsHandshake&) = delete;
  TlsHandshake& operator=(const TlsHandshake&) = delete;

 private:
  struct Impl;
  const std::shared_ptr<Impl> impl_;  // operations under way hold it
};

}  // namespace kronika

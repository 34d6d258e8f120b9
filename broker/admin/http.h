// HttpServer: the admin port, and the schema registry's port. Beast stays in http.cc.
//
// One loop. Invariants:
// 1. At most `connections_max` connections; a further one is closed at once, unless another
//    address holds at least two more than its own: that address then loses its oldest.
// 2. A request's header is at most 32 KiB, and each request arrives within `request_time_max`. So
//    does a TLS handshake, which runs on the threads for cryptography.
// 3. After Stop() the handler is not called any more.
// 4. A connection with a client certificate is not used again after the certificate has
//    expired or the TLS files were replaced.
// 5. Bodies above 64 KiB share `large_bodies_bytes_max`; one that does not fit is refused with 503.
// 6. A port with a certificate takes TLS. Unless it is `encrypted`, it also takes plain HTTP; the
//    first byte decides.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/crypto/security_protocol.h"
#include "base/loop.h"
#include "base/result.h"
#include "broker/admin/http_message.h"

namespace boost::asio {
class io_context;
}

namespace kronika {
class CryptoPool;
class TlsReloader;
}  // namespace kronika

namespace kronika::broker::admin {

struct HttpServerOptions {
  std::string host = "127.0.0.1";
  std::uint16_t port = 9644;  // 0 = the system chooses
  std::size_t connections_max = 64;
  Duration request_time_max = std::chrono::seconds(30);
  bool encrypted = false;  // plain HTTP is refused
  ClientAuth client_auth = ClientAuth::kNone;
  std::string name = "the admin port";  // in errors
  // The console sends its offsets in every partition of a topic.
  std::uint64_t body_bytes_max = 1 << 20;
  std::uint64_t large_bodies_bytes_max = 64 << 20;
  // Rewrites each final answer, also the server's own refusals.
  void (*finish)(HttpAnswer& answer) = nullptr;
};

using HandshakeFailed = std::function<void(const std::string& address, const Error& why)>;

// What the server runs on; outlives it. `io` is the loop's own.
struct HttpServerPlace {
  boost::asio::io_context* io = nullptr;
  Loop* loop = nullptr;
  // Null without a certificate.
  CryptoPool* crypto = nullptr;
  const TlsReloader* tls = nullptr;
  HandshakeFailed handshake_failed = {};
};

class HttpServer {
 public:
  // kInvalidArgument: the host is no address; kBusy: the port is in use; kIo.
  static Result<std::unique_ptr<HttpServer>> Open(HttpServerPlace place, HttpServerOptions options,
                                                  Handler handler);
  virtual ~HttpServer() = default;
  virtual void Stop() = 0;
  virtual std::uint16_t port() const = 0;
};

}  // namespace kronika::broker::admin

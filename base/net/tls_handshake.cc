// The steps of a handshake; see tls_handshake.h. OpenSSL reads and writes the socket itself, on
// threads that block SIGPIPE.
#include "base/net/tls_handshake.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <utility>

#include "base/crypto/crypto_pool.h"

namespace kronika {
namespace {

using Socket = boost::asio::posix::stream_descriptor;

constexpr unsigned char kAlertFirstByte = 21;
constexpr std::size_t kDiscardBytesMax = 64 << 10;

// Closing a socket with unread bytes resets it, and the other end may lose the alert that says why.
void DiscardUnread(int socket) {
  char ignored[kDiscardBytesMax];
  (void)::recv(socket, ignored, sizeof ignored, MSG_DONTWAIT);
}

// OpenSSL allocates what a ClientHello declares, up to 128 KiB and a third more, before the bytes
// have come. This follows the headers of records and messages, and fails the read that brings a
// length which no client needs (RFC 8446, 4 and 5.1).
class HelloWatch {
 public:
  void Attach(SSL* ssl) {
    ssl_ = ssl;
    BIO_set_callback_arg(SSL_get_rbio(ssl), reinterpret_cast<char*>(this));
    BIO_set_callback_ex(SSL_get_rbio(ssl),
                        [](BIO* bio, int event, const char* bytes, std::size_t, int, long,
                           int result, std::size_t* count) -> long {
                          if (event != (BIO_CB_READ | BIO_CB_RETURN) || result <= 0) return result;
                          auto* const self =
                              reinterpret_cast<HelloWatch*>(BIO_get_callback_arg(bio));
                          return self->Allows({bytes, *count}) ? result : -1;
                        });
  }
  static void Detach(SSL* ssl) { BIO_set_callback_ex(SSL_get_rbio(ssl), nullptr); }
  bool exceeded() const { return message_.left > kHelloBytesMax; }

 private:
  static constexpr std::size_t kHelloBytesMax = 16 << 10;

  // A header that ends in the length of the body behind it.
  struct Framing {
    // Whether `byte` is of a body.
    bool Take(unsigned char byte) {
      if (left > 0) {
        --left;
        return true;
      }
      if (position == 0) type = byte;
      recent = recent << 8 | byte;
      position = (position + 1) % header_bytes;
      if (position == 0) left = recent & length_mask;
      return false;
    }

    int header_bytes;
    std::size_t length_mask;
    int position = 0;
    unsigned char type = 0;
    std::size_t recent = 0;
    std::size_t left = 0;
  };

  bool Allows(std::string_view bytes) {
    // In the last of these states OpenSSL awaits the second hello that it has asked for.
    const auto state = SSL_get_state(ssl_);
    if (state != TLS_ST_BEFORE && state != TLS_ST_SR_CLNT_HELLO && state != TLS_ST_EARLY_DATA)
      return true;
    for (const char each : bytes) {
      const auto byte = static_cast<unsigned char>(each);
      if (record_.Take(byte) && record_.type == kTlsFirstByte) message_.Take(byte);
      if (exceeded()) return false;
    }
    return true;
  }

  const SSL* ssl_ = nullptr;
  Framing record_{.header_bytes = 5, .length_mask = 0xffff};
  Framing message_{.header_bytes = 4, .length_mask = 0xffffff};
};

}  // namespace

struct TlsHandshake::Impl : std::enable_shared_from_this<Impl> {
  Impl(boost::asio::io_context& io, CryptoPool& pool_in, Descriptor connected,
       TlsHandshakeOptions options_in, Done<TlsConnection> done_in)
      : pool(pool_in),
        socket(io, connected.Release()),
        options(std::move(options_in)),
        done(std::move(done_in)),
        awaited(options.role.dials ? Socket::wait_write : Socket::wait_read) {
    const int number = socket.native_handle();
    ::fcntl(number, F_SETFL, ::fcntl(number, F_GETFL) | O_NONBLOCK);
  }

  void Wait() {
    socket.async_wait(*awaited, [self = shared_from_this()](boost::system::error_code error) {
      if (self->done == nullptr) return;
      if (error) return self->Finish(Fail(ErrorCode::kIo, error.message()));
      self->OnReady();
    });
  }

  void OnReady() {
    // A port check that only connects and hangs up is dealt with here.
    if (awaited == Socket::wait_read) {
      if (const Status peeked = Peek(); !peeked) return Finish(std::unexpected(peeked.error()));
      if (!heard) return Wait();
    }
    const auto self = shared_from_this();
    const auto step = [self] {
      if (self->taken.exchange(true)) return;
      self->stepped = self->Step();
    };
    if (!pool.Run(options.source, step, [self] { self->OnStepped(); }))
      Finish(Fail(ErrorCode::kBusy, "too many TLS handshakes and authentications are pending"));
  }

  Status Peek() {
    if (heard) return {};
    unsigned char first = 0;
    const ssize_t count = ::recv(socket.native_handle(), &first, 1, MSG_PEEK);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return {};
    if (count <= 0)
      return Fail(ErrorCode::kIo, "the peer closed the connection before the TLS handshake");
    heard = true;
    if (first == kTlsFirstByte || first == kAlertFirstByte) return {};
    return Fail(ErrorCode::kUnsupported, "the peer does not use TLS");
  }

  // On a thread of the pool.
  Status Step() {
    if (!session) {
      KRONIKA_ASSIGN(session, options.context->NewSession(options.role));
      SSL_set_fd(session.get(), socket.native_handle());
      if (!options.role.dials) hello.Attach(session.get());
    }
    ERR_clear_error();
    const int outcome = SSL_get_error(session.get(), SSL_do_handshake(session.get()));
    if (outcome == SSL_ERROR_NONE) {
      awaited.reset();
      HelloWatch::Detach(session.get());
      certificate = session.PeerCertificate();
    } else if (outcome == SSL_ERROR_WANT_READ || outcome == SSL_ERROR_WANT_WRITE) {
      awaited = outcome == SSL_ERROR_WANT_READ ? Socket::wait_read : Socket::wait_write;
    } else {
      return Failure(outcome);
    }
    return {};
  }

  Status Failure(int outcome) {
    if (hello.exceeded())
      return Fail(ErrorCode::kInvalidArgument, "the peer's TLS hello is larger than 16 KiB");
    const int reason = ERR_GET_REASON(ERR_peek_error());
    ErrorCode code = ErrorCode::kInvalidArgument;
    if (outcome != SSL_ERROR_SSL || reason == SSL_R_UNEXPECTED_EOF_WHILE_READING)
      code = ErrorCode::kIo;
    if (reason == SSL_R_WRONG_VERSION_NUMBER) code = ErrorCode::kUnsupported;
    DiscardUnread(socket.native_handle());
    return Fail(code, session.Failure());
  }

  void OnStepped() {
    if (done == nullptr) return;
    taken = false;
    if (!stepped) return Finish(std::unexpected(stepped.error()));
    if (awaited) return Wait();
    Finish(TlsConnection{.socket = Descriptor(socket.release()),
                         .session = std::move(session),
                         .certificate = std::move(certificate)});
  }

  void Finish(Result<TlsConnection> result) {
    auto tell = std::exchange(done, nullptr);
    Close();
    tell(std::move(result));
  }

  // While a thread has the socket, its number must not become another file's: it is closed when
  // that job lets go of this object.
  void Close() {
    done = nullptr;
    if (taken.exchange(true)) return;
    boost::system::error_code ignored;
    (void)socket.close(ignored);
    session = {};
  }

  CryptoPool& pool;
  Socket socket;
  const TlsHandshakeOptions options;
  Done<TlsConnection> done;  // null after the end
  bool heard = false;        // the other end's first byte was seen
  // Who sets it has the socket and what follows: a step until OnStepped(), or Close() for good.
  std::atomic<bool> taken = false;
  std::optional<Socket::wait_type> awaited;  // nothing: the handshake is complete
  HelloWatch hello;
  TlsSession session;
  Status stepped;
  std::optional<Certificate> certificate;
};

TlsHandshake::TlsHandshake(boost::asio::io_context& io, CryptoPool& pool, Descriptor connected,
                           TlsHandshakeOptions options, Done<TlsConnection> done)
    : impl_(std::make_shared<Impl>(io, pool, std::move(connected), std::move(options),
                                   std::move(done))) {
  impl_->Wait();
}

TlsHandshake::~TlsHandshake() {
  impl_->Close();
}

}  // namespace kronika

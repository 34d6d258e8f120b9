// TlsContext: a certificate, its key and the trusted authorities, checked together. TlsSession:
// OpenSSL's state of one connection.
//
// A context never changes and may be used by any thread; a session by one thread at a time.
// 1. TLS 1.2 and 1.3 are spoken, with forward secrecy and AEAD ciphers only.
// 2. No session is resumed or renegotiated: each connection is checked against today's authorities.
// 3. No error text holds any part of a key.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/crypto/certificate.h"
#include "base/crypto/security_protocol.h"
#include "base/result.h"

struct ssl_st;
struct ssl_ctx_st;

namespace kronika {

// Paths of PEM files; an empty one is left out. Certificate and key may be one file.
struct TlsFiles {
  std::string certificate = {};
  std::string key = {};
  std::string authority = {};
};

// PEM texts.
struct TlsPem {
  std::string certificate = {};  // then its intermediates; a client may have none
  std::string key = {};
  std::string authority = {};  // one or more certificates
  std::string key_password = {};
  bool system_authorities = false;  // those of the operating system are trusted, too
  bool operator==(const TlsPem&) const = default;
};

// Blocks. kInvalidArgument, with the path and the cause.
Result<TlsPem> ReadTlsFiles(const TlsFiles& files);

// Which end of a connection this is, and what it demands of the other end.
struct TlsRole {
  bool dials = false;
  ClientAuth client_auth = ClientAuth::kNone;  // of an end that accepts
  // An end that dials always demands a certificate of a trusted authority.
  std::string host = {};   // name or IP address; a name is sent as SNI
  bool check_host = true;  // the certificate must name `host`
  bool http2 = false;      // by ALPN (RFC 7301): an end that dials offers it, the other takes it
};

class TlsSession {
 public:
  TlsSession() = default;  // no TLS
  explicit TlsSession(ssl_st* owned) : ssl_(owned) {}

  explicit operator bool() const { return ssl_ != nullptr; }
  ssl_st* get() const { return ssl_.get(); }
  ssl_st* Release() { return ssl_.release(); }

  // After the handshake: the other end's verified certificate, if it showed one.
  std::optional<Certificate> PeerCertificate() const;
  // After the handshake: whether both ends agreed on HTTP/2.
  bool ChoseHttp2() const;
  // Why an SSL_* call has just failed on this thread, for people. Empties OpenSSL's error queue.
  std::string Failure() const;

 private:
  struct Free {
    void operator()(ssl_st* ssl) const;
  };
  std::unique_ptr<ssl_st, Free> ssl_;
};

class TlsContext {
 public:
  // Takes milliseconds. kInvalidArgument: a text is no PEM, the key is not the certificate's or is
  // too weak, or the certificate is not valid now. `names` are for the error texts.
  static Result<std::shared_ptr<const TlsContext>> Make(const TlsPem& pem,
                                                        const TlsFiles& names = {});
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  // Ready for SSL_do_handshake once it has a socket; it may outlive the context.
  // kInvalidArgument: a host is to be checked, and there is none.
  Result<TlsSession> NewSession(const TlsRole& role) const;
  // Whether the context's own authorities take its certificate, from a server and from a client.
  // kInvalidArgument.
  Status CheckTrustsItself() const;
  // Whether the certificate and all that follow it in its file are valid now. Make() takes a chain
  // that is not, since some clients find another path to their root. kInvalidArgument, at `name`.
  Status CheckChainValidNow(const std::string& name) const;
  // Whether every authority of `earlier` is one of this context.
  bool TrustsAllOf(const TlsContext& earlier) const;

  // Whether the certificate is valid for this name or IP address.
  bool Names(const std::string& host) const;
  // Empty values if there is none.
  const Certificate& certificate() const { return certificate_; }
  // The certificate, then those that follow it in its file.
  const std::vector<Certificate>& chain() const { return chain_; }
  // When the first of chain() expires, since 1970.
  std::int64_t chain_not_after_ms() const;
  // When the first of the authorities expires, since 1970.
  std::optional<std::int64_t> authority_not_after_ms() const { return authority_not_after_ms_; }

 private:
  TlsContext();
  Status UsePair(const TlsPem& pem, const TlsFiles& names);
  Status Trust(const std::string& pem, const std::string& name);

  ssl_ctx_st* const context_;
  Certificate certificate_;
  std::vector<Certificate> chain_;
  std::set<std::string> authorities_;  // their SHA-256
  std::optional<std::int64_t> authority_not_after_ms_;
};

}  // namespace kronika

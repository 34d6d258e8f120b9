// TlsClient: whom a client trusts and which certificate it shows. TlsChannel: one connection's TLS.
//
// A TlsClient is immutable and shared by threads; a TlsChannel belongs to its Socket.
#pragma once

#include <memory>
#include <string>

#include "base/buffer.h"
#include "base/result.h"

struct ssl_ctx_st;
struct ssl_st;

namespace kronika::client {

// Certificates or a key, as PEM or PKCS12; the content tells which.
struct KeyStore {
  std::string content = {};  // empty: none
  std::string password = {};
  std::string name = {};  // for errors: the file or the property
};

struct TlsSettings {
  KeyStore trusted = {};            // none, and no folder: the authorities of the system
  std::string trusted_folder = {};  // as `openssl rehash` leaves it
  KeyStore certificate = {};        // with its chain
  KeyStore key = {};                // none: it is in `certificate`
  bool verify_host_name = true;
  bool allow_tls12 = true;
  bool allow_tls13 = true;
};

class TlsClient {
 public:
  // kInvalidArgument names the store and what is wrong with it.
  static Result<std::shared_ptr<const TlsClient>> Make(const TlsSettings& settings);

 private:
  friend class TlsChannel;
  std::shared_ptr<ssl_ctx_st> context_;
  bool verify_host_name_ = true;
};

// Reads from a non-blocking socket by itself. What it has to send, the owner takes and sends.
// Errors: kDenied, one side refuses the other; kIo, the connection ended or does not carry TLS.
class TlsChannel {
 public:
  TlsChannel(const TlsClient& client, const std::string& host, int descriptor);

  // False: call again when the socket can be read.
  Result<bool> Handshake();
  // How many bytes came; 0: call again when the socket can be read.
  Result<std::size_t> Read(MutableBytes to);
  Status Write(Bytes from);
  Slice TakeOutput();
  bool has_input() const;

 private:
  Status Outcome(int result) const;
  std::shared_ptr<ssl_st> ssl_;
  std::string host_;
};

}  // namespace kronika::client

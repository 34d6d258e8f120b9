// TlsClient: whom a client trusts and which certificate it shows. TlsChannel: one connection's TLS.
//
// A TlsClient is immutable and shared by threads; a TlsChannel belongs to its Socket.
#pragma once

#include <memory>
#include <string>

#include "base/buffer.h"
#include "base/crypto/tls_context.h"
#include "base/result.h"

namespace kronika::client {

// Certificates or a key, as PEM or PKCS12; the content tells which.
struct KeyStore {
  std::string content = {};  // empty: none
  std::string password = {};
  std::string name = {};  // for errors: the file or the property
};

struct TlsSettings {
  KeyStore trusted = {};      // none: the authorities of the system
  bool trust_system = true;   // false: without `trusted`, nobody is trusted
  KeyStore certificate = {};  // with its chain
  KeyStore key = {};          // none: it is in `certificate`
  bool verify_host_name = true;
  bool allow_tls12 = true;
  bool allow_tls13 = true;
};

class TlsClient {
 public:
  // kInvalidArgument names the store and what is wrong with it.
  static Result<std::shared_ptr<const TlsClient>> Make(const TlsSettings& settings);
  Result<TlsSession> NewSession(const std::string& host, bool check_host = true) const;
  bool verifies_host_name() const { return verify_host_name_; }

 private:
  std::shared_ptr<const TlsContext> context_;
  bool verify_host_name_ = true;
  std::uint64_t forbidden_versions_ = 0;  // as OpenSSL's options
};

// Reads from a non-blocking socket by itself. What it has to send, the owner takes and sends.
// Errors: kDenied, one side refuses the other; kIo, the connection ended or does not carry TLS.
class TlsChannel {
 public:
  TlsChannel(TlsSession session, std::string host, int descriptor);

  // False: call again when the socket can be read.
  Result<bool> Handshake();
  // After the handshake: kDenied unless the certificate is valid for the host, or for another name
  // of this machine.
  Status CheckNamesThisMachine() const;
  // How many bytes came; 0: call again when the socket can be read.
  Result<std::size_t> Read(MutableBytes to);
  Status Write(Bytes from);
  Slice TakeOutput();
  bool has_input() const;

 private:
  Status Outcome(int result) const;
  TlsSession ssl_;
  std::string host_;
};

}  // namespace kronika::client

// Both sides of a Kerberos login, for the SASL mechanism GSSAPI (RFC 4752).
//
//   client: ticket ──▶      ◀── the server's proof, if the client asked for mutual authentication
//           (empty) ──▶     ◀── the offer of security layers
//           choice ──▶
//
// Any thread, but one at a time for a context. Calls that take a service or a client read files,
// so they do not belong on the loop.
// 1. Only Kerberos 5 is accepted, not SPNEGO or IAKERB, so a server never contacts the KDC.
// 2. The keytab is read for each login.
// 3. No security layer is negotiated; encryption is left to TLS.
#pragma once

#include <mutex>
#include <string>
#include <string_view>

#include "base/result.h"

struct gss_ctx_id_struct;

namespace kronika {

struct KerberosService {
  std::string keytab;
  std::string principal;     // empty: any in the keytab
  std::string replay_cache;  // a file, created on first use
};

// kInvalidArgument: the library is missing. kUnavailable: the keytab cannot be used.
Status CheckKerberosService(const KerberosService& service);
// From krb5.conf; empty if there is none.
std::string DefaultKerberosRealm();

struct KerberosClientOptions {
  std::string service_name = {};  // a broker's principal is SERVICE_NAME/HOST
  std::string principal = {};     // empty: that of the ticket cache, or the first in the keytab
  std::string keytab = {};        // empty: tickets come from the ticket cache
  std::string ticket_cache = {};  // empty: the default cache
};

// A client's tickets, shared by its connections. Those from a keytab are kept in memory only.
class KerberosClient {
 public:
  explicit KerberosClient(KerberosClientOptions options);

 private:
  friend class KerberosContext;

  KerberosClientOptions options_;
  std::mutex mutex_;  // the library empties the cache while it replaces an old ticket
};

// One login. Errors are kDenied unless stated otherwise.
class KerberosContext {
 public:
  struct Acceptance {
    std::string principal;  // of the client
    std::string proof;      // empty without mutual authentication
    std::string offer;
  };

  KerberosContext() = default;
  ~KerberosContext();
  KerberosContext(const KerberosContext&) = delete;
  KerberosContext& operator=(const KerberosContext&) = delete;

  // The server's steps. kUnavailable: its keytab or its replay cache cannot be used.
  Result<Acceptance> Accept(const KerberosService& service, std::string_view ticket);
  // As in Kafka, the authorization id is ignored: kafka-python sends the server's name there.
  Status CheckChoice(std::string_view choice);

  // The client's steps. The first may wait for the KDC; kUnavailable if none answers.
  Result<std::string> Initiate(KerberosClient& client, const std::string& host);
  Status CheckProof(std::string_view proof);
  Result<std::string> AnswerOffer(std::string_view offer);

 private:
  Result<std::string> WrapNoSecurityLayer();
  Result<char> UnwrapSecurityLayers(std::string_view message);

  gss_ctx_id_struct* context_ = nullptr;
  std::string target_;
};

}  // namespace kronika

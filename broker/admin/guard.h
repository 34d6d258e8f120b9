// Guard: the login and the rights of the admin port (decision 0028), and
// the login of the schema registry's port.
//
// Called on the broker's loop. Invariants:
// 1. A login is demanded if the node file says so, if rights are enforced, while a broker with
//    security settings does not know the rights mode, and from callers whom the Kafka listeners
//    would not admit without one (anonymous_access.h).
// 2. A super user's certificate gets in whatever the broker knows.
// 3. A password is taken only over TLS, from this machine, or if the listeners take it in the
//    clear too. It is hashed once a connection. The user and the route's right are checked at each
//    request, against the newest metadata.
// 4. A broker whose metadata is not fresh admits no other login (safety rule C12).
// 5. A bearer token is treated like a password. Its expiry and its key are checked at each request.
// Source: RFC 6750 and 7617.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/crypto/crypto_pool.h"
#include "base/crypto/principal_rules.h"
#include "base/crypto/scram.h"
#include "base/loop.h"
#include "broker/admin/anonymous_access.h"
#include "broker/admin/route.h"
#include "broker/kafka/login/key_source.h"
#include "broker/model/audit_log.h"
#include "metadata/image/image.h"

namespace kronika::broker::admin {

class SaslLogins;

struct GuardedPort {
  std::string_view listener = "admin";  // in audit lines
  std::string_view description = "the admin port";
  bool has_routes = true;  // those of routes.h; without them, every request needs only a login
};

// Whose client certificate is a login, beside those of super users. A CA that only vouches for
// brokers must not open this port to all its other certificates.
enum class CertificateLogins : std::uint8_t { kNone, kIfEnforced, kAll };

struct GuardOptions {
  bool has_security = false;  // the node file has a security setting
  bool login_required = false;
  AnonymousAccess anonymous = {};
  CertificateLogins certificate_logins = CertificateLogins::kAll;
  bool passwords_without_tls = false;
  bool logins_need_certificate = false;     // as on every listener with SASL
  bool passwords_only_for_reports = false;  // the listeners demand other logins
  std::vector<std::string> super_users = {};
  PrincipalRules principal_rules = {};
  Duration failure_delay = {};  // before a wrong password is answered
  GuardedPort port = {};
};

// What this broker knows of users and rights.
struct KnownRights {
  metadata::ImagePtr image = nullptr;  // null while the broker starts
  bool caught_up = false;              // at some time since the start
  bool fresh = false;
};

// Kept with a connection after its login.
struct Login {
  std::string principal;
  std::string mechanism = {};  // for the audit log
  // Empty after a login by certificate.
  Secret authorization = {};
  std::string user = {};
  ScramVerifier verifier = {};
  std::optional<TokenGrant> token = {};  // in place of the verifier
  std::string delegation_token = {};     // its id
};

class Guard {
 public:
  struct Environment {
    Loop& loop;
    CryptoPool& crypto;
    AuditLog& audit;
    std::function<KnownRights()> known;
    Handler admitted;                 // gets the requests that pass, with their caller
    KeySource* token_keys = nullptr;  // null: bearer tokens are not accepted
    SaslLogins* sasl = nullptr;       // null at a port without routes
  };

  // It lives as long as the loop turns.
  Guard(Environment environment, GuardOptions options)
      : environment_(std::move(environment)), options_(std::move(options)) {}

  HttpAnswer Answer(const HttpRequest& request);
  // Of one that failed.
  void TraceHandshake(std::string_view address, const Error& why) const;

 private:
  struct Failure;

  HttpAnswer ByCertificate(const HttpRequest& request, const std::string& principal);
  HttpAnswer ByPassword(const HttpRequest& request, std::string_view authorization);
  HttpAnswer BySession(const HttpRequest& request, Login login, std::string_view id);
  HttpAnswer OnChecked(const HttpRequest& request, Login login, Result<ScramVerifier> matched);
  void VerifyToken(const HttpRequest& request, const Login& login, bool keys_are_current,
                   const Responder& tell);
  HttpAnswer RejectLater(const HttpRequest& request, const Login& tried, const Failure& failure);
  HttpAnswer Accept(const HttpRequest& request, const Login& login);
  HttpAnswer Reject(const HttpRequest& request, const Login& tried, const Failure& failure);
  HttpAnswer WithoutLogin(const HttpRequest& request);
  HttpAnswer CheckRight(HttpRequest request, const std::string& principal);
  HttpAnswer Pass(HttpRequest request, std::string_view principal) const;

  bool MayDescribe(const HttpRequest& request) const;
  bool KnowsEnoughFor(const HttpRequest& request) const;
  bool DemandsLogin(const HttpRequest& request, Need need) const;
  bool TakesPasswords(const HttpRequest& request) const;
  bool TakesCertificates() const;
  metadata::RightsMode Mode() const;
  Need NeedFor(const HttpRequest& request) const;
  bool IsStillValid(const Login& login) const;
  metadata::Caller CallerOf(const HttpRequest& request, std::string_view principal) const;
  void TraceDenial(AuditEvent event, const HttpRequest& request, std::string_view principal) const;

  const Environment environment_;
  const GuardOptions options_;
};

}  // namespace kronika::broker::admin

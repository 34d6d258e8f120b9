// See guard.h.
#include "broker/admin/guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/planted.h"
#include "base/text/base64.h"
#include "broker/kafka/login/password_check.h"
#include "metadata/image/rights.h"

namespace kronika::broker::admin {

struct Guard::Failure {
  int status;
  std::string_view reason;  // for the trace
  std::string_view text;    // for the client
};

namespace {

using metadata::Operation;
using metadata::RightsMode;

constexpr std::string_view kBasic = "Basic ";
constexpr std::string_view kListener = "admin";
constexpr std::string_view kNoLogin =
    "the admin port requires authentication: a user name and password, or with `admin_tls` and "
    "`tls_client_authority` a client certificate";
constexpr std::string_view kNeedsTls =
    "the admin port requires authentication, and accepts passwords from other machines only over "
    "TLS: set "
    "`admin_tls: true` in the node configuration file";
constexpr std::string_view kBehind =
    "this broker's users and ACLs may be out of date, so it accepts only client certificates of "
    "`super_users`; /readyz shows what the broker is waiting for";
constexpr std::string_view kWrong = "authentication failed: the user name or the password is wrong";

HttpAnswer Refusal(int status, std::string_view text) {
  HttpAnswer out{.status = status, .body = std::string(text) + "\n"};
  if (status == 401)
    out.headers = {{"WWW-Authenticate", R"(Basic realm="Kronika", charset="UTF-8")"}};
  return out;
}

bool TakesPasswords(const HttpRequest& request) {
  return request.encrypted || request.from_this_machine;
}

std::optional<Operation> OperationOf(Need need) {
  switch (need) {
    case Need::kNothing:
    case Need::kLogin:
      return std::nullopt;
    case Need::kDescribe:
      return Operation::kDescribe;
    case Need::kAlter:
    case Need::kRecover:
      return Operation::kAlter;
  }
  std::unreachable();
}

struct Credentials {
  std::string user;
  Secret password;
};

std::optional<Credentials> ParseBasic(std::string_view authorization) {
  if (!SameButForCase(authorization.substr(0, kBasic.size()), kBasic)) return std::nullopt;
  authorization.remove_prefix(kBasic.size());
  while (authorization.starts_with(' ')) authorization.remove_prefix(1);
  const std::string pair = FromBase64(authorization).value_or("");
  const std::size_t colon = pair.find(':');
  if (colon == 0 || colon == std::string::npos) return std::nullopt;
  return Credentials{pair.substr(0, colon), Secret(std::string_view(pair).substr(colon + 1))};
}

std::string_view MechanismOf(const Login& login) {
  return login.authorization.empty() ? "certificate" : "Basic";
}

}  // namespace

HttpAnswer Guard::Answer(const HttpRequest& request) {
  const bool unguarded = !options_.has_security && Mode() == RightsMode::kOff && !DemandsLogin();
  if (unguarded || NeedOf(request) == Need::kNothing) return Pass(request, metadata::kAnonymous);
  const auto authorization = request.Header("Authorization");
  if (!request.certificate_subject.empty()) {
    const auto principal =
        options_.principal_rules.PrincipalOf(std::string(request.certificate_subject));
    if (principal && (!authorization || CallerOf(request, *principal).super_user))
      return ByCertificate(request, *principal);
    if (!authorization) {
      return Reject(request, {},
                    {401, principal.error().text,
                     "no rule of `tls_principal_rules` matches the client certificate"});
    }
  }
  return authorization ? ByPassword(request, *authorization) : WithoutLogin(request);
}

HttpAnswer Guard::ByCertificate(const HttpRequest& request, const std::string& principal) {
  const auto& known = *request.login;
  if (known && known->authorization.empty()) return CheckRight(request, principal);
  Login login{.principal = principal};
  if (!KnowsEnoughFor(request) && !CallerOf(request, principal).super_user)
    return Reject(request, login, {503, "the broker is behind", kBehind});
  return Accept(request, std::move(login));
}

HttpAnswer Guard::ByPassword(const HttpRequest& request, std::string_view authorization) {
  Login login{.principal = "", .authorization = Secret(authorization)};
  const auto& known = *request.login;
  if (known && known->authorization == login.authorization && HasVerifier(*known))
    return CheckRight(request, known->principal);
  if (!TakesPasswords(request)) return Reject(request, login, {403, "no TLS", kNeedsTls});
  auto credentials = ParseBasic(authorization);
  if (!credentials) return Reject(request, login, {401, "not HTTP Basic", kNoLogin});
  login.user = credentials->user;
  login.principal = "User:" + login.user;
  if (!KnowsEnoughFor(request))
    return Reject(request, login, {503, "the broker is behind", kBehind});
  const PasswordAttempt attempt{.user = login.user,
                                .password = std::move(credentials->password),
                                .host = std::string(request.address)};
  return {.later = [this, request, login, attempt](const Tell& tell) {
    const auto done = [this, request, login, tell](Result<ScramVerifier> matched) {
      tell(OnChecked(request, login, std::move(matched)));
    };
    if (!CheckPassword(environment_.crypto, *environment_.known().image, attempt, done))
      tell(Reject(
          request, login,
          {503, "too many logins", "too many authentication requests are pending; retry later"}));
  }};
}

HttpAnswer Guard::OnChecked(const HttpRequest& request, Login login,
                            Result<ScramVerifier> matched) {
  if (matched) {
    login.verifier = std::move(*matched);
    // The user may have been changed while the password was hashed.
    if (HasVerifier(login)) return Accept(request, std::move(login));
  }
  return {.later = [this, request, login](Tell tell) {
    environment_.loop.RunAfter(options_.failure_delay, [this, request, login, tell] {
      tell(Reject(request, login, {401, "wrong user or password", kWrong}));
    });
  }};
}

HttpAnswer Guard::Accept(const HttpRequest& request, Login login) {
  environment_.audit.Write(AuditEvent::kLogin, {{"principal", login.principal},
                                                {"address", request.address},
                                                {"listener", kListener},
                                                {"mechanism", MechanismOf(login)}});
  *request.login = std::make_shared<const Login>(std::move(login));
  return CheckRight(request, (*request.login)->principal);
}

HttpAnswer Guard::Reject(const HttpRequest& request, const Login& tried, const Failure& failure) {
  request.login->reset();
  environment_.audit.Write(AuditEvent::kLoginFailed, {{"principal", tried.principal},
                                                      {"address", request.address},
                                                      {"listener", kListener},
                                                      {"mechanism", MechanismOf(tried)},
                                                      {"reason", failure.reason}});
  // Where no login is demanded, the header may be meant for a proxy in front of the port.
  return DemandsLogin() ? Refusal(failure.status, failure.text) : WithoutLogin(request);
}

HttpAnswer Guard::WithoutLogin(const HttpRequest& request) {
  if (!DemandsLogin()) {
    if (Mode() == RightsMode::kReport)
      TraceDenial(AuditEvent::kWouldDeny, request, metadata::kAnonymous);
    return Pass(request, metadata::kAnonymous);
  }
  TraceDenial(AuditEvent::kDenied, request, metadata::kAnonymous);
  // A 401 would have a browser send the password in the clear.
  if (!TakesPasswords(request)) return Refusal(403, kNeedsTls);
  return Refusal(401, KnowsEnoughFor(request) ? kNoLogin : kBehind);
}

HttpAnswer Guard::CheckRight(HttpRequest request, const std::string& principal) {
  const auto operation = OperationOf(NeedOf(request));
  if (!operation) return Pass(request, principal);
  const metadata::Caller caller = CallerOf(request, principal);
  const auto image = environment_.known().image;
  const bool enforced = Mode() == RightsMode::kEnforce;
  const bool has_right = image && HasRight(*image, caller, *operation, metadata::kClusterResource);
  // Unless rights are enforced, anybody can write ACLs.
  request.authorized = caller.super_user || (has_right && enforced);
  if (request.authorized || has_right || Mode() == RightsMode::kOff)
    return Pass(request, principal);
  TraceDenial(enforced ? AuditEvent::kDenied : AuditEvent::kWouldDeny, request, principal);
  if (!enforced) return Pass(request, principal);
  return Refusal(
      403,
      fmt::format("{} is not authorized for {} on the cluster; grant it with `kronika acl add`",
                  principal, NameOf(*operation)));
}

HttpAnswer Guard::Pass(HttpRequest request, std::string_view principal) const {
  request.caller = CallerOf(request, principal);
  return environment_.admitted(request);
}

bool Guard::KnowsEnoughFor(const HttpRequest& request) const {
  const KnownRights known = environment_.known();
  return known.fresh ||
         (known.image && request.from_this_machine && NeedOf(request) == Need::kRecover);
}

bool Guard::DemandsLogin() const {
  return options_.login_required || Mode() == RightsMode::kEnforce;
}

RightsMode Guard::Mode() const {
  const KnownRights known = environment_.known();
  const bool caught_up = known.caught_up || KRONIKA_PLANTED("admin-open-until-caught-up");
  if (options_.has_security && !caught_up) return RightsMode::kEnforce;
  return known.image ? known.image->rights : RightsMode::kOff;
}

bool Guard::HasVerifier(const Login& login) const {
  const auto image = environment_.known().image;
  const auto* stored = image ? image->FindVerifier(login.user, login.verifier.mechanism) : nullptr;
  return stored != nullptr && *stored == login.verifier;
}

metadata::Caller Guard::CallerOf(const HttpRequest& request, std::string_view principal) const {
  return {.principal = std::string(principal),
          .address = metadata::NormalAddress(request.address),
          .super_user = std::ranges::count(options_.super_users, principal) > 0};
}

void Guard::TraceHandshake(std::string_view address, const Error& why) const {
  environment_.audit.Write(
      AuditEvent::kLoginFailed,
      {{"address", address}, {"listener", kListener}, {"mechanism", "TLS"}, {"reason", why.text}});
}

void Guard::TraceDenial(AuditEvent event, const HttpRequest& request,
                        std::string_view principal) const {
  const auto operation = OperationOf(NeedOf(request));
  // Not the client's own path: equal denials share a line, and made-up paths would flood the log.
  const Route* route = RouteOf(request);
  const std::string api = route != nullptr ? fmt::format("{} {}", route->method, route->path) : "";
  environment_.audit.Write(
      event, {{"principal", principal},
              {"address", request.address},
              {"listener", kListener},
              {"api", api},
              {"operation", operation ? NameOf(*operation) : ""},
              {"resource_type", operation ? NameOf(metadata::kClusterResource.type) : ""},
              {"resource", operation ? metadata::kClusterResource.name : ""}});
}

}  // namespace kronika::broker::admin

// See guard.h.
#include "broker/admin/guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/planted.h"
#include "base/text/base64.h"
#include "broker/admin/routes.h"
#include "broker/admin/sasl_logins.h"
#include "broker/kafka/login/password_check.h"
#include "broker/kafka/login/session_groups.h"
#include "metadata/image/rights.h"

namespace kronika::broker::admin {

struct Guard::Failure {
  int status;
  std::string reason;     // for the trace
  std::string_view text;  // for the client; {} stands for the port
};

namespace {

using metadata::Operation;
using metadata::RightsMode;

constexpr std::string_view kBasic = "Basic ";
constexpr std::string_view kBearer = "Bearer ";
constexpr std::string_view kSession = "Session ";
constexpr std::string_view kNoLogin =
    "{} requires authentication: a user name and password, a token, or a client certificate";
constexpr std::string_view kNeedsTls =
    "{} requires authentication, and accepts passwords from other machines only over TLS: use "
    "https://, for which the broker needs a listener with TLS or `admin_tls: true`";
constexpr std::string_view kNeedsCertificate =
    "{} requires https:// and a client certificate beside the login, as the listeners do";
constexpr std::string_view kOnlyReports =
    "no Kafka listener takes passwords, so {} takes them only for metrics and reports; log in as "
    "on a listener, or set `admin_login: passwords`";
constexpr std::string_view kBehind =
    "this broker's users and ACLs may be out of date, so it accepts only client certificates of "
    "`super_users`; its log shows what the broker is waiting for";
constexpr std::string_view kWrong = "authentication failed: the user name or the password is wrong";

HttpAnswer Refusal(int status, std::string_view text) {
  HttpAnswer out = ErrorAnswer(status, text);
  if (status == 401)
    out.headers = {{"WWW-Authenticate", R"(Basic realm="Kronika", charset="UTF-8")"}};
  return out;
}

HttpAnswer RefusalAt(const GuardedPort& port, int status, std::string_view text) {
  return Refusal(status, fmt::format(fmt::runtime(text), port.description));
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

// Empty if the header has another scheme.
std::string_view AfterScheme(std::string_view authorization, std::string_view scheme) {
  if (!SameButForCase(authorization.substr(0, scheme.size()), scheme)) return {};
  authorization.remove_prefix(scheme.size());
  while (authorization.starts_with(' ')) authorization.remove_prefix(1);
  return authorization;
}

std::optional<Credentials> ParseBasic(std::string_view authorization) {
  const std::string pair = FromBase64(AfterScheme(authorization, kBasic)).value_or("");
  const std::size_t colon = pair.find(':');
  if (colon == 0 || colon == std::string::npos) return std::nullopt;
  return Credentials{pair.substr(0, colon), Secret(std::string_view(pair).substr(colon + 1))};
}

}  // namespace

HttpAnswer Guard::Answer(const HttpRequest& request) {
  const auto authorization = request.Header("Authorization");
  if (environment_.sasl != nullptr && RouteOf(request) == &route::kSaslLogin) {
    if (options_.logins_need_certificate && request.certificate_subject.empty())
      return RefusalAt(options_.port, 403, kNeedsCertificate);
    return environment_.sasl->TakeMessage(request,
                                          AfterScheme(authorization.value_or(""), kSession));
  }
  if (!options_.has_security && Mode() == RightsMode::kOff &&
      !DemandsLogin(request, NeedFor(request)))
    return Pass(request, metadata::kAnonymous);
  if (!request.certificate_subject.empty()) {
    const auto principal =
        options_.principal_rules.PrincipalOf(std::string(request.certificate_subject));
    const bool is_login = !authorization && TakesCertificates();
    if (principal && (is_login || CallerOf(request, *principal).super_user))
      return ByCertificate(request, *principal);
    if (is_login) {
      return Reject(request, {.principal = "", .mechanism = "certificate"},
                    {401, principal.error().text,
                     "no rule of `tls_principal_rules` matches the client certificate"});
    }
  }
  return authorization ? ByPassword(request, *authorization) : WithoutLogin(request);
}

HttpAnswer Guard::ByCertificate(const HttpRequest& request, const std::string& principal) {
  const auto& known = *request.login;
  if (known && known->authorization.empty()) return CheckRight(request, principal);
  Login login{.principal = principal, .mechanism = "certificate"};
  if (!KnowsEnoughFor(request) && !CallerOf(request, principal).super_user)
    return Reject(request, login, {503, "the broker is behind", kBehind});
  return Accept(request, login);
}

HttpAnswer Guard::ByPassword(const HttpRequest& request, std::string_view authorization) {
  Login login{.principal = "", .mechanism = "Basic", .authorization = Secret(authorization)};
  if (options_.logins_need_certificate && request.certificate_subject.empty())
    return Reject(request, login, {403, "no client certificate", kNeedsCertificate});
  const std::string_view session = AfterScheme(authorization, kSession);
  if (environment_.sasl != nullptr && !session.empty())
    return BySession(request, std::move(login), session);
  const bool is_token =
      environment_.token_keys != nullptr && !AfterScheme(authorization, kBearer).empty();
  const Need need = NeedFor(request);
  if (options_.passwords_only_for_reports && !is_token && need != Need::kDescribe &&
      need != Need::kNothing)
    return Reject(request, login, {403, "no listener takes passwords", kOnlyReports});
  const auto& known = *request.login;
  if (known && known->authorization == login.authorization && IsStillValid(*known))
    return CheckRight(request, known->principal);
  if (!TakesPasswords(request)) return Reject(request, login, {403, "no TLS", kNeedsTls});
  if (is_token) {
    login.mechanism = "Bearer";
    if (!KnowsEnoughFor(request))
      return Reject(request, login, {503, "the broker is behind", kBehind});
    return {.later = [this, request, login](const Responder& tell) {
      VerifyToken(request, login, false, tell);
    }};
  }
  auto credentials = ParseBasic(authorization);
  if (!credentials) return Reject(request, login, {401, "not HTTP Basic", kNoLogin});
  login.user = credentials->user;
  login.principal = "User:" + login.user;
  if (!KnowsEnoughFor(request))
    return Reject(request, login, {503, "the broker is behind", kBehind});
  const PasswordAttempt attempt{.user = login.user,
                                .password = std::move(credentials->password),
                                .host = std::string(request.address)};
  return {.later = [this, request, login, attempt](const Responder& tell) {
    const auto done = [this, request, login, tell](Result<ScramVerifier> matched) {
      tell(OnChecked(request, login, std::move(matched)));
    };
    if (!CheckPassword(environment_.crypto, *environment_.known().image, attempt, done))
      tell(Reject(request, login, {503, "too many logins", kTooManyLogins}));
  }};
}

HttpAnswer Guard::BySession(const HttpRequest& request, Login login, std::string_view id) {
  auto accepted = environment_.sasl->Redeem(request, id);
  login.mechanism = accepted ? accepted->mechanism : "SASL";
  if (!accepted)
    return Reject(request, login, {401, "no such session", "the login has timed out; retry"});
  const Credential& credential = accepted->credential;
  login.principal = "User:" + credential.user;
  login.token = credential.token;
  if (credential.delegation) login.delegation_token = credential.delegation->id;
  if (!KnowsEnoughFor(request))
    return Reject(request, login, {503, "the broker is behind", kBehind});
  return Accept(request, login);
}

HttpAnswer Guard::OnChecked(const HttpRequest& request, Login login,
                            Result<ScramVerifier> matched) {
  if (matched) {
    login.verifier = std::move(*matched);
    // The user may have been changed while the password was hashed.
    if (IsStillValid(login)) return Accept(request, login);
  }
  return RejectLater(request, login, {401, "wrong user or password", kWrong});
}

void Guard::VerifyToken(const HttpRequest& request, const Login& login, bool keys_are_current,
                        const Responder& tell) {
  KeySource& source = *environment_.token_keys;
  const auto grant = std::make_shared<Result<TokenGrant>>();
  const auto verify = [grant, keys = source.keys(), rules = source.rules(),
                       token = Secret(AfterScheme(*request.Header("Authorization"), kBearer)),
                       now_ms = environment_.loop.WallNowMs()] {
    *grant = CheckToken(token, *keys, rules, now_ms);
  };
  const auto refreshed = [this, request, login, tell](KeyRefresh refresh) {
    if (refresh != KeyRefresh::kFailed)
      return VerifyToken(request, login, refresh == KeyRefresh::kCurrent, tell);
    tell(Reject(request, login,
                {503, "no signing keys", "the signing keys cannot be fetched; retry later"}));
  };
  const auto done = [=, this, &source, used = source.keys()] {
    // Only a verdict by the newest keys counts: one may have been added or revoked meanwhile.
    if (used != source.keys()) return VerifyToken(request, login, keys_are_current, tell);
    if (*grant) {
      return tell(Accept(request, {.principal = "User:" + (*grant)->user,
                                   .mechanism = login.mechanism,
                                   .authorization = login.authorization,
                                   .token = **grant}));
    }
    const bool key_unknown = grant->error().code == ErrorCode::kNotFound;
    if (key_unknown && !keys_are_current && source.AwaitRefresh(refreshed)) return;
    tell(RejectLater(request, login,
                     {401, "invalid token: " + grant->error().text,
                      "authentication failed: the bearer token is invalid or has expired"}));
  };
  if (!environment_.crypto.Run(std::string(request.address), verify, done))
    tell(Reject(request, login, {503, "too many logins", kTooManyLogins}));
}

HttpAnswer Guard::RejectLater(const HttpRequest& request, const Login& tried,
                              const Failure& failure) {
  return {.later = [this, request, tried, failure](Responder tell) {
    environment_.loop.RunAfter(options_.failure_delay, [this, request, tried, failure, tell] {
      tell(Reject(request, tried, failure));
    });
  }};
}

HttpAnswer Guard::Accept(const HttpRequest& request, const Login& login) {
  *request.login = std::make_shared<const Login>(login);
  const auto image = environment_.known().image;
  const std::string groups = image
                                 ? DescribeSessionGroups(image->acls, login.principal,
                                                         CallerOf(request, login.principal).groups)
                                 : "";
  environment_.audit.Write(AuditEvent::kLogin, {{"principal", login.principal},
                                                {"address", request.address},
                                                {"listener", options_.port.listener},
                                                {"mechanism", login.mechanism},
                                                {"token", login.delegation_token},
                                                {"groups", groups}});
  return CheckRight(request, login.principal);
}

HttpAnswer Guard::Reject(const HttpRequest& request, const Login& tried, const Failure& failure) {
  request.login->reset();
  environment_.audit.Write(AuditEvent::kLoginFailed, {{"principal", tried.principal},
                                                      {"address", request.address},
                                                      {"listener", options_.port.listener},
                                                      {"mechanism", tried.mechanism},
                                                      {"reason", failure.reason}});
  // Where no login is demanded, the header may be meant for a proxy in front of the port.
  return DemandsLogin(request, NeedFor(request))
             ? RefusalAt(options_.port, failure.status, failure.text)
             : WithoutLogin(request);
}

HttpAnswer Guard::WithoutLogin(const HttpRequest& request) {
  const Need need = NeedFor(request);
  if (!DemandsLogin(request, need)) {
    if (need != Need::kNothing && Mode() == RightsMode::kReport)
      TraceDenial(AuditEvent::kWouldDeny, request, metadata::kAnonymous);
    return Pass(request, metadata::kAnonymous);
  }
  TraceDenial(AuditEvent::kDenied, request, metadata::kAnonymous);
  // A 401 would have a browser send the password in the clear.
  if (!TakesPasswords(request)) return RefusalAt(options_.port, 403, kNeedsTls);
  return RefusalAt(options_.port, 401, KnowsEnoughFor(request) ? kNoLogin : kBehind);
}

HttpAnswer Guard::CheckRight(HttpRequest request, const std::string& principal) {
  const auto operation = OperationOf(NeedFor(request));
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
  request.conceals_reason = NeedFor(request) == Need::kNothing && !MayDescribe(request);
  return environment_.admitted(request);
}

bool Guard::MayDescribe(const HttpRequest& request) const {
  const metadata::Caller& caller = request.caller;
  if (caller.principal == metadata::kAnonymous) return !DemandsLogin(request, Need::kDescribe);
  const auto image = environment_.known().image;
  return Mode() != RightsMode::kEnforce || caller.super_user ||
         (image && HasRight(*image, caller, Operation::kDescribe, metadata::kClusterResource));
}

bool Guard::KnowsEnoughFor(const HttpRequest& request) const {
  const KnownRights known = environment_.known();
  return known.fresh ||
         (known.image && request.from_this_machine && NeedFor(request) == Need::kRecover);
}

bool Guard::DemandsLogin(const HttpRequest& request, Need need) const {
  return need != Need::kNothing && (options_.login_required || Mode() == RightsMode::kEnforce ||
                                    !options_.anonymous.Admits(request, need));
}

bool Guard::TakesPasswords(const HttpRequest& request) const {
  return request.encrypted || request.from_this_machine || options_.passwords_without_tls;
}

bool Guard::TakesCertificates() const {
  return options_.certificate_logins == CertificateLogins::kAll ||
         (options_.certificate_logins == CertificateLogins::kIfEnforced &&
          Mode() == RightsMode::kEnforce);
}

RightsMode Guard::Mode() const {
  const KnownRights known = environment_.known();
  const bool caught_up = known.caught_up || KRONIKA_PLANTED("admin-open-until-caught-up");
  if (options_.has_security && !caught_up) return RightsMode::kEnforce;
  return known.image ? known.image->rights : RightsMode::kOff;
}

Need Guard::NeedFor(const HttpRequest& request) const {
  return options_.port.has_routes ? NeedOf(request) : Need::kLogin;
}

bool Guard::IsStillValid(const Login& login) const {
  if (login.token) {
    return environment_.loop.WallNowMs() < login.token->expires_ms &&
           std::ranges::count(*environment_.token_keys->keys(), login.token->jwk,
                              &SigningKey::jwk) > 0;
  }
  const auto image = environment_.known().image;
  const auto* stored = image ? image->FindVerifier(login.user, login.verifier.mechanism) : nullptr;
  return stored != nullptr && *stored == login.verifier;
}

metadata::Caller Guard::CallerOf(const HttpRequest& request, std::string_view principal) const {
  metadata::Caller caller{.principal = std::string(principal),
                          .address = metadata::NormalAddress(request.address),
                          .super_user = std::ranges::count(options_.super_users, principal) > 0};
  const Login* login = request.login != nullptr ? request.login->get() : nullptr;
  if (login == nullptr || login->principal != principal) return caller;
  caller.delegated = !login->delegation_token.empty();
  if (login->token) caller.groups = login->token->groups;
  return caller;
}

void Guard::TraceHandshake(std::string_view address, const Error& why) const {
  environment_.audit.Write(AuditEvent::kLoginFailed, {{"address", address},
                                                      {"listener", options_.port.listener},
                                                      {"mechanism", "TLS"},
                                                      {"reason", why.text}});
}

void Guard::TraceDenial(AuditEvent event, const HttpRequest& request,
                        std::string_view principal) const {
  const auto operation = OperationOf(NeedFor(request));
  // Not the client's own path: equal denials share a line, and made-up paths would flood the log.
  const RouteSpec* route = options_.port.has_routes ? RouteOf(request) : nullptr;
  const std::string api = route != nullptr ? fmt::format("{} {}", route->method, route->path) : "";
  environment_.audit.Write(
      event, {{"principal", principal},
              {"address", request.address},
              {"listener", options_.port.listener},
              {"api", api},
              {"operation", operation ? NameOf(*operation) : ""},
              {"resource_type", operation ? NameOf(metadata::kClusterResource.type) : ""},
              {"resource", operation ? metadata::kClusterResource.name : ""}});
}

}  // namespace kronika::broker::admin

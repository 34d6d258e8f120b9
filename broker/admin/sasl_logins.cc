// See sasl_logins.h.
#include "broker/admin/sasl_logins.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "broker/admin/route.h"

namespace kronika::broker::admin {
namespace {

constexpr Duration kSaslSessionTimeMax = std::chrono::seconds(30);
constexpr std::size_t kSaslSessionsMax = 256;
constexpr std::ptrdiff_t kSaslSessionsPerAddressMax = 64;
constexpr std::size_t kSaslSessionIdLetters = 32;
// A ticket from Active Directory lists the user's groups.
constexpr std::size_t kSaslMessageBytesMax = 128 << 10;

}  // namespace

HttpAnswer SaslLogins::TakeMessage(const HttpRequest& request, std::string_view id) {
  const Realm* realm = environment_.realm();
  if (realm == nullptr) return ErrorAnswer(503, "this broker is starting; retry later");
  if (request.body.size() > kSaslMessageBytesMax)
    return ErrorAnswer(413, "the SASL message is too long");
  const std::string address(request.address);
  SessionPtr session;
  if (id.empty()) {
    const std::string mechanism(request.path().substr(request.path().rfind('/') + 1));
    const auto offered =
        realm->MechanismsFor({.protocol = request.encrypted ? SecurityProtocol::kSaslSsl
                                                            : SecurityProtocol::kSaslPlaintext});
    if (!std::ranges::contains(offered, mechanism)) {
      return ErrorAnswer(
          401, fmt::format("the mechanisms of this connection are {}", fmt::join(offered, ", ")));
    }
    if (mechanism == "GSSAPI" && request.body.empty() && request.from_this_machine) {
      // A proxy or a browser on this machine speaks for somebody elsewhere.
      const bool is_relayed = request.IsProxied() || request.Header("Origin");
      return {.body = is_relayed ? "\n" : "\n" + environment_.kerberos_host};
    }
    if (!MakeRoom(*realm, address)) return ErrorAnswer(503, kTooManyLogins);
    session = std::make_shared<Session>(
        Session{.address = address,
                .mechanism = mechanism,
                .expires = realm->services.loop->Now() + kSaslSessionTimeMax,
                .exchange = broker::Exchange::Make(mechanism, *realm, address)});
  } else {
    session = Extract(*realm, request, id);
    if (!session || session->accepted) return ErrorAnswer(401, "the login has timed out");
  }
  return {.later = [this, session, message = request.body](const Responder& respond) {
    session->exchange->Take(message, [this, session, respond](ExchangeStep step) {
      OnStep(session, std::move(step), respond);
    });
  }};
}

void SaslLogins::OnStep(const SessionPtr& session, ExchangeStep step, const Responder& respond) {
  using enum ExchangeStep::Kind;
  const Realm& realm = *environment_.realm();
  if (step.kind == kChallenge || step.kind == kAccepted) {
    if (!MakeRoom(realm, session->address)) return respond(ErrorAnswer(503, kTooManyLogins));
    if (step.kind == kAccepted) session->accepted = std::move(step.credential);
    const std::string id = RandomLettersAndDigits(kSaslSessionIdLetters);
    sessions_[id] = session;
    return respond({.content_type = kBinaryType, .body = id + "\n" + step.reply});
  }
  if (step.kind == kBusy) return respond(ErrorAnswer(503, kTooManyLogins));
  const std::string& user = step.credential.user;
  realm.Trace(AuditEvent::kLoginFailed, {.host = session->address, .listener = "admin"},
              {.principal = user.empty() ? "" : "User:" + user,
               .mechanism = session->mechanism,
               .reason = step.reason});
  if (step.kind == kNoKeys || step.kind == kBrokerFault)
    return respond(ErrorAnswer(503, "the login cannot be verified; see the broker's log"));
  realm.services.loop->RunAfter(environment_.failure_delay,
                                [respond] { respond(ErrorAnswer(401, "invalid credentials")); });
}

std::optional<SaslLogins::Accepted> SaslLogins::Redeem(const HttpRequest& request,
                                                       std::string_view id) {
  const Realm* realm = environment_.realm();
  const SessionPtr session = realm != nullptr ? Extract(*realm, request, id) : nullptr;
  if (!session || !session->accepted || !realm->WhyRevoked(*session->accepted).empty())
    return std::nullopt;
  return Accepted{session->mechanism, *session->accepted};
}

SaslLogins::SessionPtr SaslLogins::Extract(const Realm& realm, const HttpRequest& request,
                                           std::string_view id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || found->second->address != request.address) return nullptr;
  SessionPtr session = std::move(sessions_.extract(found).mapped());
  return realm.services.loop->Now() < session->expires ? session : nullptr;
}

bool SaslLogins::MakeRoom(const Realm& realm, std::string_view address) {
  const Instant now = realm.services.loop->Now();
  std::erase_if(sessions_, [now](const auto& each) { return each.second->expires <= now; });
  const auto of_address = [address](const auto& each) { return each.second->address == address; };
  if (std::ranges::count_if(sessions_, of_address) >= kSaslSessionsPerAddressMax) {
    sessions_.erase(std::ranges::min_element(sessions_, {}, [&](const auto& each) {
      return std::pair(!of_address(each), each.second->expires);
    }));
  }
  return sessions_.size() < kSaslSessionsMax;
}

}  // namespace kronika::broker::admin

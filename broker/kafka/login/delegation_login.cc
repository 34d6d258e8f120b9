// See delegation_login.h.
#include "broker/kafka/login/delegation_login.h"

#include <optional>
#include <utility>

#include "base/lifetime.h"
#include "base/text/base64.h"
#include "broker/kafka/login/scram_server.h"
#include "broker/model/delegation_secret.h"

namespace kronika::broker {
namespace {

class DelegationExchange final : public Exchange {
 public:
  DelegationExchange(ScramMechanism mechanism, const Realm& realm, std::string host)
      : mechanism_(mechanism), realm_(realm), host_(std::move(host)) {}

  void Take(std::string_view message, Then then) override {
    server_ ? Finish(message, then) : Begin(message, then);
  }

 private:
  using Kind = ExchangeStep::Kind;
  static constexpr Duration kCatchUpTimeout = std::chrono::seconds(5);
  static constexpr std::string_view kOtherSecret =
      "the delegation token was issued under a secret that is not in this broker's "
      "delegation_token_secret_file";

  void Begin(std::string_view message, const Then& then) {
    auto first = ParseScramFirst(message);
    if (!first) return then({.reason = first.error().text});
    if (IsForeign(first->user))
      return then({.kind = Kind::kBrokerFault, .reason = std::string(kOtherSecret)});
    const Secret& secret = realm_.services.token_secret;
    if (secret.empty()) return then({.reason = "delegation_token_secret_file is not set"});
    const auto verifier = std::make_shared<ScramVerifier>();
    const Secret hmac = TokenHmac(secret, first->user);
    const bool begun = realm_.threads->Run(
        host_,
        [verifier, mechanism = mechanism_, hmac] {
          *verifier = NewVerifier(mechanism, Secret(ToBase64(hmac.Reveal())));
        },
        lifetime_.Guard([this, verifier, first = std::move(*first), then] {
          server_.emplace(first, *verifier, RandomLettersAndDigits(kScramNonceLetters));
          then({.kind = Kind::kChallenge, .reply = server_->Challenge()});
        }));
    if (!begun) then({.kind = Kind::kBusy});
  }

  void Finish(std::string_view message, const Then& then) {
    const auto reply = server_->Finish(message);
    if (!reply) return then({.reason = "delegation token: " + reply.error().text});
    const ScramFirst& first = server_->first();
    if (!first.act_as.empty() && first.act_as != first.user)
      return then({.reason = "the authorization id is not the delegation token's id"});
    if (ExchangeStep step = Judge(*reply); step.kind == Kind::kAccepted)
      return then(std::move(step));
    const Instant deadline = realm_.services.loop->Now() + kCatchUpTimeout;
    realm_.services.admin->Call<op::ConfirmedIndex>(
        metadata::TheCluster(), {}, deadline,
        lifetime_.Guard([this, deadline, reply = *reply, then](const Result<Nothing>& caught_up) {
          if (caught_up && realm_.services.loop->Now() < deadline) return then(Judge(reply));
          then({.kind = Kind::kBrokerFault,
                .reason = "the controller could not be asked about the delegation token"});
        }));
  }

  bool IsForeign(const std::string& id) const {
    const auto token = realm_.FindDelegationToken(id);
    return token && token->secret_fingerprint != SecretFingerprint(realm_.services.token_secret);
  }

  // For a client that has proved the password.
  ExchangeStep Judge(std::string reply) const {
    const std::string& id = server_->first().user;
    const auto token = realm_.FindDelegationToken(id);
    if (!token) return {.reason = "the delegation token has expired or was revoked"};
    return {.kind = Kind::kAccepted,
            .reply = std::move(reply),
            .credential = {.user = token->owner.substr(token->owner.find(':') + 1),
                           .delegation = token}};
  }

  const ScramMechanism mechanism_;
  const Realm& realm_;
  const std::string host_;
  std::optional<ScramServer> server_;
  Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<Exchange> MakeDelegationExchange(ScramMechanism mechanism, const Realm& realm,
                                                 std::string host) {
  return std::make_unique<DelegationExchange>(mechanism, realm, std::move(host));
}

}  // namespace kronika::broker

// SCRAM, PLAIN and OAUTHBEARER; see exchange.h. Clients get the texts that Kafka gives them.
#include "broker/kafka/login/exchange.h"

#include <optional>
#include <utility>

#include "base/lifetime.h"
#include "broker/kafka/login/delegation_login.h"
#include "broker/kafka/login/kerberos_exchange.h"
#include "broker/kafka/login/password_check.h"
#include "broker/kafka/login/sasl_messages.h"
#include "broker/kafka/login/scram_server.h"

namespace kronika::broker {
namespace {

using Kind = ExchangeStep::Kind;

ExchangeStep Refused(std::string reason, std::string user = {}, std::string reply = {}) {
  return {.reply = std::move(reply),
          .reason = std::move(reason),
          .credential = {.user = std::move(user)}};
}

ExchangeStep Accepted(Credential credential, std::string_view act_as, std::string reply = {}) {
  if (!act_as.empty() && act_as != credential.user) {
    return Refused("the authorization id is not the user's name", credential.user,
                   "Authentication failed: Client requested an authorization id that is different "
                   "from username");
  }
  return {.kind = Kind::kAccepted, .reply = std::move(reply), .credential = std::move(credential)};
}

// The same on all brokers and unknown to clients. It changes only when the broker with the lowest
// id gets a new directory.
Secret DecoyKey(const metadata::Image& image) {
  Secret key;
  image.brokers.ForEach([&key](BrokerId, const metadata::Broker& broker) {
    if (key.empty() && broker.format_nonce != 0)
      key = Secret(broker.directory.ToString() + std::to_string(broker.format_nonce));
  });
  return key;
}

class ScramExchange final : public Exchange {
 public:
  ScramExchange(ScramMechanism mechanism, const Realm& realm, std::string host)
      : mechanism_(mechanism), realm_(realm), host_(std::move(host)) {}

  void Take(std::string_view message, Then then) override {
    if (server_) return then(Finish(message));
    if (!with_token_) {
      auto first = ParseScramFirst(message);
      if (!first || !first->names_token) return then(Begin(std::move(first)));
      with_token_ = MakeDelegationExchange(mechanism_, realm_, host_);
    }
    with_token_->Take(message, std::move(then));
  }

 private:
  ExchangeStep Begin(Result<ScramFirst> first) {
    if (!first) return Refused(first.error().text);
    const metadata::ImagePtr image = realm_.services.metadata->Image();
    // Made for known users too, so that both take the same time.
    const ScramVerifier decoy = DecoyVerifier(mechanism_, DecoyKey(*image), first->user);
    const ScramVerifier* stored = image->FindVerifier(first->user, mechanism_);
    known_ = stored != nullptr;
    server_.emplace(std::move(*first), known_ ? *stored : decoy,
                    RandomLettersAndDigits(kScramNonceLetters));
    return {.kind = Kind::kChallenge, .reply = server_->Challenge()};
  }

  ExchangeStep Finish(std::string_view message) const {
    const ScramFirst& first = server_->first();
    auto reply = server_->Finish(message);
    if (!known_) return Refused("no such user for this mechanism", first.user);
    if (!reply) return Refused(reply.error().text, first.user);
    return Accepted({.user = first.user, .verifier = server_->verifier()}, first.act_as,
                    std::move(*reply));
  }

  const ScramMechanism mechanism_;
  const Realm& realm_;
  const std::string host_;
  std::optional<ScramServer> server_;
  bool known_ = false;
  std::unique_ptr<Exchange> with_token_;  // takes over if the first message names a token
};

class PlainExchange final : public Exchange {
 public:
  PlainExchange(const Realm& realm, std::string host) : realm_(realm), host_(std::move(host)) {}

  void Take(std::string_view message, Then then) override {
    if (message.size() > 2 * kPasswordBytesMax) return then(Refused("the message is too long"));
    const auto plain = ParsePlain(message);
    if (!plain) return then(Refused(plain.error().text));
    const bool begun = CheckPassword(
        *realm_.threads, *realm_.services.metadata->Image(),
        {.user = plain->user, .password = plain->password, .host = host_},
        [then, user = plain->user, act_as = plain->act_as](Result<ScramVerifier> matched) {
          then(matched ? Accepted({.user = user, .verifier = std::move(*matched)}, act_as)
                       : Refused(matched.error().text, user,
                                 "Authentication failed: Invalid username or password"));
        });
    if (!begun) then({.kind = Kind::kBusy});
  }

 private:
  const Realm& realm_;
  const std::string host_;
};

class BearerExchange final : public Exchange {
 public:
  BearerExchange(const Realm& realm, std::string host) : realm_(realm), host_(std::move(host)) {}

  void Take(std::string_view message, Then then) override {
    auto bearer = ParseBearer(message);
    if (!bearer) return then(Refused(bearer.error().text));
    message_ = std::make_shared<const BearerMessage>(std::move(*bearer));
    Verify(then);
  }

 private:
  void Verify(const Then& then) {
    const auto keys = realm_.key_source->keys();
    const auto grant = std::make_shared<Result<TokenGrant>>(Fail(ErrorCode::kDenied, "unchecked"));
    // The token of a client that has gone is neither kept nor checked.
    const bool begun = realm_.threads->Run(
        host_,
        [grant, keys, weak = std::weak_ptr(message_), rules = realm_.key_source->rules(),
         now_ms = realm_.services.loop->WallNowMs()] {
          if (const auto message = weak.lock())
            *grant = CheckToken(message->token, *keys, rules, now_ms);
        },
        lifetime_.Guard([this, grant, keys, then] { OnVerified(*grant, *keys, then); }));
    if (!begun) then({.kind = Kind::kBusy});
  }

  void OnVerified(const Result<TokenGrant>& grant, const SigningKeys& used, const Then& then) {
    if (grant) return then(Accepted({.user = grant->user, .token = *grant}, message_->act_as));
    if (grant.error().code == ErrorCode::kNotFound && !keys_are_current_) {
      if (&used != realm_.key_source->keys().get()) return Verify(then);
      const auto resume = [this, then](KeyRefresh refresh) {
        if (refresh == KeyRefresh::kFailed) return then({.kind = Kind::kNoKeys});
        keys_are_current_ = refresh == KeyRefresh::kCurrent;
        Verify(then);
      };
      if (realm_.key_source->AwaitRefresh(lifetime_.Guard(resume))) return;
    }
    then({.kind = Kind::kRefuseNext,
          .reply = R"({"status":"invalid_token"})",
          .reason = "invalid token: " + grant.error().text});
  }

  const Realm& realm_;
  const std::string host_;
  std::shared_ptr<const BearerMessage> message_;
  bool keys_are_current_ = false;
  Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<Exchange> Exchange::Make(std::string_view mechanism, const Realm& realm,
                                         std::string host) {
  if (const auto scram = ParseScramMechanism(mechanism))
    return std::make_unique<ScramExchange>(*scram, realm, std::move(host));
  if (mechanism == "PLAIN") return std::make_unique<PlainExchange>(realm, std::move(host));
  if (mechanism == "GSSAPI") return MakeKerberosExchange(realm, std::move(host));
  return std::make_unique<BearerExchange>(realm, std::move(host));
}

}  // namespace kronika::broker

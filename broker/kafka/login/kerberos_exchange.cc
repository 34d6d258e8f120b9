// See kerberos_exchange.h.
#include "broker/kafka/login/kerberos_exchange.h"

#include <utility>

#include "base/lifetime.h"

namespace kronika::broker {
namespace {

class KerberosExchange final : public Exchange {
 public:
  KerberosExchange(const Realm& realm, std::string host) : realm_(realm), host_(std::move(host)) {}

  void Take(std::string_view message, Then then) override {
    if (!attempt_) return VerifyTicket(message, then);
    if (!offered_) return then(message.empty() ? Offer() : Refusal("expected an empty message"));
    const Status chosen = attempt_->context.CheckChoice(message);
    if (!chosen) return then(Refusal(chosen.error().text));
    then({.kind = ExchangeStep::Kind::kAccepted, .credential = {.user = user_}});
  }

 private:
  struct Attempt {
    std::string ticket;
    KerberosContext context;
    Result<KerberosContext::Acceptance> accepted = Fail(ErrorCode::kDenied, "unchecked");
  };

  void VerifyTicket(std::string_view ticket, const Then& then) {
    attempt_ = std::make_shared<Attempt>();
    attempt_->ticket = ticket;
    // The ticket of a client that has disconnected is neither kept nor checked.
    const bool begun = realm_.threads->Run(
        host_,
        [weak = std::weak_ptr(attempt_), service = &realm_.kerberos->service] {
          if (const auto attempt = weak.lock())
            attempt->accepted = attempt->context.Accept(*service, attempt->ticket);
        },
        lifetime_.Guard([this, then] { then(AnswerTicket()); }));
    if (!begun) then({.kind = ExchangeStep::Kind::kBusy});
  }

  ExchangeStep AnswerTicket() {
    KerberosAcceptor& acceptor = *realm_.kerberos;
    const auto& accepted = attempt_->accepted;
    if (!accepted && accepted.error().code == ErrorCode::kUnavailable) {
      acceptor.problem = accepted.error().text;
      return {.kind = ExchangeStep::Kind::kBrokerFault, .reason = acceptor.problem};
    }
    if (!accepted) return Refusal(accepted.error().text);
    acceptor.problem.clear();
    const auto user = acceptor.rules.UserOf(accepted->principal, acceptor.default_realm);
    if (!user) return Refusal(user.error().text);
    user_ = *user;
    if (accepted->proof.empty()) return Offer();
    return {.kind = ExchangeStep::Kind::kChallenge, .reply = accepted->proof};
  }

  ExchangeStep Offer() {
    offered_ = true;
    return {.kind = ExchangeStep::Kind::kChallenge, .reply = attempt_->accepted->offer};
  }

  ExchangeStep Refusal(std::string reason) const {
    return {.reason = std::move(reason), .credential = {.user = user_}};
  }

  const Realm& realm_;
  const std::string host_;
  std::shared_ptr<Attempt> attempt_;
  std::string user_;
  bool offered_ = false;
  Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<Exchange> MakeKerberosExchange(const Realm& realm, std::string host) {
  return std::make_unique<KerberosExchange>(realm, std::move(host));
}

}  // namespace kronika::broker

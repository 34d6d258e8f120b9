// Exchange: the messages of one SASL mechanism in one login, whatever frames carry them.
//
// One loop. Passwords and tokens are checked on the threads for cryptography; SCRAM's few hashes
// are not worth the way there.
// 1. A client cannot tell an unknown user from a wrong password: both fail at the same step, with
//    the same text.
// 2. An authorization id is empty or the user's own name. GSSAPI ignores it, as Kafka does.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/kafka/login/realm.h"

namespace kronika::broker {

struct ExchangeStep {
  enum class Kind {
    kRefused,      // `reply` is the error's text; empty: Kafka's general one
    kRefuseNext,   // `reply` is sent, and is the error's text for what follows (RFC 7628, 3.2.3)
    kBusy,         // too many checks wait
    kNoKeys,       // the token's key is unknown, and the provider could not be asked
    kBrokerFault,  // the broker cannot verify the login, for `reason`
    kChallenge,    // `reply` is sent, and another message is expected
    kAccepted,     // `reply` is sent
  };
  Kind kind = Kind::kRefused;
  std::string reply = {};
  std::string reason = {};     // of a refusal, for the audit log alone
  Credential credential = {};  // of a refusal, only the name that was given
};

class Exchange {
 public:
  using Then = std::function<void(ExchangeStep)>;

  // `mechanism` is one that the realm offers. The realm outlives the exchange.
  static std::unique_ptr<Exchange> Make(std::string_view mechanism, const Realm& realm,
                                        std::string host);
  virtual ~Exchange() = default;

  // `then` is called once, from inside or later. After the exchange's end, it may or may not be.
  virtual void Take(std::string_view message, Then then) = 0;
};

}  // namespace kronika::broker

// A SCRAM login with a delegation token: the user name is the token's id, and the first message has
// the extension tokenauth=true.
//
// One loop. Invariants:
// 1. The verifier is derived from the id and the broker's secret, on the threads for cryptography.
//    So an unknown id takes the same steps as a wrong password.
// 2. A client that proves the password of a token which this broker does not know, or knows as
//    expired, is refused only after the broker has caught up with the controller. A token therefore
//    works at every broker as soon as its creation or renewal has been acknowledged.
// 3. A token that was issued under another secret is this broker's fault: the client gets no error
//    code, and tries another broker.
#pragma once

#include <memory>
#include <string>

#include "broker/kafka/login/exchange.h"

namespace kronika::broker {

// The exchange takes the client's first message, too.
std::unique_ptr<Exchange> MakeDelegationExchange(ScramMechanism mechanism, const Realm& realm,
                                                 std::string host);

}  // namespace kronika::broker

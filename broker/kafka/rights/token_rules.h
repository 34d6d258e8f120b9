// What the rules and the handlers of the delegation token APIs share. The broker's loop.
#pragma once

#include <string>
#include <string_view>

#include "broker/kafka/request/request.h"
#include "broker/kafka/request/services.h"

namespace kronika::kafka {
struct CreateDelegationTokenRequest;
}

namespace kronika::broker::rights {

inline constexpr std::string_view kUserPrincipalType = "User";

// kNone if the caller may use these APIs at all. An anonymous caller may not, and neither may one
// that logged in with a token, which could otherwise keep its access for ever.
KafkaError CheckTokenCaller(const Services& services, const metadata::Caller& caller);

std::string JoinPrincipal(std::string_view type, std::string_view name);
void SplitPrincipal(std::string_view principal, std::string& type, std::string& name);

std::string TokenOwnerOf(const kafka::CreateDelegationTokenRequest& request,
                         const metadata::Caller& caller);

}  // namespace kronika::broker::rights

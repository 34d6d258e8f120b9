// The rules of the delegation token APIs; see token_rules.h. The controller checks CREATE_TOKENS
// again. Source: KIP-48, KIP-373.
#include "broker/kafka/rights/token_rules.h"

#include "broker/kafka/rights/needs.h"
#include "proto/kafka/create_delegation_token.h"
#include "proto/kafka/describe_delegation_token.h"

namespace kronika::broker::rights {
namespace {

bool MayUseTokenApis(const metadata::Caller& caller) {
  return caller.principal != metadata::kAnonymous && !caller.delegated;
}

}  // namespace

KafkaError CheckTokenCaller(const Services& services, const metadata::Caller& caller) {
  if (!MayUseTokenApis(caller)) return KafkaError::kDelegationTokenRequestNotAllowed;
  if (services.token_secret.empty()) return KafkaError::kDelegationTokenAuthDisabled;
  return KafkaError::kNone;
}

std::string JoinPrincipal(std::string_view type, std::string_view name) {
  return std::string(type).append(":").append(name);
}

void SplitPrincipal(std::string_view principal, std::string& type, std::string& name) {
  const std::size_t colon = principal.find(':');
  type = principal.substr(0, colon);
  name = principal.substr(colon + 1);
}

std::string TokenOwnerOf(const kafka::CreateDelegationTokenRequest& request,
                         const metadata::Caller& caller) {
  const std::string_view name = request.owner_principal_name.value_or("");
  if (name.empty()) return caller.principal;
  return JoinPrincipal(request.owner_principal_type.value_or(""), name);
}

// The handler refuses a caller who may not use the API at all, with Kafka's code for that.
void ApplyRule(Check<kafka::CreateDelegationTokenRequest>& check) {
  const metadata::Caller& caller = check.access().caller();
  const std::string owner = TokenOwnerOf(check.request(), caller);
  if (MayUseTokenApis(caller) && owner != caller.principal)
    check.Demand(CreateDelegationTokenNeeds::kOwner, owner);
}

// The handler asks for the rights token by token, so that it computes no HMAC in vain.
void ApplyRule(Check<kafka::DescribeDelegationTokenRequest>& /*check*/) {}

}  // namespace kronika::broker::rights

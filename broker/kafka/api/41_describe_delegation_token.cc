// DescribeDelegationToken (key 41), versions 1-3: the tokens that the caller owns, has requested,
// may renew, or has a right to see. Version 3 adds the requester.
//
// The HMAC is empty without TLS, and for a token that was issued under another secret.
// A long list counts as fetch memory until it is sent, and waits for room there.
// Source: KIP-48, KIP-373.
#include "proto/kafka/describe_delegation_token.h"

#include <algorithm>
#include <set>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/rights/needs.h"
#include "broker/kafka/rights/token_rules.h"
#include "broker/model/delegation_secret.h"
#include "broker/net/fetch_memory.h"

namespace kronika::broker {
namespace {

using kafka::DescribeDelegationTokenRequest;
using kafka::DescribeDelegationTokenResponse;
using ShownTokens = std::vector<std::shared_ptr<const metadata::DelegationToken>>;

ShownTokens SelectTokens(const rights::Access& access,
                         const DescribeDelegationTokenRequest& request) {
  using Needs = rights::DescribeDelegationTokenNeeds;
  std::set<std::string> asked;
  if (request.owners) {
    for (const auto& owner : *request.owners)
      asked.insert(rights::JoinPrincipal(owner.principal_type, owner.principal_name));
  }
  const auto is_asked = [&](const std::string& principal) { return asked.contains(principal); };
  // Unless rights are enforced, everybody has them, and an HMAC is enough to log in.
  const bool is_checked =
      access.image().rights == metadata::RightsMode::kEnforce || access.caller().super_user;
  ShownTokens out;
  access.image().delegation_tokens.ForEach([&](const std::string& id, const auto& token) {
    if (request.owners && !is_asked(token->owner) && !is_asked(token->requester) &&
        std::ranges::none_of(token->renewers, is_asked))
      return;
    if (token->Involves(access.caller().principal) ||
        (is_checked &&
         (access.Shows(Needs::kToken, id) || access.Shows(Needs::kOwner, token->owner))))
      out.push_back(token);
  });
  return out;
}

// Any thread. With an empty `secret`, no token gets its HMAC.
DescribeDelegationTokenResponse DescribeTokens(const ShownTokens& tokens, const Secret& secret) {
  const std::string fingerprint = SecretFingerprint(secret);
  DescribeDelegationTokenResponse response;
  for (const auto& token : tokens) {
    auto& out = response.tokens.emplace_back();
    rights::SplitPrincipal(token->owner, out.principal_type, out.principal_name);
    rights::SplitPrincipal(token->requester, out.token_requester_principal_type,
                           out.token_requester_principal_name);
    out.issue_timestamp = token->issued_ms;
    out.expiry_timestamp = token->expires_ms;
    out.max_timestamp = token->max_ms;
    out.token_id = token->id;
    if (!secret.empty() && token->secret_fingerprint == fingerprint)
      out.hmac = Slice::CopyOf(TokenHmac(secret, token->id).Reveal());
    for (const std::string& renewer : token->renewers) {
      auto& added = out.renewers.emplace_back();
      rights::SplitPrincipal(renewer, added.principal_type, added.principal_name);
    }
  }
  return response;
}

// Of the response and its encoding, which exist side by side for a moment.
std::size_t MemoryToDescribe(const ShownTokens& tokens) {
  constexpr std::size_t kTokenBytes = 256, kRenewerBytes = 64;
  std::size_t out = 0;
  for (const auto& token : tokens) {
    out += kTokenBytes + token->owner.size() + token->requester.size();
    for (const std::string& renewer : token->renewers) out += kRenewerBytes + renewer.size();
  }
  return 2 * out;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<DescribeDelegationTokenRequest> request,
            Reply<DescribeDelegationTokenResponse> reply) {
  constexpr std::size_t kTokensOnLoopMax = 100;
  KafkaError error = rights::CheckTokenCaller(services, *context.caller);
  if (error == KafkaError::kNone && request->owners && request->owners->size() > 10'000)
    error = KafkaError::kInvalidRequest;
  if (error != KafkaError::kNone) return reply(MakeErrorResponse(*request, error));
  ShownTokens tokens =
      SelectTokens({services, context, DescribeDelegationTokenRequest::kApiKey}, *request);
  const Secret secret = context.encrypted ? services.token_secret : Secret();
  if (tokens.size() <= kTokensOnLoopMax) return reply(DescribeTokens(tokens, secret));
  // The reply keeps the lease alive.
  net::FetchLease& lease = *context.lease;
  lease.Wait([&lease, &loop = *services.loop, tokens = std::move(tokens), secret,
              reply = std::move(reply)]() mutable {
    lease.Reserve(MemoryToDescribe(tokens));
    const auto response = std::make_shared<DescribeDelegationTokenResponse>();
    loop.Background([response, tokens = std::move(tokens),
                     secret] { *response = DescribeTokens(tokens, secret); },
                    [response, &loop, reply = std::move(reply)]() mutable {
                      std::move(reply).SendInBackground(loop, std::move(*response));
                    });
  });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeDelegationToken, &broker::Answer)

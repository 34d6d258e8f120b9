// See token_changes.h.
#include "metadata/controller/tokens/token_changes.h"

#include <algorithm>
#include <utility>

#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

// `period_ms` is not negative.
std::int64_t TokenTimeAfter(std::int64_t now_ms, std::int64_t period_ms) {
  return now_ms > kLongMax - period_ms ? kLongMax : now_ms + period_ms;
}

std::int64_t GrantedPeriod(std::int64_t asked_ms, std::int64_t longest_ms) {
  return asked_ms > 0 ? std::min(asked_ms, longest_ms) : longest_ms;
}

bool HasRoomForToken(const Image& image, const std::string& requester) {
  std::size_t requested = 0;
  image.delegation_tokens.ForEach([&](const std::string&, const auto& token) {
    if (token->requester == requester) ++requested;
  });
  return image.delegation_tokens.size() < kTokensMax && requested < kTokensPerRequesterMax;
}

TokenDecision SetTokenExpiry(DelegationToken token, std::int64_t now_ms, std::int64_t period_ms) {
  token.expires_ms = std::min(token.max_ms, TokenTimeAfter(now_ms, period_ms));
  return {.records = {DelegationTokenSet{token}}, .token = token};
}

}  // namespace

const DelegationToken* FindTokenByDigest(const Image& image, std::string_view hmac_digest) {
  const DelegationToken* found = nullptr;
  image.delegation_tokens.ForEach([&](const std::string&, const auto& token) {
    if (token->hmac_digest == hmac_digest) found = token.get();
  });
  return found;
}

TokenDecision CreateToken(const ControllerView& view, DelegationToken draft,
                          std::int64_t lifetime_ms) {
  draft.requester = view.caller.principal;
  if (draft.owner != draft.requester &&
      !IsAllowed(view.image, view.caller, Operation::kCreateTokens,
                 {ResourceType::kUser, draft.owner}))
    return {.outcome = TokenOutcome::kDenied};
  if (!HasRoomForToken(view.image, draft.requester)) return {.outcome = TokenOutcome::kTooMany};
  const TokenLifetimes& longest = view.settings.token_lifetimes;
  draft.issued_ms = view.wall_ms;
  draft.max_ms = TokenTimeAfter(view.wall_ms, GrantedPeriod(lifetime_ms, longest.total_ms));
  return SetTokenExpiry(std::move(draft), view.wall_ms, longest.renewal_ms);
}

TokenDecision RenewToken(const ControllerView& view, std::string_view hmac_digest,
                         std::int64_t period_ms) {
  const DelegationToken* token = FindTokenByDigest(view.image, hmac_digest);
  if (token == nullptr) return {.outcome = TokenOutcome::kNotFound};
  if (token->IsExpiredAt(view.wall_ms)) return {.outcome = TokenOutcome::kExpired};
  if (!token->IsRenewableBy(view.caller.principal)) return {.outcome = TokenOutcome::kNotRenewer};
  return SetTokenExpiry(*token, view.wall_ms,
                        GrantedPeriod(period_ms, view.settings.token_lifetimes.renewal_ms));
}

TokenDecision ExpireToken(const ControllerView& view, std::string_view hmac_digest,
                          std::int64_t period_ms) {
  const DelegationToken* token = FindTokenByDigest(view.image, hmac_digest);
  if (token == nullptr) return {.outcome = TokenOutcome::kNotFound};
  if (!token->IsRenewableBy(view.caller.principal)) return {.outcome = TokenOutcome::kNotRenewer};
  if (period_ms < 0) {
    return {.records = {DelegationTokenRemoved{token->id}},
            .token = {.id = token->id, .expires_ms = view.wall_ms}};
  }
  if (token->IsExpiredAt(view.wall_ms)) return {.outcome = TokenOutcome::kExpired};
  return SetTokenExpiry(*token, view.wall_ms, period_ms);
}

Records RemoveExpiredTokens(const ControllerView& view, std::size_t count_max) {
  Records out;
  view.image.delegation_tokens.ForEach([&](const std::string& id, const auto& token) {
    if (out.size() < count_max && token->IsExpiredAt(view.wall_ms - kExpiredTokensKeptMs))
      out.emplace_back(DelegationTokenRemoved{id});
  });
  return out;
}

}  // namespace kronika::metadata

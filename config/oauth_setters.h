// Reads the text forms of the node file's keys that describe an OAuth provider.
#pragma once

#include <algorithm>
#include <cctype>

#include "base/crypto/oauth_provider.h"
#include "base/text/claim_path.h"
#include "config/options.h"
#include "config/parts.h"
#include "config/security.h"
#include "config/setters.h"

namespace kronika::config {

inline Status SetOauthIssuer(Options& options, std::string_view text) {
  options.oauth_expected.issuer = text;
  return {};
}

// A single audience may contain commas.
inline Status SetOauthAudience(Options& options, std::string_view text) {
  options.oauth_expected.audiences.clear();
  if (!text.empty()) options.oauth_expected.audiences.emplace_back(text);
  return {};
}

inline Status SetOauthAudiences(Options& options, std::string_view text) {
  const auto parts = PartsOf(text);
  if (!parts.empty()) options.oauth_expected.audiences.assign(parts.begin(), parts.end());
  return {};
}

inline Status SetOauthGroupsClaim(Options& options, std::string_view text) {
  if (!text.empty()) KRONIKA_TRY(ParseClaimPath(text));
  options.oauth_groups_claim = text;
  return {};
}

// A word such as "comma" would never be found in a claim.
inline Status SetOauthGroupsDelimiter(Options& options, std::string_view text) {
  const auto is_separator = [](unsigned char letter) {
    return std::isalnum(letter) == 0 && letter != '"' && letter != '\'';
  };
  if (text != "space" && text != "none" && !std::ranges::all_of(text, is_separator))
    return Fail(ErrorCode::kInvalidArgument, "expected punctuation such as a comma, space or none");
  options.oauth_groups_delimiter = text;
  return {};
}

inline Status SetOauthKeys(Options& options, std::string_view text) {
  if (!text.contains("://")) return SetKeyPath(options.oauth_keys.location, text);
  options.oauth_keys.location = text;
  return CheckProviderUrl(text);
}

}  // namespace kronika::config

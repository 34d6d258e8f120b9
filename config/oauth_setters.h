// Reads the text forms of the node file's keys that describe an OAuth provider.
#pragma once

#include "base/crypto/oauth_provider.h"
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

inline Status SetOauthKeys(Options& options, std::string_view text) {
  if (!text.contains("://")) return SetKeyPath(options.oauth_keys.location, text);
  options.oauth_keys.location = text;
  return CheckProviderUrl(text);
}

}  // namespace kronika::config

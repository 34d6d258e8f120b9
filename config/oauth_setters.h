// Reads the text forms of the node file's keys that describe an OAuth provider.
#pragma once

#include "base/crypto/oauth_provider.h"
#include "config/options.h"
#include "config/parts.h"
#include "config/security.h"
#include "config/setters.h"

namespace kronika::config {

// A single audience may contain commas, so the token check gets several separated by zero bytes.
inline Status SetOauthAudiences(Options& options, std::string_view text) {
  std::string audiences;
  for (const std::string_view part : PartsOf(text)) audiences.append(part).append(1, '\0');
  if (!audiences.empty()) options.oauth_audience = std::move(audiences);
  return {};
}

inline Status SetOauthKeys(Options& options, std::string_view text) {
  if (!text.contains("://")) return SetKeyPath(options.oauth_keys.location, text);
  options.oauth_keys.location = text;
  return CheckProviderUrl(text);
}

}  // namespace kronika::config

// See oauth_provider.h.
#include "base/crypto/oauth_provider.h"

#include <arpa/inet.h>
#include <jansson.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

namespace kronika {
namespace {

bool IsOnePrintableWord(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// "HOST:PORT" or "HOST"; empty for schemes other than HTTP and HTTPS.
std::string_view ProviderAuthority(std::string_view url) {
  if (!url.starts_with("https://") && !url.starts_with("http://")) return {};
  url.remove_prefix(url.find('/') + 2);
  return url.substr(0, url.find_first_of("/?#"));
}

}  // namespace

bool IsLoopbackProvider(std::string_view url) {
  std::string host(ProviderAuthority(url));
  const std::size_t colon = host.find_last_not_of("0123456789");
  if (colon != std::string::npos && host[colon] == ':') host.resize(colon);
  in_addr address{};
  return host == "localhost" || host == "[::1]" ||
         (host.starts_with("127.") && inet_pton(AF_INET, host.c_str(), &address) == 1);
}

Status CheckProviderUrl(std::string_view url) {
  const std::string_view authority = ProviderAuthority(url);
  if (authority.empty() || !IsOnePrintableWord(url) || url.contains('\\'))
    return Fail(ErrorCode::kInvalidArgument, "a URL must have the form https://HOST/PATH");
  if (authority.contains('@'))
    return Fail(ErrorCode::kInvalidArgument, "the URL must not contain a user or password");
  if (url.starts_with("http:") && !IsLoopbackProvider(url))
    return Fail(ErrorCode::kInvalidArgument, "http:// is allowed only on loopback; use https://");
  return {};
}

TokenResponse ParseTokenResponse(std::string_view json) {
  constexpr double kSecondsMax = 86'400;
  const std::shared_ptr<json_t> root(json_loadb(json.data(), json.size(), 0, nullptr),
                                     [](json_t* value) { json_decref(value); });
  const auto text = [&](const char* name) {
    const char* value = json_string_value(json_object_get(root.get(), name));
    return value != nullptr && IsOnePrintableWord(value) ? value : "";
  };
  TokenResponse out{.token = Secret(text("access_token"))};
  const std::string_view error = text("error");
  if (error.starts_with("invalid_") || error.ends_with("_client") || error.ends_with("_type"))
    out.error = error.substr(0, 40);
  // Some providers send the number as a string.
  const json_t* number = json_object_get(root.get(), "expires_in");
  const double seconds =
      json_is_number(number) ? json_number_value(number) : std::strtod(text("expires_in"), nullptr);
  if (seconds > 0)
    out.lifetime = std::chrono::seconds(static_cast<int>(std::min(seconds, kSecondsMax)));
  return out;
}

}  // namespace kronika

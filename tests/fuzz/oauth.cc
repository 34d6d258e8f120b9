// Fuzz target: a letter, then the message of OAUTHBEARER (m), a token's header (h), its claims (c)
// or a key set (k). Nobody has the private key, so no token passes.
#include <algorithm>

#include "base/check.h"
#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "broker/kafka/login/sasl_messages.h"
#include "broker/kafka/login/token_check.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {
namespace {

constexpr std::int64_t kNowMs = 1'000'000;
constexpr const char* kHeader = R"({"alg":"RS256","kid":"k"})";
constexpr const char* kClaims =
    R"({"iss":"i","aud":["x","a"],"sub":"alice","nbf":9,"exp":2e3,"g":{"h":"x,y"}})";

std::string Encode(std::string_view bytes) {
  std::string text = ToBase64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::string KeySet() {
  return R"({"keys":[{"kty":"RSA","kid":"k","use":"sig","e":"AQAB","n":")" +
         Encode(std::string(256, '\xc5')) + R"("}]})";
}

std::string Token(std::string_view header) {
  return Encode(header) + "." + Encode(kClaims) + "." + Encode(std::string(256, 's'));
}

}  // namespace

std::vector<std::string> Seeds() {
  return {"mn,a=alice,\1auth=Bearer " + Token(kHeader) + "\1x=y\1\1", std::string("h") + kHeader,
          std::string("c") + kClaims, "k" + KeySet(),
          R"(k{"keys":[{"kty":"EC","crv":"P-256","x":"AQ","y":"Ag","key_ops":["verify"]}]})"};
}

void Run(std::string_view input) {
  static const broker::TokenRules rules{.issuer = "i",
                                        .audiences = {"a"},
                                        .algorithms = {"RS256", "PS256", "ES256"},
                                        .groups_claim = "g.h",
                                        .groups_delimiter = ","};
  static const broker::SigningKeys keys = broker::ParseSigningKeys(KeySet(), rules).value().keys;
  if (input.empty()) return;
  const std::string_view text = input.substr(1);
  if (input[0] == 'k') {
    IgnoreError(broker::ParseSigningKeys(text, rules), "most inputs are no key set");
  } else if (input[0] == 'h') {
    KRONIKA_CHECK(!broker::CheckToken(Secret(Token(text)), keys, rules, kNowMs));
  } else if (input[0] == 'c') {
    const auto grant = broker::CheckClaims(text, rules, kNowMs);
    KRONIKA_CHECK(!grant ||
                  (grant->expires_ms > kNowMs && !grant->user.empty() && IsUtf8(grant->user)));
  } else if (const auto bearer = broker::ParseBearer(text)) {
    KRONIKA_CHECK(!broker::CheckToken(bearer->token, keys, rules, kNowMs));
  }
}

}  // namespace kronika::fuzz

// The only user of libjose and Jansson; see token_check.h.
#include "broker/kafka/login/token_check.h"

#include <fmt/core.h>
#include <jansson.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>

extern "C" {
#include <jose/b64.h>
#include <jose/jwk.h>
#include <jose/jws.h>
#include <jose/openssl.h>
}

#include <algorithm>
#include <memory>
#include <optional>
#include <span>

#include "base/text/claim_path.h"
#include "metadata/acl/acl.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kKeysMax = 100;
constexpr std::size_t kUserBytesMax = 1024;
constexpr int kRsaBitsMin = 2048;
constexpr std::int64_t kClockSkewMs = 30'000;  // as Kafka's default

struct Release {
  void operator()(json_t* json) const { json_decref(json); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  // Errors that libjose leaves in OpenSSL's queue would be taken for those of this thread's next
  // TLS call.
  void operator()(jose_cfg_t* jose) const {
    jose_cfg_decref(jose);
    ERR_clear_error();
  }
};
using Json = std::unique_ptr<json_t, Release>;
using Jose = std::unique_ptr<jose_cfg_t, Release>;

// By default libjose prints to standard error, which may block.
Jose QuietJose() {
  Jose jose(jose_cfg());
  jose_cfg_set_err_func(
      jose.get(), [](void*, const char*, int, std::uint64_t, const char*, va_list) {}, nullptr);
  return jose;
}

std::unexpected<Error> Denied(std::string text) {
  return Fail(ErrorCode::kDenied, std::move(text));
}

std::unexpected<Error> Unusable(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

// Null if it is no JSON. Strings are UTF-8, and may have zero bytes. Claims that mean nothing here
// may hold such strings, or integers beyond 64 bits.
Json Parse(std::string_view text, json_error_t* error = nullptr) {
  return Json(json_loadb(text.data(), text.size(),
                         JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, error));
}

// Empty for all but a string.
std::string_view Text(const json_t* value) {
  if (!json_is_string(value)) return "";
  return {json_string_value(value), json_string_length(value)};
}

std::string_view Text(const json_t* object, const char* name) {
  return Text(json_object_get(object, name));
}

bool Has(const std::vector<std::string>& list, std::string_view text) {
  return !text.empty() && std::ranges::find(list, text) != list.end();
}

// Empty if `text` is not Base64 for URLs.
std::string Decode(const std::string& text) {
  std::string bytes(text.size(), '\0');
  const std::size_t size = jose_b64_dec_buf(text.c_str(), text.size(), bytes.data(), bytes.size());
  bytes.resize(size == SIZE_MAX ? 0 : size);
  return bytes;
}

// libjose 11 compares neither the curve nor, reliably, the key's `alg` with the token's.
bool Serves(const json_t* jwk, std::string_view algorithm) {
  if (!Text(jwk, "alg").empty() && Text(jwk, "alg") != algorithm) return false;
  if (Text(jwk, "kty") == "RSA") return algorithm.starts_with("RS") || algorithm.starts_with("PS");
  const std::string_view curve = Text(jwk, "kty") == "EC" ? Text(jwk, "crv") : "";
  return (algorithm == "ES256" && curve == "P-256") || (algorithm == "ES384" && curve == "P-384") ||
         (algorithm == "ES512" && curve == "P-521");
}

Result<std::string> PublicNumbers(const json_t* jwk) {
  if (const json_t* secret = json_object_get(jwk, "d"); secret != nullptr && !json_is_null(secret))
    return Unusable("is private; provide only the public key");
  const Json numbers(json_object());
  for (const char* name : {"kty", "crv", "x", "y", "n", "e"}) {
    std::string_view value = Text(jwk, name);
    // RFC 7515 forbids Base64 padding, but some providers publish it.
    while (value.ends_with('=')) value.remove_suffix(1);
    if (!value.empty())
      json_object_set_new(numbers.get(), name, json_stringn(value.data(), value.size()));
  }
  const std::unique_ptr<EVP_PKEY, Release> key(
      jose_openssl_jwk_to_EVP_PKEY(QuietJose().get(), numbers.get()));
  if (key == nullptr) return Unusable("is malformed");
  if (Text(jwk, "kty") == "RSA" && EVP_PKEY_get_bits(key.get()) < kRsaBitsMin)
    return Unusable("has fewer than 2048 bits");
  std::string text(json_dumpb(numbers.get(), nullptr, 0, JSON_COMPACT), '\0');
  json_dumpb(numbers.get(), text.data(), text.size(), JSON_COMPACT);
  return text;
}

struct TokenParts {
  std::string header;
  std::string claims;
  std::string signature;
};

bool IsSignedBy(const TokenParts& parts, const SigningKey& key) {
  const Json jws(json_pack("{s:s%,s:s%,s:s%}", "protected", parts.header.data(),
                           parts.header.size(), "payload", parts.claims.data(), parts.claims.size(),
                           "signature", parts.signature.data(), parts.signature.size()));
  return jws != nullptr &&
         jose_jws_ver(QuietJose().get(), jws.get(), nullptr, Parse(key.jwk).get(), true);
}

Result<const SigningKey*> FindSigner(const TokenParts& parts, const SigningKeys& keys,
                                     const TokenRules& rules) {
  const Json header = Parse(Decode(parts.header));
  const std::string_view algorithm = Text(header.get(), "alg");
  const std::string_view id = Text(header.get(), "kid");
  if (!Has(rules.algorithms, algorithm)) return Denied("its algorithm is not in oauth_algorithms");
  if (json_object_get(header.get(), "crit") != nullptr) return Denied("it has a crit header");
  bool tried = false;
  for (const SigningKey& key : keys) {
    if (!Has(key.algorithms, algorithm) || (!id.empty() && key.id != id)) continue;
    if (IsSignedBy(parts, key)) return &key;
    tried = true;
  }
  if (!tried) return Fail(ErrorCode::kNotFound, "oauth_keys has no key for its kid and alg");
  return Fail(id.empty() ? ErrorCode::kNotFound : ErrorCode::kDenied, "its signature is wrong");
}

bool NamesAudience(const json_t* audience, const TokenRules& rules) {
  for (std::size_t i = 0; i < json_array_size(audience); ++i) {
    if (Has(rules.audiences, Text(json_array_get(audience, i)))) return true;
  }
  return Has(rules.audiences, Text(audience));
}

std::optional<std::int64_t> Milliseconds(const json_t* seconds) {
  if (!json_is_number(seconds)) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(json_number_value(seconds), 0.0, 1e12) * 1000);
}

struct FoundClaims {
  std::vector<const json_t*> values;
  bool is_blocked = false;  // one reading of the path leads through a value that is no object
};

// Tries each dot both as a separator and as a part of a name, since URLs and client ids have dots.
void FindClaims(const json_t* value, std::span<const ClaimStep> path, FoundClaims& found) {
  if (value == nullptr || json_is_null(value)) return;
  if (path.empty()) return found.values.push_back(value);
  found.is_blocked = found.is_blocked || !json_is_object(value);
  std::string name;
  for (std::size_t i = 0; i < path.size() && (i == 0 || path[i].may_join_previous); ++i) {
    name += (i == 0 ? "" : ".") + path[i].name;
    FindClaims(json_object_get(value, name.c_str()), path.subspan(i + 1), found);
  }
}

// Microsoft Entra ID leaves out a long list, and says so (OpenID Connect, 5.6.2).
bool IsLeftOut(const json_t* claims, const ClaimPath& path) {
  FoundClaims elsewhere;
  FindClaims(json_object_get(claims, "_claim_names"), path, elsewhere);
  if (!elsewhere.values.empty() || elsewhere.is_blocked) return true;
  const json_t* marker = json_object_get(claims, "hasgroups");
  return path.size() == 1 && path.front().name == "groups" && marker != nullptr &&
         !json_is_false(marker) && Text(marker) != "false";
}

// An entry that is no string gives an empty name, as does a value that is no list.
std::vector<std::string> NamesInList(const json_t* list) {
  if (!json_is_array(list)) return {""};
  std::vector<std::string> names;
  for (std::size_t i = 0; i < json_array_size(list); ++i)
    names.emplace_back(Text(json_array_get(list, i)));
  return names;
}

constexpr std::string_view kClaimBlanks = " \t\r\n";

std::string_view WithoutClaimBlanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kClaimBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kClaimBlanks) + 1);
}

// "Sales, Europe" may be one group or two, which only the operator knows.
Result<std::vector<std::string>> NamesInString(std::string_view text, const TokenRules& rules) {
  text = WithoutClaimBlanks(text);
  if (text.starts_with('[') || text.starts_with('{') || text.starts_with('"'))
    return NamesInList(Parse(text).get());
  std::string_view delimiter = rules.groups_delimiter;
  if (delimiter.empty() && text.find_first_of(",;| \t\r\n") != std::string_view::npos) {
    return Denied(
        fmt::format("its {} is a string that may hold several groups; set oauth_groups_delimiter",
                    rules.groups_claim));
  }
  if (delimiter == "none") delimiter = "";
  if (delimiter == "space") delimiter = " ";
  std::vector<std::string> names;
  while (!text.empty()) {
    const std::string_view part = delimiter.empty() ? text : text.substr(0, text.find(delimiter));
    text.remove_prefix(std::min(text.size(), part.size() + delimiter.size()));
    if (const auto name = WithoutClaimBlanks(part); !name.empty()) names.emplace_back(name);
  }
  return names;
}

// A group that is left out could be one with a DENY ACL, so anything unclear refuses the token.
Result<std::vector<std::string>> ReadTokenGroups(const json_t* claims, const TokenRules& rules) {
  const std::string& claim = rules.groups_claim;
  std::vector<std::string> groups;
  if (claim.empty()) return groups;
  const ClaimPath& path = rules.groups_path;
  if (path.empty()) return Denied("oauth_groups_claim is not a valid path");
  if (IsLeftOut(claims, path))
    return Denied(fmt::format("its provider has left out the claim {} as too large", claim));
  FoundClaims found;
  FindClaims(claims, path, found);
  if (found.values.empty() && !found.is_blocked) return groups;
  const json_t* value = found.values.empty() ? nullptr : found.values.front();
  if (!std::ranges::all_of(found.values, [&](auto* each) { return json_equal(each, value) != 0; }))
    return Denied(
        fmt::format("several of its claims match {}; write each name as ['NAME']", claim));
  KRONIKA_ASSIGN(const auto names,
                 json_is_string(value) ? NamesInString(Text(value), rules) : NamesInList(value));
  if (names.size() > metadata::kUserGroupsMax)
    return Denied(fmt::format("its {} has more than {} groups", claim, metadata::kUserGroupsMax));
  for (const std::string& name : names) {
    if (name.empty() || name.size() > kUserBytesMax || name.contains('\0'))
      return Denied(fmt::format("its {} is not a list of names of 1 to 1024 bytes", claim));
    groups.push_back(metadata::PrincipalOfGroup(name));
  }
  std::ranges::sort(groups);
  return groups;
}

}  // namespace

Result<KeySet> ParseSigningKeys(std::string_view text, const TokenRules& rules) {
  json_error_t error{};
  const Json set = Parse(text, &error);
  if (!set) {
    return Unusable(fmt::format("expected a JWKS, but found invalid JSON at line {}, column {}",
                                error.line, error.column));
  }
  const json_t* list = json_object_get(set.get(), "keys");
  if (!json_is_array(list)) return Unusable("expected a JWKS: JSON with a list named keys");
  if (json_array_size(list) > kKeysMax) return Unusable("it has more than 100 keys");
  KeySet out;
  for (std::size_t i = 0; i < json_array_size(list); ++i) {
    const json_t* jwk = json_array_get(list, i);
    SigningKey key{.id = std::string(Text(jwk, "kid")), .algorithms = {}, .jwk = {}};
    for (const std::string& algorithm : rules.algorithms) {
      if (Serves(jwk, algorithm)) key.algorithms.push_back(algorithm);
    }
    if (key.algorithms.empty() || !jose_jwk_prm(QuietJose().get(), jwk, false, "verify")) continue;
    auto numbers = PublicNumbers(jwk);
    if (!numbers) {
      out.left_out.push_back(fmt::format("key {} {}", i + 1, numbers.error().text));
      continue;
    }
    key.jwk = std::move(*numbers);
    out.keys.push_back(std::move(key));
  }
  if (!out.keys.empty() || json_array_size(list) == 0) return out;
  if (!out.left_out.empty())
    return Unusable("none of its keys can be used: " + out.left_out.front());
  return Unusable("none of its keys signs with an algorithm of oauth_algorithms");
}

Result<TokenGrant> CheckToken(const Secret& token, const SigningKeys& keys, const TokenRules& rules,
                              std::int64_t now_ms) {
  const std::string_view text = token.Reveal();
  if (std::ranges::count(text, '.') != 2) return Denied("it is not a signed JWT");
  const std::size_t first = text.find('.');
  const std::size_t second = text.rfind('.');
  const TokenParts parts{.header = std::string(text.substr(0, first)),
                         .claims = std::string(text.substr(first + 1, second - first - 1)),
                         .signature = std::string(text.substr(second + 1))};
  KRONIKA_ASSIGN(const auto signer, FindSigner(parts, keys, rules));
  auto grant = CheckClaims(Decode(parts.claims), rules, now_ms);
  if (grant) grant->jwk = signer->jwk;
  return grant;
}

Result<TokenGrant> CheckClaims(std::string_view claims, const TokenRules& rules,
                               std::int64_t now_ms) {
  const Json json = Parse(claims);
  if (!json_is_object(json.get())) return Denied("its claims are malformed");
  if (rules.issuer.empty() || Text(json.get(), "iss") != rules.issuer)
    return Denied("its iss is not oauth_issuer");
  if (!NamesAudience(json_object_get(json.get(), "aud"), rules))
    return Denied("its aud does not name oauth_audience");
  const auto expires_ms = Milliseconds(json_object_get(json.get(), "exp"));
  if (!expires_ms) return Denied("it has no exp");
  if (*expires_ms <= now_ms) return Denied("it has expired");
  const json_t* begin = json_object_get(json.get(), "nbf");
  if (begin != nullptr && Milliseconds(begin).value_or(INT64_MAX) > now_ms + kClockSkewMs)
    return Denied("it is not valid yet");
  const std::string_view user = Text(json.get(), rules.principal_claim.c_str());
  if (user.empty() || user.size() > kUserBytesMax)
    return Denied(fmt::format("its {} is not a name of 1 to 1024 bytes", rules.principal_claim));
  if (user.contains('\0'))
    return Denied(fmt::format("its {} has a zero byte", rules.principal_claim));
  if (user == "ANONYMOUS" || user == "*") return Denied("it is for a reserved name");
  KRONIKA_ASSIGN(auto groups, ReadTokenGroups(json.get(), rules));
  return TokenGrant{
      .user = std::string(user), .expires_ms = *expires_ms, .groups = std::move(groups)};
}

}  // namespace kronika::broker

// The text forms of the keys for TLS and login; see security.h.
#include <fmt/format.h>

#include <algorithm>

#include "base/text/utf8.h"
#include "config/parts.h"
#include "config/security.h"

namespace kronika::config {
namespace {

// In the order of ClientAuth.
constexpr std::string_view kClientAuths[] = {"none", "requested", "required"};
constexpr std::string_view kBooleans[] = {"false", "true"};
constexpr std::string_view kMechanisms[] = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN",
                                            "OAUTHBEARER", "GSSAPI"};
constexpr std::string_view kAlgorithms[] = {"RS256", "RS384", "RS512", "PS256", "PS384",
                                            "PS512", "ES256", "ES384", "ES512"};
constexpr std::string_view kUser = "User:";

std::unexpected<Error> RefuseSecurityValue(std::string why) {
  return Fail(ErrorCode::kInvalidArgument, std::move(why));
}

// Capitals do not matter.
Result<std::size_t> IndexIn(std::span<const std::string_view> names, std::string_view text) {
  std::string all;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (InCapitals(names[i]) == InCapitals(text)) return i;
    all.append(i == 0 ? "" : ", ").append(names[i]);
  }
  return RefuseSecurityValue(fmt::format("'{}' is not one of {}", text, all));
}

// Keeps the valid names in any case, so that their requirements are checked in the same run.
Status SetNames(std::vector<std::string>& field, std::string_view text,
                std::span<const std::string_view> names) {
  field.clear();
  Status status;
  for (const std::string_view part : PartsOf(text)) {
    const auto index = IndexIn(names, part);
    if (!index) {
      status = std::unexpected(index.error());
    } else if (std::ranges::count(field, names[*index]) == 0) {
      field.emplace_back(names[*index]);
    }
  }
  return status;
}

// "NAME:CHOICE,..."; a choice without a name is kept under "".
template <class Choice>
Status SetByListener(std::map<std::string, Choice, std::less<>>& field, std::string_view text,
                     std::span<const std::string_view> choices) {
  field.clear();
  for (std::string_view part : PartsOf(text)) {
    std::string_view name;
    if (const auto colon = part.find(':'); colon != std::string_view::npos) {
      name = part.substr(0, colon);
      KRONIKA_TRY(CheckListenerName(name));
      part.remove_prefix(colon + 1);
    }
    KRONIKA_ASSIGN(const auto index, IndexIn(choices, part));
    if (!field.emplace(name, static_cast<Choice>(index)).second)
      return RefuseSecurityValue(
          fmt::format("{} is specified twice", name.empty() ? "a value without NAME:" : name));
  }
  return {};
}

}  // namespace

Status CheckListenerName(std::string_view name) {
  const bool shape = !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  });
  if (shape) return {};
  return RefuseSecurityValue(
      fmt::format("a listener name may contain only capital letters, digits, _ and -: '{}'", name));
}

Status SetAllowInsecure(Options& options, std::string_view text) {
  const auto boolean = IndexIn(kBooleans, text);
  options.allow_insecure = boolean.value_or(0) == 1;
  options.allow_insecure_on.clear();
  if (boolean) return {};
  for (const std::string_view part : PartsOf(text)) {
    if (part != "peer" && part != "admin" && part != "registry" && part != "listeners" &&
        !CheckListenerName(part))
      return RefuseSecurityValue(fmt::format(
          "'{}' is not true, false, a listener name, peer, admin, registry or listeners", part));
    options.allow_insecure_on.emplace_back(part);
  }
  return {};
}

Status SetListenerProtocols(Options& options, std::string_view text) {
  KRONIKA_TRY(SetByListener(options.listener_protocols, text, kSecurityProtocolNames));
  for (const auto& [name, protocol] : options.listener_protocols) {
    if (name.empty())
      return RefuseSecurityValue(fmt::format("'{}' is not NAME:PROTOCOL", Name(protocol)));
    if (ParseSecurityProtocol(name).value_or(protocol) != protocol)
      return RefuseSecurityValue(
          fmt::format("a listener named {0} must use {0}; add a listener with another name for {1}",
                      name, Name(protocol)));
  }
  return {};
}

Status SetClientAuth(Options& options, std::string_view text) {
  return SetByListener(options.tls_client_auth, text, kClientAuths);
}

Status SetPrincipalRules(Options& options, std::string_view text) {
  KRONIKA_ASSIGN(options.tls_principal_rules, PrincipalRules::Parse(text));
  return {};
}

Status SetSaslMechanisms(Options& options, std::string_view text) {
  return SetNames(options.sasl_mechanisms, text, kMechanisms);
}

Status SetOauthAlgorithms(Options& options, std::string_view text) {
  return SetNames(options.oauth_algorithms, text, kAlgorithms);
}

// A subject has commas of its own, so a comma divides only before "User:". Kafka divides by ';'.
Status SetSuperUsers(Options& options, std::string_view text) {
  options.super_users.clear();
  if (!IsUtf8(text)) return RefuseSecurityValue(fmt::format("'{}' is not UTF-8", ToUtf8(text)));
  while (!text.empty()) {
    std::size_t end = 0;
    while (end < text.size() && text[end] != ';' &&
           !(text[end] == ',' && Trimmed(text.substr(end + 1)).starts_with(kUser))) {
      end += text[end] == '\\' ? 2 : 1;
    }
    const std::string_view user = Trimmed(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), end + 1));
    if (user.empty()) continue;
    if (!user.starts_with(kUser) || user == kUser || user == "User:*" ||
        (user.contains(',') && !user.contains('=')))
      return RefuseSecurityValue(fmt::format(
          "'{}' is not a single principal, such as User:alice or User:CN=alice,O=Example", user));
    options.super_users.emplace_back(user);
  }
  return {};
}

}  // namespace kronika::config

// The lines and their records; see founding_access.h.
#include "metadata/identity/founding_access.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "base/text/base64.h"
#include "metadata/controller/access_changes.h"

namespace kronika::metadata {
namespace {

std::optional<VerifierSet> ParseAdministrator(std::span<const std::string_view> words) {
  if (words.size() != 7 || (words[0] != "administrator" && words[0] != "user")) return std::nullopt;
  const auto mechanism = ParseScramMechanism(words[2]);
  std::int32_t iterations = 0;
  const bool number =
      std::from_chars(words[3].begin(), words[3].end(), iterations).ptr == words[3].end();
  const auto salt = FromBase64(words[4]);
  const auto stored_key = FromBase64(words[5]);
  const auto server_key = FromBase64(words[6]);
  if (!mechanism || !number || !salt || !stored_key || !server_key) return std::nullopt;
  VerifierSet out{.user = std::string(words[1]),
                  .verifier = {.mechanism = *mechanism,
                               .salt = *salt,
                               .iterations = iterations,
                               .stored_key = Secret(*stored_key),
                               .server_key = Secret(*server_key)}};
  if (CheckAccessChange(out)) return std::nullopt;
  return out;
}

}  // namespace

Result<std::vector<VerifierSet>> NewAdministrator(const std::string& name, const Secret& password) {
  if (std::ranges::any_of(name, [](unsigned char letter) { return letter <= ' '; }))
    return Fail(ErrorCode::kInvalidArgument, "the name must be one word");
  std::vector<VerifierSet> out;
  for (const ScramMechanism mechanism : kScramMechanisms) {
    if (auto wrong = CheckUser(name, mechanism))
      return Fail(ErrorCode::kInvalidArgument, wrong->text);
    out.push_back({.user = name, .verifier = NewVerifier(mechanism, password)});
  }
  return out;
}

std::string AccessLines(const FoundingAccess& access) {
  std::string out;
  const auto add = [&](std::string_view kind, const VerifierSet& set) {
    const auto& [user, verifier] = set;
    out +=
        fmt::format("{} {} {} {} {} {} {}\n", kind, user, Name(verifier.mechanism),
                    verifier.iterations, ToBase64(verifier.salt),
                    ToBase64(verifier.stored_key.Reveal()), ToBase64(verifier.server_key.Reveal()));
  };
  for (const VerifierSet& set : access.administrators) add("administrator", set);
  for (const VerifierSet& set : access.users) add("user", set);
  if (access.rights != RightsMode::kOff) out += fmt::format("rights {}\n", NameOf(access.rights));
  return out;
}

bool ParseAccessLine(std::span<const std::string_view> words, FoundingAccess& access) {
  if (words.size() == 2 && words[0] == "rights") {
    const auto mode = ParseRightsMode(words[1]);
    if (mode) access.rights = *mode;
    return mode.has_value();
  }
  const auto administrator = ParseAdministrator(words);
  if (administrator)
    (words[0] == "user" ? access.users : access.administrators).push_back(*administrator);
  return administrator.has_value();
}

Records RecordsOf(const FoundingAccess& access) {
  Records out(access.users.begin(), access.users.end());
  std::set<std::string> users;
  for (const VerifierSet& administrator : access.administrators) {
    out.emplace_back(administrator);
    if (!users.insert(administrator.user).second) continue;
    for (const auto type : {ResourceType::kTopic, ResourceType::kGroup, ResourceType::kCluster,
                            ResourceType::kTransactionalId}) {
      const std::string name(type == ResourceType::kCluster ? kClusterResource.name : kWildcard);
      out.emplace_back(
          AclAdded{{.type = type, .name = name, .principal = "User:" + administrator.user}});
    }
  }
  if (access.rights == RightsMode::kOff) return out;
  out.emplace_back(ConfigSet{.scope = ConfigScope::kBroker,
                             .subject = "",
                             .name = std::string(kRightsConfig),
                             .value = std::string(NameOf(access.rights))});
  return out;
}

}  // namespace kronika::metadata

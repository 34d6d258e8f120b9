// Changes of a schema registry that take several requests, with their previews. `kronika schema`
// and the console share them.
//
// Any thread; blocks. The errors are those of RegistryClient.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/registry/registry_client.h"

namespace kronika::client {

inline constexpr std::string_view kCompatibilityLevels =
    "BACKWARD|BACKWARD_TRANSITIVE|FORWARD|FORWARD_TRANSITIVE|FULL|FULL_TRANSITIVE|NONE";

// What DeleteVersions() would delete: one version, or else all.
Result<std::vector<std::int32_t>> VersionsToDelete(const RegistryClient& registry,
                                                   const std::string& subject,
                                                   std::optional<std::int32_t> version,
                                                   Deletion deletion);
// `version` must not be kLatestVersion, which means another one after the soft deletion.
Status DeleteVersions(const RegistryClient& registry, const std::string& subject,
                      std::optional<std::int32_t> version, Deletion deletion);

// Without `value` and `reset`, the setting is only read.
struct SettingChange {
  RegistrySetting setting = RegistrySetting::kCompatibility;
  std::string subject = {};  // empty: the global setting
  std::optional<std::string> value = {};
  bool reset = false;  // removes the subject's own value
  bool force = false;
  bool dry_run = false;
};

struct EffectiveSetting {
  std::string value;
  bool is_of_subject = false;  // false: it is global, or inherited
};

// Returns what applies to the subject afterwards.
Result<EffectiveSetting> ChangeSetting(const RegistryClient& registry, const SettingChange& change);

}  // namespace kronika::client

// See registry_changes.h.
#include "client/registry/registry_changes.h"

namespace kronika::client {

Result<std::vector<std::int32_t>> VersionsToDelete(const RegistryClient& registry,
                                                   const std::string& subject,
                                                   std::optional<std::int32_t> version,
                                                   Deletion deletion) {
  const Deleted deleted = deletion == Deletion::kPermanent && version != kLatestVersion
                              ? Deleted::kInclude
                              : Deleted::kHide;
  if (!version) return registry.ListVersions(subject, deleted);
  KRONIKA_ASSIGN(const auto found, registry.GetVersion(subject, *version, deleted));
  return std::vector{found.version};
}

// A registry deletes permanently only what is soft-deleted, which it may be already.
Status DeleteVersions(const RegistryClient& registry, const std::string& subject,
                      std::optional<std::int32_t> version, Deletion deletion) {
  const auto soft = registry.Delete(subject, version, Deletion::kSoft);
  if (!soft && (deletion == Deletion::kSoft || soft.error().code != ErrorCode::kNotFound))
    return std::unexpected(soft.error());
  if (deletion == Deletion::kPermanent) KRONIKA_TRY(registry.Delete(subject, version, deletion));
  return {};
}

Result<EffectiveSetting> ChangeSetting(const RegistryClient& registry,
                                       const SettingChange& change) {
  const std::string& subject = change.subject;
  if (change.value) {
    if (!change.dry_run)
      KRONIKA_TRY(registry.SetSetting(change.setting, subject, *change.value, change.force));
    return EffectiveSetting{*change.value, !subject.empty()};
  }
  KRONIKA_ASSIGN(const auto own, registry.GetSetting(change.setting, subject));
  if (own && !change.reset) return EffectiveSetting{*own, !subject.empty()};
  if (own && !change.dry_run) KRONIKA_TRY(registry.ResetSetting(change.setting, subject));
  KRONIKA_ASSIGN(const auto inherited, registry.GetInheritedSetting(change.setting, subject));
  return EffectiveSetting{inherited.value_or("")};
}

}  // namespace kronika::client

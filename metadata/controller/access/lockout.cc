// See lockout.h.
#include "metadata/controller/access/lockout.h"

#include <algorithm>

#include "metadata/configs/live_configs.h"
#include "metadata/image/rights.h"

namespace kronika::metadata {
namespace {

bool HasUsablePassword(const Image& image, const LoginMethods& logins, std::string_view principal) {
  return principal.starts_with(kUserPrefix) &&
         std::ranges::any_of(logins.passwords, [&](ScramMechanism mechanism) {
           return image.FindVerifier(principal.substr(kUserPrefix.size()), mechanism) != nullptr;
         });
}

bool HasUsableSuperUser(const Image& image, const LoginMethods& logins) {
  return std::ranges::any_of(logins.super_users, [&](const std::string& principal) {
    if (principal == kAnonymous) return logins.anonymous;
    return logins.external || HasUsablePassword(image, logins, principal);
  });
}

bool MayAdminister(const Image& image, const Caller& caller, Operation also) {
  return HasRight(image, caller, Operation::kAlter, kClusterResource) &&
         HasRight(image, caller, also, kClusterResource);
}

// Each user is tried at one address of each of its ALLOW ACLs. So the search may miss an
// administrator who is denied only a part of a range, but it never invents one.
bool HasAdministratorWithPassword(const Image& image, const LoginMethods& logins,
                                  const std::string& usual_address, Operation also) {
  auto allowing =
      image.acls.Find({.type = ResourceType::kCluster, .permission = Permission::kAllow});
  std::erase_if(allowing, [](const Acl& acl) {
    return acl.operation != Operation::kAlter && acl.operation != Operation::kAll;
  });
  bool found = false;
  image.users.ForEach([&](const auto& key, const auto&) {
    if (!logins.passwords.contains(key.second)) return;
    const std::string principal = "User:" + key.first;
    const auto groups = image.acls.GroupsOf(principal);
    found = found || std::ranges::any_of(allowing, [&](const Acl& acl) {
              if (acl.principal != principal && acl.principal != kEveryUser &&
                  !std::ranges::binary_search(groups, acl.principal))
                return false;
              const std::string first = acl.host.substr(0, acl.host.find('/'));
              return MayAdminister(
                  image,
                  {.principal = principal, .address = first == kWildcard ? usual_address : first},
                  also);
            });
  });
  return found;
}

bool CanEndAdministration(const Record& record) {
  const auto bears = [](const Acl& acl) {
    return acl.type == ResourceType::kCluster || IsMembership(acl);
  };
  if (const auto* added = std::get_if<AclAdded>(&record)) return bears(added->acl);
  if (const auto* removed = std::get_if<AclRemoved>(&record)) return bears(removed->acl);
  if (const auto* mirrored = std::get_if<MirrorAclSet>(&record)) return bears(mirrored->acl);
  return std::holds_alternative<VerifierRemoved>(record);
}

}  // namespace

bool LocksOut(const Image& before, const LoginMethods& logins, const Caller& caller,
              const Records& records) {
  const bool is_client = caller.principal != TheCluster().principal;
  if (before.rights != RightsMode::kEnforce ||
      !IsAccessSwitchOn(before, kLockoutProtectionConfig) ||
      std::ranges::none_of(records, CanEndAdministration))
    return false;
  const auto after = Apply(before, before.applied + 1, records);
  if (!after) return false;  // the batch is void
  const auto has_administrator = [&](const Image& image, Operation also) {
    const bool can_log_in = HasUsablePassword(image, logins, caller.principal) ||
                            !HasUsablePassword(before, logins, caller.principal);
    return (is_client && can_log_in && MayAdminister(image, caller, also)) ||
           HasUsableSuperUser(image, logins) ||
           HasAdministratorWithPassword(image, logins, is_client ? caller.address : "127.0.0.1",
                                        also);
  };
  // Tools list ACLs before they change them. Where DESCRIBE is denied already, ALTER alone is the
  // last way back.
  for (const Operation also : {Operation::kDescribe, Operation::kAlter}) {
    if (has_administrator(before, also)) return !has_administrator(**after, also);
  }
  return false;
}

}  // namespace kronika::metadata

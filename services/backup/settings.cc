// See settings.h.
#include "services/backup/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plural.h"
#include "client/admin/configs.h"
#include "client/admin/lockout.h"
#include "services/backup/migration/copy_check.h"
#include "services/backup/survey.h"
#include "services/backup/tenants.h"

namespace kronika::backup {
namespace {

using client::Cluster;

constexpr std::size_t kAclsPerRequest = 1000;

Status RestoreConfigs(Cluster& cluster, std::int32_t broker, const ConfigMap& configs,
                      Watcher& watcher) {
  KRONIKA_ASSIGN(const auto present, DynamicConfigs(cluster, broker));
  const auto owner =
      broker == kAllBrokers ? client::ConfigOwner{} : client::ConfigOwner::Broker(broker);
  for (const auto& [name, value] : configs) {
    if (name == metadata::kRightsConfig || present.contains(name)) continue;
    // Every upgraded cluster has this value, and a restore never weakens the target's protection.
    if (name == metadata::kLockoutProtectionConfig && value == "false") continue;
    Status set = client::AlterConfigs(cluster, owner, {{name, value}}, false);
    if (set) continue;
    // A value that this cluster will never take must not keep the topics from being whole.
    if (set.error().code != ErrorCode::kInvalidArgument) return set;
    watcher.Warn(fmt::format("{}={} is skipped: {}", name, value, set.error().text));
  }
  return {};
}

Status RestoreUsers(Cluster& cluster, const std::vector<client::StoredUser>& users,
                    Watcher& watcher) {
  if (users.empty()) return {};
  KRONIKA_ASSIGN(const auto present, client::CopyVerifiers(cluster));
  std::map<std::pair<std::string, ScramMechanism>, ScramVerifier> stored;
  for (const auto& [name, verifier] : users) stored[{name, verifier.mechanism}] = verifier;
  // No mechanism of such a user may get the old password back.
  std::set<std::string> with_new_password;
  for (const auto& [name, verifier] : present) {
    const auto same = stored.find({name, verifier.mechanism});
    if (same == stored.end() || same->second != verifier) with_new_password.insert(name);
  }
  for (const client::StoredUser& user : users) {
    if (with_new_password.contains(user.name)) {
      watcher.Warn(fmt::format("user {} already exists and keeps its current password", user.name));
    } else {
      KRONIKA_TRY(client::SetVerifier(cluster, user));
    }
  }
  return {};
}

// The mode of `settings`, unless the cluster's is as strict.
std::optional<std::string> StricterRightsMode(Cluster& cluster, const Settings& settings) {
  const auto all = settings.configs.find(kAllBrokers);
  if (all == settings.configs.end()) return std::nullopt;
  const auto wanted = all->second.find(metadata::kRightsConfig);
  if (wanted == all->second.end()) return std::nullopt;
  const auto present = client::DescribeRightsMode(cluster);
  if (present && metadata::ParseRightsMode(*present) >= metadata::ParseRightsMode(wanted->second))
    return std::nullopt;
  return wanted->second;
}

bool MayLeaveUnenforced(const RestoreChoices& choices) {
  return choices.users_come_later && choices.accepts_unenforced_acls;
}

bool AreRightsOff(Cluster& cluster) {
  return client::DescribeRightsMode(cluster).value_or("") == NameOf(metadata::RightsMode::kOff);
}

}  // namespace

Status CheckRightToRestoreUsers(Cluster& cluster) {
  if (!cluster.options().security.tls) {
    return Fail(ErrorCode::kDenied,
                "the backup has users, whose SCRAM credentials are sent only over TLS: connect "
                "with --command-config, or skip users and ACLs with --no-access");
  }
  // The restore compares the backup's credentials with the cluster's.
  if (client::IsDenied(client::CopyVerifiers(cluster))) {
    return Fail(ErrorCode::kDenied,
                "the backup has users, which only a super user may restore, or a user with ALTER "
                "on the cluster after `kronika rights enforce`; or skip users, ACLs and the "
                "authorization mode with --no-access");
  }
  return {};
}

Status PlanAclsWhileRightsAreOff(Cluster& cluster, Settings& settings, RestoreChoices& choices,
                                 Watcher& watcher) {
  if (settings.acls.empty() || !AreRightsOff(cluster)) return {};
  if (StricterRightsMode(cluster, settings)) {
    choices.accepts_unenforced_acls = false;
    return {};
  }
  KRONIKA_ASSIGN(const auto present, client::DescribeAcls(cluster, metadata::kAclsAndMemberships));
  if (!std::ranges::includes(present, settings.acls)) {
    if (!OnlyOfFirstAdministrator(settings.acls)) {
      return Fail(
          ErrorCode::kInvalidArgument,
          fmt::format("nothing was changed, because the backup has {}, and authorization is off in "
                      "this cluster: first run `kronika rights enforce`, or `kronika rights "
                      "report` to store ACLs without enforcing them; or skip users and ACLs with "
                      "--no-access",
                      Plural(settings.acls.size(), "ACL")));
    }
    watcher.Warn(fmt::format(
        "the ACLs of the first administrator, {}, are skipped, since authorization is off",
        settings.acls.begin()->principal));
  }
  settings.acls.clear();
  return {};
}

Status RestoreSettings(Cluster& cluster, const Settings& settings, Watcher& watcher) {
  for (const auto& [broker, configs] : settings.configs) {
    if (broker == kAllBrokers || cluster.brokers().contains(broker)) {
      KRONIKA_TRY(RestoreConfigs(cluster, broker, configs, watcher));
    } else {
      watcher.Warn(fmt::format("there is no broker {}; its configs are skipped", broker));
    }
  }
  KRONIKA_TRY(RestoreQuotas(cluster, settings.quotas, watcher));
  KRONIKA_TRY(RestoreUsers(cluster, settings.users, watcher));
  if (const auto warning = client::LockoutWarning(cluster, {.added = settings.acls}))
    watcher.Warn("the backup's ACLs: " + *warning);
  // The cluster takes ACLs only then. RestoreRightsMode() sets the backup's own mode at the end.
  if (!settings.acls.empty() && AreRightsOff(cluster) && StricterRightsMode(cluster, settings)) {
    KRONIKA_TRY(client::SetRightsMode(cluster, std::string(NameOf(metadata::RightsMode::kReport)),
                                      /*dry_run=*/false));
  }
  // A cluster that enforces ACLs must not allow more meanwhile than the backup does.
  auto [ordered, granting] = client::SplitByEffect(settings.acls);
  ordered.insert(ordered.end(), granting.begin(), granting.end());
  for (std::span left(ordered); !left.empty();) {
    const auto some = left.first(std::min(left.size(), kAclsPerRequest));
    KRONIKA_TRY(client::CreateAcls(cluster, {some.begin(), some.end()}));
    left = left.subspan(some.size());
  }
  return {};
}

Status CheckRightsMode(Cluster& cluster, const Settings& settings, const RestoreChoices& choices,
                       Watcher& watcher) {
  const auto wanted = StricterRightsMode(cluster, settings);
  if (!wanted || *wanted != NameOf(metadata::RightsMode::kEnforce)) return {};
  const Status tried = client::SetRightsMode(cluster, *wanted, /*dry_run=*/true);
  if (!tried && tried.error().code != ErrorCode::kInvalidArgument) return tried;
  KRONIKA_ASSIGN(const auto present, client::DescribeAclStore(cluster));
  const client::LockoutRisk risk = client::RiskOfEnforcing(
      present, settings.acls, cluster.options().security, tried.has_value());
  if (risk == client::LockoutRisk::kNone) return {};
  if (risk == client::LockoutRisk::kCertain && !MayLeaveUnenforced(choices)) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the source enforced ACLs, and `kronika rights enforce` would lock you out "
                    "here, also with its ACLs: connect as a super user or as a user with ALTER and "
                    "ALTER_CONFIGS on the cluster, {}or skip ACLs and the mode with --no-access",
                    choices.users_come_later
                        ? "run `kronika rights report` to store the ACLs without enforcing them, "
                        : ""));
  }
  watcher.Warn(
      "the last step, `kronika rights enforce`, is refused unless you are a super user, or the "
      "ACLs then give your principal and address ALTER and ALTER_CONFIGS on the cluster");
  return {};
}

Status RestoreRightsMode(Cluster& cluster, const Settings& settings, const RestoreChoices& choices,
                         Watcher& watcher) {
  const auto wanted = StricterRightsMode(cluster, settings);
  if (!wanted) return {};
  const Status set = client::SetRightsMode(cluster, *wanted, /*dry_run=*/false);
  if (set) return set;
  const std::string text = fmt::format(
      "everything is restored except the authorization mode, which `kronika rights {}` sets: {}",
      *wanted, set.error().text);
  if (!MayLeaveUnenforced(choices) || set.error().code != ErrorCode::kInvalidArgument)
    return Fail(set.error().code, text);
  watcher.Warn(text);
  return {};
}

}  // namespace kronika::backup

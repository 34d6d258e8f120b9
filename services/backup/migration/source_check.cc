// See source_check.h.
#include "services/backup/migration/source_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/parse_number.h"
#include "metadata/configs/group_configs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/controller/alter_quotas.h"
#include "services/backup/migration/carried_configs.h"

namespace kronika::backup {
namespace {

// A broker config that reveals a feature which needs the operator's attention.
struct FeatureSign {
  std::string_view name_suffix;  // so that it also matches with a listener's prefix
  std::string_view value_part;   // empty: any value
  std::string_view kind;
  std::string_view text;
};
constexpr FeatureSign kFeatureSigns[] = {
    {"authorizer.class.name", "", "authorization",
     "Kronika loads no authorizer, and checks its own ACLs only after `kronika rights enforce`; "
     "copy super.users to the node configuration files, and replace allow.everyone.if.no.acl.found "
     "with ACLs. An import copies no ACLs"},
    {"sasl.enabled.mechanisms", "PLAIN", "users",
     "PLAIN users cannot be listed or copied; create each user of the JAAS configuration with "
     "`kronika user create`"},
    {"delegation.token.secret.key", "", "users",
     "delegation tokens are not copied; set delegation_token_secret_file, and have applications "
     "create new tokens"},
    {"policy.class.name", "", "unsupported",
     "policy plug-ins are not loaded; set topic policies instead (docs/operate/guard-rails.md)"},
    {"principal.builder.class", "", "unsupported",
     "principal builders are not loaded; set tls_principal_rules"},
    {"client.quota.callback.class", "", "unsupported",
     "quota plug-ins are not loaded; use `kronika quota`"},
    {"log.dirs", ",", "disk",
     "Kronika takes several log.dirs too, but the loss of the first one is the loss of the broker; "
     "put it on the most reliable disk"}};

void CheckSourceConfig(const std::string& name, const std::optional<std::string>& value,
                       Differences& out) {
  for (const FeatureSign& sign : kFeatureSigns) {
    if (name.ends_with(sign.name_suffix) && value != "" &&
        value.value_or("").contains(sign.value_part))
      out[{Severity::kWarning, sign.kind, "broker config", std::string(sign.text)}].insert(name);
  }
  if (metadata::IsAccessConfig(name)) return;
  const auto known = metadata::FindBrokerConfig(name);
  if (!known || !value) {
    out[{Severity::kNote, "broker-config", "broker config",
         "not copied; `kronika config check server.properties` shows how each is translated, or "
         "why it is ignored"}]
        .insert(name);
    return;
  }
  const std::string normal = NormalConfigValue(*known, *value);
  if (normal == known->default_value) return;
  // The defaults give three replicas wherever there are three brokers.
  const bool is_factor = name.ends_with(".replication.factor");
  if (is_factor && ParseWhole<std::int32_t>(normal).value_or(0) <= kSafeReplicas) return;
  if (const Status valid = metadata::CheckConfig(*known, normal); !valid) {
    out[{Severity::kWarning, "refused-config", "broker config", valid.error().text}].insert(name);
  } else if (known->effect == metadata::ConfigEffect::kNoOp) {
    out[{Severity::kNote, "ignored-config", "broker config", std::string(known->documentation)}]
        .insert(name);
  } else {
    out[{Severity::kNote, "broker-config", "broker config",
         fmt::format(
             "the source has '{}', and Kronika's default is '{}'; set it in the new cluster",
             normal, is_factor ? "3" : known->default_value)}]
        .insert(name);
  }
}

void CheckSourceTenants(const Settings& settings, Differences& out) {
  for (const auto& [group, configs] : settings.group_configs) {
    for (const auto& config : configs) {
      if (const Status valid = metadata::CheckConfigs(metadata::GroupConfigs(), {config}); !valid)
        out[{Severity::kWarning, "refused-config", "group", valid.error().text}].insert(group);
    }
  }
  for (const auto& [key, value] : settings.quotas) {
    if (const Status valid = metadata::CheckQuota({key, value}); !valid) {
      out[{Severity::kWarning, "quota", "quota", "skipped: " + valid.error().text}].insert(
          Describe(key.entity));
    } else if (key.type == metadata::QuotaType::kRequest) {
      out[{Severity::kWarning, "quota", "quota",
           "request_percentage has a different scale in Kronika; review it "
           "(docs/reference/cluster.md#quotas)"}]
          .insert(Describe(key.entity));
    }
  }
}

void AddDiskNeeded(const StoredTopic& topic, const SourceFacts& source, MigrationReport& out) {
  for (std::int32_t number = 0; number < std::ssize(topic.partitions); ++number) {
    const auto size = source.partition_bytes.find({topic.name, number});
    if (size == source.partition_bytes.end()) {
      out
          .differences[{
              Severity::kWarning, "unchecked", "topic",
              "no broker reported the size of some partitions, so the disk estimate omits them"}]
          .insert(topic.name);
      continue;
    }
    out.log_bytes += size->second;
    out.disk_bytes += size->second * std::max(topic.replication_factor, kSafeReplicas);
  }
  if (topic.InForce(metadata::kRemoteStorageConfig) != "true") return;
  out.differences[{Severity::kWarning, "disk", "topic",
                   "the disk estimate omits records that are only in tiered storage; a restore "
                   "needs disk space for them too, and an import cannot read them"}]
      .insert(topic.name);
}

}  // namespace

MigrationReport CheckMigration(SourceFacts source, const TargetFacts& target) {
  MigrationReport report{.topics = std::ssize(source.contents.topics)};
  Differences& out = report.differences;
  for (StoredTopic& topic : source.contents.topics) {
    report.partitions += std::ssize(topic.partitions);
    AdaptConfigs(topic, out);
    AddDiskNeeded(topic, source, report);
  }
  CheckCopy(source.contents, target, out);
  CheckSourceTenants(source.contents.settings, out);
  for (const auto& [broker, configs] : source.broker_configs) {
    for (const auto& [name, value] : configs) CheckSourceConfig(name, value, out);
  }
  if (!source.scram_users.empty()) {
    out[{Severity::kWarning, "users", "user",
         "SCRAM credentials are not copied; create each user with `kronika user create`"}] =
        std::move(source.scram_users);
  }
  for (const auto& [part, why] : source.unread) {
    out.try_emplace({Severity::kWarning, "unchecked", "cluster",
                     fmt::format("{} were not checked: {}", part, why)});
  }
  return report;
}

}  // namespace kronika::backup

// See configs_quotas.h.
#include "cmd/kafka_tools/configs_quotas.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/admin/quotas.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/configs_users.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

using metadata::QuotaEntity;

struct EntityQuotas {
  QuotaEntity entity;
  std::vector<std::pair<std::string_view, double>> values = {};
};

client::QuotaFilter QuotaFilterOf(const NamedEntities& entities) {
  client::QuotaFilter out{.strict = true};
  for (std::size_t i = 0; i < entities.types.size(); ++i) {
    const std::string& plural = entities.types[i];
    const auto* type = metadata::FindEntityType(
        plural == "clients" ? "client-id" : plural.substr(0, plural.size() - 1));
    if (i < entities.names.size()) {
      out.names.*type->member = entities.names[i];
    } else {
      out.types.push_back(type->name);
    }
  }
  return out;
}

bool HasCredentials(const NamedEntities& entities) {
  return entities.types == std::vector<std::string>{"users"} &&
         !std::ranges::contains(entities.names, "");
}

void PrintEntityQuotas(const EntityQuotas& quotas) {
  std::vector<std::string> names;
  for (const auto& [type, member] : metadata::kEntityTypes) {
    const auto& name = quotas.entity.*member;
    if (!name) continue;
    const std::string_view word = type == "user" ? "user-principal" : type;
    names.push_back(name->empty() ? fmt::format("the default {}", word)
                                  : fmt::format("{} '{}'", word, Printable(*name)));
  }
  std::string values;
  for (const auto& [name, value] : quotas.values)
    values += fmt::format("{}{}={}", values.empty() ? "" : ", ", name, JavaDouble(value));
  PrintLine(fmt::format("Quota configs for {} are {}", fmt::join(names, ", "), values));
}

}  // namespace

Status AlterClientConfigs(client::Cluster& cluster, const NamedEntities& entities,
                          const std::vector<client::ConfigEdit>& edits) {
  const auto is_quota = [](const auto& edit) {
    return metadata::ParseQuotaType(edit.name).has_value();
  };
  if (HasCredentials(entities) && std::ranges::none_of(edits, is_quota))
    return AlterUserConfigs(cluster, entities.names.front(), edits);
  const client::QuotaFilter filter = QuotaFilterOf(entities);
  std::vector<metadata::QuotaSet> changes;
  for (const auto& [name, text] : edits) {
    // The name is not repeated: it may be a part of a password.
    const auto type = metadata::ParseQuotaType(name);
    if (!type) {
      return BadInput(
          fmt::format("Only quota configs can be altered here: {}. SCRAM credentials need a named "
                      "user and a command of their own",
                      fmt::join(metadata::kQuotaNames, ", ")));
    }
    changes.push_back({{filter.names, *type}, ParseWhole<double>(text.value_or(""))});
    if (text && !changes.back().value)
      return BadInput(
          fmt::format("Cannot parse quota configuration value for {}: {}", name, *text));
    if (text) KRONIKA_TRY(client::CheckNewQuota(filter.names));
  }
  KRONIKA_ASSIGN(const auto present, client::DescribeQuotas(cluster, filter));
  for (const metadata::QuotaSet& change : changes) {
    const auto same = [&](const auto& quota) { return quota.first.type == change.key.type; };
    if (!change.value && std::ranges::none_of(present, same))
      return BadInput(fmt::format("Invalid config(s): {}", NameOf(change.key.type)));
  }
  return client::AlterQuotas(cluster, changes, /*dry_run=*/false);
}

Status DescribeClientConfigs(client::Cluster& cluster, const NamedEntities& entities) {
  const auto quotas = client::DescribeQuotas(cluster, QuotaFilterOf(entities));
  if (!quotas) {
    // Credentials need another right than quotas.
    if (!HasCredentials(entities) || !client::IsDenied(quotas))
      return std::unexpected(quotas.error());
    PrintMessage(quotas.error().Describe());
  }
  std::vector<EntityQuotas> all;
  for (const auto& [key, value] : quotas.value_or(client::Quotas())) {
    if (all.empty() || all.back().entity != key.entity) all.push_back({key.entity});
    all.back().values.emplace_back(NameOf(key.type), value);
  }
  for (const EntityQuotas& each : all) PrintEntityQuotas(each);
  return HasCredentials(entities) ? DescribeUserConfigs(cluster, entities.names) : Status();
}

}  // namespace kronika::cmd

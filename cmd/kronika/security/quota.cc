// `kronika quota set`, `list` and `delete`.
//
// Main thread.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "client/admin/quotas.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using metadata::QuotaEntity;
using metadata::QuotaType;

Result<QuotaEntity> ReadQuotaEntity(const Arguments& arguments, bool required) {
  QuotaEntity out;
  for (const auto& [type, member] : metadata::kEntityTypes) {
    const std::string named = fmt::format("--{}", type);
    const std::string fallback = fmt::format("--default-{}", type);
    if (arguments.Has(named) && (arguments.Has(fallback) || arguments.Text(named).empty()))
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("specify {} with a name, or {}", named, fallback));
    if (arguments.Has(named) || arguments.Has(fallback)) out.*member = arguments.Text(named);
  }
  if (required && out == QuotaEntity{}) {
    return Fail(ErrorCode::kInvalidArgument,
                "a quota entity is required: --user, --client-id or --ip, or --default-user, "
                "--default-client-id or --default-ip");
  }
  return out;
}

Result<QuotaType> ReadQuotaType(std::string_view name) {
  if (const auto type = metadata::ParseQuotaType(name)) return *type;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("unknown quota '{}'; the quotas are {}", name,
                          fmt::join(metadata::kQuotaNames, ", ")));
}

Result<double> ReadQuotaValue(QuotaType type, std::string_view text) {
  constexpr auto kUnits = std::to_array<std::pair<std::string_view, double>>({{"kB", 1e3},
                                                                              {"KB", 1e3},
                                                                              {"MB", 1e6},
                                                                              {"GB", 1e9},
                                                                              {"KiB", 1 << 10},
                                                                              {"MiB", 1 << 20},
                                                                              {"GiB", 1 << 30}});
  const bool of_bytes = type == QuotaType::kProduce || type == QuotaType::kFetch;
  auto value = ParseWhole<double>(text);
  for (const auto& [unit, bytes] : kUnits) {
    if (!of_bytes || !text.ends_with(unit)) continue;
    value = std::round(ParseWhole<double>(text.substr(0, text.size() - unit.size())).value_or(0) *
                       bytes);
  }
  if (value && *value > 0 && std::isfinite(*value)) return *value;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("'{}' is not a number above 0{}; `kronika quota delete` removes a quota",
                          text, of_bytes ? ", such as 500000, 10MB or 1.5GiB" : ""),
              std::string(NameOf(type)));
}

Result<client::Quotas> ReadQuotaSettings(const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto entity, ReadQuotaEntity(arguments, /*required=*/true));
  KRONIKA_TRY(client::CheckNewQuota(entity));
  client::Quotas out;
  for (const std::string& setting : arguments.List("SETTING")) {
    KRONIKA_ASSIGN(const auto pair, SplitPair(setting, '='));
    KRONIKA_ASSIGN(const auto type, ReadQuotaType(pair.first));
    KRONIKA_ASSIGN(const auto value, ReadQuotaValue(type, pair.second));
    if (!out.insert({{entity, type}, value}).second)
      return Fail(ErrorCode::kInvalidArgument, "'" + pair.first + "' is given twice");
  }
  return out;
}

// An empty `result` leaves its column out.
void PrintQuotas(Format format, const client::Quotas& quotas, const std::string& result) {
  std::vector<Column> columns = {{"USER", "user"},
                                 {"CLIENT-ID", "client_id"},
                                 {"IP", "ip"},
                                 {"QUOTA", "quota"},
                                 {"VALUE", "value", CellKind::kDecimal}};
  if (!result.empty()) columns.push_back({"RESULT", "result"});
  Table table(std::move(columns));
  const auto cell = [](const std::optional<std::string>& name) {
    return name == "" ? "<default>" : name.value_or("");
  };
  for (const auto& [key, value] : quotas) {
    std::vector<std::string> row = {cell(key.entity.user), cell(key.entity.client_id),
                                    cell(key.entity.ip), std::string(NameOf(key.type)),
                                    fmt::format("{}", value)};
    if (!result.empty()) row.push_back(result);
    table.Add(std::move(row));
  }
  Print(format, table);
}

int SetQuotas(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto quotas = ReadQuotaSettings(arguments);
  if (!quotas) return UsageError(quotas.error());
  std::vector<metadata::QuotaSet> changes;
  for (const auto& [key, value] : *quotas) changes.push_back({key, value});
  const bool dry_run = arguments.Has("--dry-run");
  if (const Status set = client::AlterQuotas(cluster, changes, dry_run); !set)
    return OperationError(set.error());
  PrintQuotas(format, *quotas, dry_run ? "would be set" : "set");
  return kExitOk;
}

int ListQuotas(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto entity = ReadQuotaEntity(arguments, /*required=*/false);
  if (!entity) return UsageError(entity.error());
  const auto quotas = client::DescribeQuotas(cluster, {.names = *entity});
  if (!quotas) return OperationError(quotas.error());
  PrintQuotas(format, *quotas, "");
  return kExitOk;
}

int DeleteQuotas(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto entity = ReadQuotaEntity(arguments, /*required=*/true);
  if (!entity) return UsageError(entity.error());
  const auto& names = arguments.List("QUOTA");
  for (const std::string& name : names) {
    if (const auto type = ReadQuotaType(name); !type) return UsageError(type.error());
  }
  auto quotas = client::DescribeQuotas(cluster, {.names = *entity, .strict = true});
  if (!quotas) return OperationError(quotas.error());
  std::erase_if(*quotas, [&](const auto& quota) {
    return !names.empty() && !std::ranges::contains(names, std::string(NameOf(quota.first.type)));
  });
  if (quotas->empty()) {
    return OperationError({ErrorCode::kNotFound, "no such quota is set; see `kronika quota list`",
                           metadata::Describe(*entity)});
  }
  std::vector<metadata::QuotaSet> changes;
  for (const auto& [key, value] : *quotas) changes.push_back({key});
  const bool dry_run = arguments.Has("--dry-run");
  if (const Status deleted = client::AlterQuotas(cluster, changes, dry_run); !deleted)
    return OperationError(deleted.error());
  PrintQuotas(format, *quotas, dry_run ? "would be deleted" : "deleted");
  return kExitOk;
}

std::vector<Option> WithQuotaEntity(std::vector<Option> options) {
  options.insert(
      options.end(),
      {{.name = "--user",
        .value = "NAME",
        .help = "Quota for this user; unauthenticated clients are ANONYMOUS"},
       {.name = "--default-user", .help = "Default quota for each user without a specific quota"},
       {.name = "--client-id",
        .value = "NAME",
        .help = "Quota for this client.id, alone or combined with a user"},
       {.name = "--default-client-id",
        .help = "Default quota for each client.id without a specific quota"},
       {.name = "--ip", .value = "ADDRESS", .help = "Quota for this IP address"},
       {.name = "--default-ip",
        .help = "Default quota for each IP address without a specific quota"}});
  return WithClientOptions(std::move(options));
}

}  // namespace

CommandList QuotaCommands() {
  return {{.noun = "quota",
           .verb = "set",
           .help = "Set per-broker quotas for a user, client id or IP address",
           .options = WithQuotaEntity(
               {{.name = "SETTING",
                 .help = "QUOTA=VALUE: producer_byte_rate, consumer_byte_rate, request_percentage, "
                         "controller_mutation_rate or connection_creation_rate",
                 .required = true,
                 .repeated = true},
                kDryRunOption}),
           .run = &WithCluster<SetQuotas>},
          {.noun = "quota",
           .verb = "list",
           .help = "List the quotas that are set",
           .options = WithQuotaEntity({}),
           .run = &WithCluster<ListQuotas>},
          {.noun = "quota",
           .verb = "delete",
           .help = "Remove quotas of a user, client id or address",
           .options =
               WithQuotaEntity({{.name = "QUOTA",
                                 .help = "Quotas to remove; defaults to all quotas of the entity",
                                 .repeated = true},
                                kDryRunOption}),
           .run = &WithCluster<DeleteQuotas>}};
}

}  // namespace kronika::cmd

// `kronika client subscribe`, `unsubscribe` and `subscriptions`: which metrics clients push.
//
// Main thread.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "client/admin/configs.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/units.h"
#include "cmd/kronika/clients/client_commands.h"

namespace kronika::cmd {
namespace {

Table SubscriptionTable() {
  return Table({{"NAME", "name"},
                {"METRICS", "metrics"},
                {"INTERVAL-MS", "interval_ms", CellKind::kNumber},
                {"MATCH", "match"}});
}

int ShowSubscriptions(const Arguments&, client::Cluster& cluster, Format format) {
  const auto names = client::ListSubscriptions(cluster);
  if (!names) return OperationError(names.error());
  Table table = SubscriptionTable();
  for (const std::string& name : *names) {
    const auto configs = client::DescribeConfigs(cluster, client::ConfigOwner::Subscription(name));
    if (!configs) return OperationError(configs.error());
    std::map<std::string, std::string> values;
    for (const client::ConfigInfo& config : *configs) values[config.name] = config.value;
    table.Add({name, values["metrics"], values["interval.ms"], values["match"]});
  }
  Print(format, table);
  return kExitOk;
}

// The brokers accept these as Kafka does, but they would not do what the user means.
Status CheckSubscriptionOptions(const Arguments& arguments) {
  for (const std::string& prefix : arguments.List("--metrics")) {
    if (prefix == "*" || (!prefix.empty() && !prefix.ends_with('*'))) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "expected the beginning of a name without a wildcard, such as "
                "org.apache.kafka.producer.",
                "--metrics");
  }
  std::set<std::string> selectors;
  for (const std::string& condition : arguments.List("--match")) {
    if (selectors.insert(condition.substr(0, condition.find('='))).second) continue;
    return Fail(ErrorCode::kInvalidArgument,
                "a selector can have only one pattern; write alternatives as 'a|b'", "--match");
  }
  return {};
}

int SetSubscription(const Arguments& arguments, client::Cluster& cluster, Format format) {
  if (const Status valid = CheckSubscriptionOptions(arguments); !valid)
    return UsageError(valid.error());
  const std::string interval_ms = ExpandUnits("interval.ms", arguments.Text("--interval"));
  const std::string& name = arguments.Text("NAME");
  const std::string metrics = arguments.Has("--metrics")
                                  ? fmt::to_string(fmt::join(arguments.List("--metrics"), ","))
                                  : "*";
  const std::string match = fmt::to_string(fmt::join(arguments.List("--match"), ","));
  const bool dry_run = arguments.Has("--dry-run");
  // Only for the message, so a caller who may not list them can still set one.
  const auto names = client::ListSubscriptions(cluster);
  const bool replaces = names && std::ranges::contains(*names, name);
  const Status set =
      client::AlterConfigs(cluster, client::ConfigOwner::Subscription(name),
                           {{"metrics", metrics},
                            {"interval.ms", interval_ms},
                            {"match", match.empty() ? std::nullopt : std::optional(match)}},
                           dry_run);
  if (!set) return OperationError(set.error());
  Table table = SubscriptionTable();
  table.Add({name, metrics, interval_ms, match});
  PrintOutcome(format,
               fmt::format("Subscription {} {} {}. Brokers serve the metrics at /metrics/clients.",
                           name, dry_run ? "would be" : "is", replaces ? "replaced" : "set"),
               table);
  return kExitOk;
}

int DeleteSubscription(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto owner = client::ConfigOwner::Subscription(arguments.Text("NAME"));
  const auto names = client::ListSubscriptions(cluster);
  if (!names) return OperationError(names.error());
  if (!std::ranges::contains(*names, owner.name)) {
    return OperationError({ErrorCode::kNotFound,
                           "it does not exist; see `kronika client subscriptions`", owner.Name()});
  }
  const bool dry_run = arguments.Has("--dry-run");
  const Status deleted = client::AlterConfigs(
      cluster, owner,
      {{"metrics", std::nullopt}, {"interval.ms", std::nullopt}, {"match", std::nullopt}}, dry_run);
  if (!deleted) return OperationError(deleted.error());
  Table table({{"NAME", "name"}, {"DELETED", "deleted", CellKind::kYesOrNo}});
  table.Add({owner.name, dry_run ? "no" : "yes"});
  PrintOutcome(format,
               fmt::format("Subscription {} {} deleted.", owner.name, dry_run ? "would be" : "is"),
               table);
  return kExitOk;
}

constexpr Option kSubscriptionName{
    .name = "NAME", .help = "The name of the subscription", .required = true};

}  // namespace

CommandList SubscriptionCommands() {
  return {{.noun = "client",
           .verb = "subscribe",
           .help = "Create or replace a subscription, which makes clients push their metrics",
           .options = WithClientOptions(
               {kSubscriptionName,
                {.name = "--metrics",
                 .value = "PREFIX",
                 .help = "Only metrics whose names begin with this; repeatable",
                 .repeated = true},
                {.name = "--interval",
                 .value = "DURATION",
                 .help = "Time between two pushes of a client; without a unit, in milliseconds",
                 .default_value = "30s"},
                {.name = "--match",
                 .value = "SELECTOR=REGEX",
                 .help = "Only matching clients, such as client_id=orders-.*; repeatable",
                 .repeated = true},
                kDryRunOption}),
           .run = &WithCluster<SetSubscription>},
          {.noun = "client",
           .verb = "unsubscribe",
           .help = "Delete a subscription",
           .options = WithClientOptions({kSubscriptionName, kDryRunOption}),
           .run = &WithCluster<DeleteSubscription>},
          {.noun = "client",
           .verb = "subscriptions",
           .help = "List the subscriptions to the metrics of clients",
           .options = WithClientOptions({}),
           .run = &WithCluster<ShowSubscriptions>}};
}

}  // namespace kronika::cmd

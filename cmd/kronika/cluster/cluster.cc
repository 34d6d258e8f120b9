// `kronika cluster`: what the brokers say of themselves, and whether it is well.
//
// Main thread. Exit code 10 of `health` means that the cluster answered and something is wrong.
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/plural.h"
#include "broker/api/json.h"
#include "client/admin/admin.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/cli/watch.h"
#include "cmd/kronika/cluster/cluster_upgrade.h"
#include "cmd/kronika/cluster/problem_summary.h"
#include "services/health/health_view.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::ClusterInfo;

Table BrokerTable(const ClusterInfo& info) {
  Table table({{"BROKER", "broker", CellKind::kNumber},
               {"ADDRESS", "address"},
               {"RACK", "rack"},
               {"ROLE", "role"},
               {"LEADS", "leads", CellKind::kNumber},
               {"REPLICAS", "replicas", CellKind::kNumber},
               {"PREFERRED", "preferred", CellKind::kNumber, ShownIn::kWide}});
  for (const auto& broker : info.brokers) {
    std::size_t leads = 0;
    std::size_t replicas = 0;
    std::size_t preferred = 0;
    for (const auto& topic : info.topics) {
      for (const auto& partition : topic.partitions) {
        leads += partition.leader == broker.id ? 1 : 0;
        if (!partition.replicas.empty() && partition.replicas.front() == broker.id) ++preferred;
        replicas += std::ranges::count(partition.replicas, broker.id);
      }
    }
    table.Add({std::to_string(broker.id), broker.address.Describe(), broker.rack,
               broker.id == info.controller ? "controller" : "", std::to_string(leads),
               std::to_string(replicas), std::to_string(preferred)});
  }
  return table;
}

Table ProblemTable(const health::Health& health) {
  Table table(
      {{"TOPIC", "topic"}, {"PARTITION", "partition", CellKind::kNumber}, {"PROBLEM", "problem"}});
  for (const auto& each : health.partitions) {
    table.Add({each.topic, std::to_string(each.partition), each.text});
  }
  return table;
}

std::size_t PartitionCount(const ClusterInfo& info) {
  std::size_t count = 0;
  for (const auto& topic : info.topics) count += topic.partitions.size();
  return count;
}

void PrintStatusJson(Format format, const ClusterInfo& info, const health::Health& health) {
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "cluster", info.cluster_id);
  AddField(json, "controller", info.controller);
  AddField(json, "topics", info.topics.size());
  AddField(json, "partitions", PartitionCount(info));
  AddField(json, "brokers", BrokerTable(info));
  AddField(json, "problems", ProblemTable(health));
  json.EndObject();
  PrintDocument(format, json.Take());
}

// Brokers leave the topics out that a client may not see, and do not say so. A name that no ACL
// is written for shows whether one covers all topics.
Result<health::Health> JudgeCluster(Cluster& cluster, const ClusterInfo& info,
                                    std::size_t brokers_expected) {
  const auto any_topic = cluster.Describe(std::vector<std::string>{"-any-topic-"});
  const health::HealthView view = health::LookAt(cluster, info, brokers_expected);
  if (!view.denied && !client::IsDenied(any_topic)) return health::Judge(view);
  const Error& why = view.denied ? *view.denied : any_topic.error();
  return Fail(
      why.code,
      why.text + "; this command needs the describe permission on --cluster and on --topic '*'",
      view.denied ? why.where : "all topics");
}

// A client cannot distinguish a stopped cluster from a standby whose listener is closed.
Result<ClusterInfo> DescribeWholeCluster(Cluster& cluster) {
  auto info = cluster.Describe(std::nullopt);
  if (!info && info.error().code == ErrorCode::kUnavailable) {
    info.error().text +=
        "; if `kronika mirror switch` has made this cluster a standby, only the link's listener is "
        "open: specify it with --brokers, and see `kronika mirror status`";
  }
  return info;
}

int ShowStatus(const Arguments&, Cluster& cluster, Format format) {
  auto info = DescribeWholeCluster(cluster);
  if (!info) return OperationError(info.error());
  const auto judged = JudgeCluster(cluster, *info, 0);
  if (!judged) return OperationError(judged.error());
  const health::Health& health = *judged;
  if (!ForPeople(format)) {
    PrintStatusJson(format, *info, health);
    return kExitOk;
  }
  PrintLine("cluster " + info->cluster_id + ": " + Plural(info->brokers.size(), "broker") + ", " +
            Plural(info->topics.size(), "topic") + ", " +
            Plural(PartitionCount(*info), "partition") + ", " +
            std::to_string(health.partitions.size()) + " of them with a problem\n");
  Print(format, BrokerTable(*info));
  if (!health.reasons.empty())
    std::fputs("kronika: the cluster is not healthy; run `kronika cluster health` for details\n",
               stderr);
  return kExitOk;
}

void PrintProblems(const health::Health& health, bool may_group) {
  constexpr std::size_t kRowsMax = 20;
  if (health.partitions.empty()) return;
  if (!may_group || health.partitions.size() <= kRowsMax)
    return PrintLine("\n" + ProblemTable(health).ToText());
  PrintLine("\n" + SummarizeProblems(health.partitions) + "\n--all lists each of the " +
            Plural(health.partitions.size(), "partition"));
}

void TellWarnings(const std::vector<std::string>& warnings, bool all) {
  constexpr std::size_t kShownMax = 10;
  const std::size_t shown = all ? warnings.size() : std::min(warnings.size(), kShownMax);
  std::fflush(stdout);
  for (std::size_t i = 0; i < shown; ++i)
    std::fprintf(stderr, "kronika: warning: %s\n", Printable(warnings[i]).c_str());
  if (shown == warnings.size()) return;
  std::fprintf(stderr, "kronika: and %zu more; %s has all warnings\n", warnings.size() - shown,
               isatty(STDERR_FILENO) == 1 ? "--all" : "--format json");
}

// --expect-brokers is for clusters that do not tell of brokers which are away and hold nothing, as
// Kafka before 4.0, and for such that were never there.
int ShowHealth(const Arguments& arguments, Cluster& cluster, Format format) {
  auto expected = ReadNumber(arguments, "--expect-brokers", {.last = 10'000});
  if (!expected) return UsageError(expected.error());
  client::ClientOptions impatient = cluster.options();
  impatient.metadata_timeout = std::min(impatient.metadata_timeout, health::kAnswerMax);
  cluster = Cluster(std::move(impatient));
  auto info = DescribeWholeCluster(cluster);
  if (!info) return OperationError(info.error());
  const auto judged = JudgeCluster(cluster, *info, static_cast<std::size_t>(*expected));
  if (!judged) return OperationError(judged.error());
  health::Health health = *judged;
  for (auto& each : health::LookForWarnings(cluster, *info))
    health.warnings.push_back(std::move(each));
  if (!ForPeople(format)) {
    PrintDocument(format, broker::api::ToJson(health::ReportOf(health, info->controller)));
  } else {
    PrintLine(health::FirstLineOf(health));
    for (const auto& reason : health.reasons) PrintLine("  " + reason);
    for (const auto& each : health.catching_up) PrintLine("  " + health::DescribeCatchUp(each));
    const bool all = arguments.Has("--all");
    PrintProblems(health, !all && format == Format::kTable && isatty(STDOUT_FILENO) == 1);
    TellWarnings(health.warnings, all);
  }
  const bool warnings_fail = arguments.Has("--strict") && !health.warnings.empty();
  return health.reasons.empty() && !warnings_fail ? kExitOk : kExitUnhealthy;
}

// The election's outcome as far as the metadata tells it. An empty `only` means all topics.
Result<std::vector<client::ElectedPartition>> WouldElect(Cluster& cluster,
                                                         const std::string& only) {
  if (!only.empty()) KRONIKA_TRY(cluster.DescribeTopic(only));
  KRONIKA_ASSIGN(const auto info,
                 cluster.Describe(only.empty() ? std::nullopt : std::optional(std::vector{only})));
  std::vector<client::ElectedPartition> out;
  for (const auto& topic : info.topics) {
    for (const auto& each : topic.partitions) {
      if (each.replicas.empty() || each.replicas.front() == each.leader) continue;
      const std::int32_t first = each.replicas.front();
      const bool able =
          cluster.brokers().contains(first) && std::ranges::count(each.in_sync, first) > 0;
      out.push_back({topic.name, each.index,
                     able ? "" : "broker " + std::to_string(first) + " is offline or not in sync"});
    }
  }
  return out;
}

int ElectLeaders(const Arguments& arguments, Cluster& cluster, Format format) {
  const std::string& topic = arguments.Text("--topic");
  const bool dry_run = arguments.Has("--dry-run");
  const std::string well = dry_run ? "would be elected" : "elected";
  auto elected = dry_run ? WouldElect(cluster, topic)
                         : client::ElectPreferredLeaders(
                               cluster, topic.empty() ? std::nullopt : std::optional(topic));
  if (!elected) return OperationError(elected.error());
  Table table(
      {{"TOPIC", "topic"}, {"PARTITION", "partition", CellKind::kNumber}, {"RESULT", "result"}});
  bool all = true;
  for (const auto& each : *elected) {
    all = all && each.error.empty();
    table.Add({each.topic, std::to_string(each.partition), each.error.empty() ? well : each.error});
  }
  if (table.empty() && ForPeople(format)) {
    PrintLine("every partition is led by its preferred replica");
  } else {
    Print(format, table);
  }
  return all ? kExitOk : kExitError;
}

}  // namespace

CommandList ClusterCommands() {
  return {{.noun = "cluster",
           .verb = "status",
           .help = "Show the brokers, the controller and the distribution of leaders",
           .options = WithClientOptions({kWatchOption}),
           .run = &Watched<ShowStatus>},
          {.noun = "cluster",
           .verb = "health",
           .help = "Check the health of the cluster; exit code 10 if there is a problem",
           .options = WithClientOptions(
               {{.name = "--expect-brokers",
                 .value = "N",
                 .help = "Report a problem if fewer brokers than this are online",
                 .default_value = "0"},
                {.name = "--strict", .help = "Also exit with code 10 on warnings"},
                {.name = "--all",
                 .help = "List every warning and affected partition; otherwise a terminal gets "
                         "equal problems in groups"},
                kWatchOption}),
           .run = &Watched<ShowHealth>},
          {.noun = "cluster",
           .verb = "elect-leaders",
           .help = "Transfer leadership of each partition to its preferred (first) replica",
           .options = WithClientOptions(
               {{.name = "--topic", .value = "TOPIC", .help = "Only partitions of this topic"},
                kDryRunOption}),
           .run = &WithCluster<ElectLeaders>},
          {.noun = "cluster",
           .verb = "upgrade",
           .help = "Raise the metadata version after all brokers have been upgraded",
           .options = WithClientOptions(
               {{.name = "--dry-run", .help = "Only check whether the upgrade is possible"}}),
           .run = &WithCluster<UpgradeCluster>}};
}

}  // namespace kronika::cmd

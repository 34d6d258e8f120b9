// `kronika cluster upgrade`: the operator's word that all programs are upgraded, and the cluster
// may write what earlier ones do not know.
//
// Main thread. Nothing is raised before every registered broker knows the version.
#include "cmd/kronika/cluster/cluster_upgrade.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "client/admin/features.h"
#include "client/net/clock.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {
namespace {

using client::BrokerVersion;

// One line for each broker whose program has to be upgraded first.
bool TellTooOld(const std::vector<BrokerVersion>& versions, std::int16_t newest) {
  bool any = false;
  for (const auto& each : versions) {
    if (each.known >= newest) continue;
    any = true;
    std::fputs(
        fmt::format("kronika: broker {} at {} supports up to metadata version {}, not {}: upgrade "
                    "and restart it\n",
                    each.broker, each.address.Describe(), std::max<int>(each.known, 1), newest)
            .c_str(),
        stderr);
  }
  return any;
}

// Clients keep what a broker told them for as long as their connection lasts, so one that starts
// after this command must not meet the earlier version. The raise stands whatever happens here.
void WaitUntilAllRun(client::Cluster& cluster, std::int16_t version) {
  const client::Moment deadline = cluster.RequestDeadline();
  const auto runs_it = [&](const BrokerVersion& each) { return each.runs >= version; };
  while (client::Now() < deadline) {
    const auto versions = client::DescribeVersions(cluster);
    if (versions && std::ranges::all_of(*versions, runs_it)) return;
    client::Pause(client::Milliseconds(20));
  }
  std::fputs("kronika: not every broker shows the new version yet; see `kronika cluster health`\n",
             stderr);
}

void PrintVersions(Format format, std::int16_t runs, std::int16_t newest, std::string_view text) {
  if (ForPeople(format)) return PrintLine(text);
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "version", runs);
  AddField(json, "newest", newest);
  json.EndObject();
  PrintDocument(format, json.Take());
}

// A change times out while one broker is behind, and is made all the same.
bool AnyRuns(client::Cluster& cluster, std::int16_t version) {
  const auto versions = client::DescribeVersions(cluster);
  return versions && std::ranges::contains(*versions, version, &BrokerVersion::runs);
}

}  // namespace

int UpgradeCluster(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto versions = client::DescribeVersions(cluster);
  if (!versions) return OperationError(versions.error());
  const auto best = std::ranges::max_element(*versions, {}, &BrokerVersion::known);
  if (best == versions->end() || best->known == 0) {
    return OperationError({ErrorCode::kUnsupported,
                           "no broker reports a metadata version: upgrade the brokers first"});
  }
  const std::int16_t newest = best->known;
  if (TellTooOld(*versions, newest)) return kExitError;
  const std::int16_t runs = std::ranges::max(*versions, {}, &BrokerVersion::runs).runs;
  if (runs == newest) {
    PrintVersions(
        format, runs, newest,
        fmt::format("the cluster runs metadata version {}, the newest that its brokers support",
                    runs));
    return kExitOk;
  }
  const bool dry_run = arguments.Has("--dry-run");
  const Status raised = client::RaiseMetadataVersion(cluster, best->broker, newest, dry_run);
  if (!raised && !AnyRuns(cluster, newest)) return OperationError(raised.error());
  const std::string change = fmt::format("metadata version {} ", runs);
  if (dry_run) {
    PrintVersions(format, runs, newest,
                  change + fmt::format("can be raised to {}; nothing was changed", newest));
  } else {
    WaitUntilAllRun(cluster, newest);
    PrintVersions(
        format, newest, newest,
        change + fmt::format("was raised to {}; brokers that do not support it can no longer join",
                             newest));
  }
  return kExitOk;
}

}  // namespace kronika::cmd

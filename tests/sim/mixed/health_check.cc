// See health_check.h.
#include "tests/sim/mixed/health_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/node/health_warnings.h"

namespace kronika::sim {

namespace {

constexpr Duration kHealthPeriod = std::chrono::milliseconds(500);

bool ShowsTrouble(broker::Broker& broker, std::string_view topic_name) {
  if (broker.disk().low() || broker.ControllerId() == kNoBroker) return true;
  if (const auto topic = broker.Image()->FindTopic(topic_name)) {
    const broker::PartitionLeadership seen = broker.leadership().Find(topic->id, 0);
    if (!broker.leadership().IsLive(seen.leader) ||
        seen.in_sync.size() < topic->partitions[0]->members.voters.size())
      return true;
  }
  return std::ranges::any_of(
      broker::FindHealthWarnings(broker), [](const broker::HealthWarning& warning) {
        return warning.kind == "objects_lost" || warning.kind == "broker_unfit" ||
               warning.kind == "bucket_reads_failing";
      });
}

}  // namespace

bool HasHealthWarning(const SimCluster& cluster, std::string_view kind, std::string_view subject) {
  for (SimBroker* each : cluster.Responsive()) {
    for (const broker::HealthWarning& warning : broker::FindHealthWarnings(each->broker())) {
      if (warning.kind == kind && warning.text.contains(subject)) return true;
    }
  }
  return false;
}

bool HealthCheck::ReportsTrouble(std::string_view topic) const {
  return std::ranges::any_of(cluster_.brokers(), [topic](const auto& each) {
    if (each->running() && each->broker().decommissioned()) return false;
    return each->paused() || !each->ready() || ShowsTrouble(each->broker(), topic);
  });
}

void HealthCheck::Watch() {
  load_.world().loop.RunAfter(kHealthPeriod, [this] { Watch(); });
  for (const auto& [client, successes] : load_.progress()) {
    Stall& stall = stalls_[client];
    if (stall.successes != successes) {
      stall = {.successes = successes};
      continue;
    }
    stall.length += kHealthPeriod;
    if (stall.length == kSilenceMax) cluster_.Count("long stalls of clients");
    if (!ReportsTrouble(client.second)) stall.unreported += kHealthPeriod;
    if (stall.unreported < kSilenceMax || cluster_.Failed()) continue;
    cluster_.Violation(fmt::format(
        "a client could not {} {}-0 for {} s in which health showed nothing:{}", client.first,
        client.second, kSilenceMax.count(), DescribeGroups(cluster_.brokers())));
  }
}

}  // namespace kronika::sim

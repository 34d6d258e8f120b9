// A broker's directory is put back as it once was, disk and store together: a snapshot of its
// machine, or a backup, taken while it ran or between two lives.
//
//   copy ─▶ the original acknowledges more, or lives again ─▶ the copy is started in its place, up
//   to three times, while the others run, stand still or start with it ─▶ the original is back
//
// The copy is never let in, and the original is, whatever the copy did meanwhile.
#include <fmt/format.h>

#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;

namespace {

// Peers hear of what was acknowledged with the next beat, and write it down a quarter of a second
// later.
constexpr Duration kUntilRemembered = milliseconds(700);

// What others do when the copy is started.
enum class Others { kStay, kStartWithIt, kStartLater };

void StartCopy(SimCluster& cluster, SimBroker& victim, Others others) {
  const auto each_other = [&](auto&& act) {
    for (auto& broker : cluster.brokers()) {
      if (broker->id() != victim.id()) act(*broker);
    }
  };
  if (others != Others::kStay) each_other([](SimBroker& broker) { broker.Kill(); });
  victim.Start();
  if (others == Others::kStartLater) cluster.RunFor(milliseconds(cluster.rng().Below(2000)));
  if (others != Others::kStay) each_other([](SimBroker& broker) { broker.Start(); });
  if (cluster.RunUntilTrue([&] { return victim.ready(); },
                           milliseconds(500 + cluster.rng().Below(3000))))
    cluster.Violation(
        fmt::format("an older copy of broker {}'s directory was let in", victim.id().value));
  victim.Kill();
}

}  // namespace

bool RestoreCopy(SimCluster& cluster, SimBroker& victim) {
  cluster.HealFaults();
  if (!cluster.RunUntilTrue([&] { return victim.ready(); }, std::chrono::seconds(10))) return false;
  const bool while_it_runs = cluster.rng().Chance(0.6);
  if (!while_it_runs) victim.Kill();
  const SimBroker::Directory copy = victim.CopyDirectory();
  const std::uint64_t end = while_it_runs ? victim.shard().journal().status().sequence : 0;
  if (!while_it_runs) victim.Start();
  cluster.RunFor(milliseconds(200 + cluster.rng().Below(1500)));
  if (cluster.rng().Chance(0.3)) {
    victim.Kill();
    victim.Start();
  }
  const auto has_more = [&] {
    return victim.ready() && victim.shard().journal().AcknowledgedSequence() > end;
  };
  if (!cluster.RunUntilTrue(has_more, std::chrono::seconds(10))) return false;
  cluster.RunFor(kUntilRemembered);
  victim.Kill();
  const SimBroker::Directory original = victim.CopyDirectory();
  victim.PutDirectory(copy);
  const auto others = static_cast<Others>(cluster.rng().Below(3));
  for (std::uint64_t starts = 1 + cluster.rng().Below(3); starts > 0 && !cluster.Failed(); --starts)
    StartCopy(cluster, victim, others);
  victim.Kill();
  victim.PutDirectory(original);
  victim.Start();
  cluster.Count(while_it_runs ? "copy of a running broker refused"
                              : "copy of a stopped broker refused");
  return true;
}

}  // namespace kronika::sim

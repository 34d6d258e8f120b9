// A broker's directory is put back as it once was, disk and store together: a snapshot of its
// machine, or a backup, taken while it ran or between two lives.
//
//   copy ─▶ the original acknowledges more, or lives again ─▶ the copy is started in its place, up
//   to three times, while the others run, stand still or start with it ─▶ the original is back
//
// The copy is never let in, and the original is, whatever the copy did meanwhile. The same holds if
// only the journal of one further shard is put back.
#include <fmt/format.h>

#include <vector>

#include "tests/sim/cluster/cluster_faults.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// Peers hear of what was acknowledged with the next beat, and write it down a quarter of a second
// later.
constexpr Duration kUntilRemembered = milliseconds(700);
// A further shard passes it on to its main loop first, with the next status.
constexpr Duration kUntilRememberedWithShards = milliseconds(1300);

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

// By shard: the sequences that a copy of the running broker's journals can have at most.
raft::JournalEnds WrittenEnds(const SimBroker& broker) {
  raft::JournalEnds out;
  for (broker::Shard* shard : broker.shards()) out.push_back(shard->journal().status().sequence);
  return out;
}

// Those that have acknowledged writes behind `ends`. A change of the count lowers no sequence.
std::vector<broker::ShardId> ShardsBeyond(const SimBroker& broker, const raft::JournalEnds& ends) {
  std::vector<broker::ShardId> out;
  for (broker::Shard* shard : broker.shards()) {
    if (shard->id() < ends.size() && shard->journal().AcknowledgedSequence() > ends[shard->id()])
      out.push_back(shard->id());
  }
  return out;
}

// Only the peers know how far the journal was. The refused start notes the earlier end in the
// identity file, so the whole directory has to be put back afterwards.
void ExpectRefusalByPeers(SimCluster& cluster, SimBroker& victim, const SimBroker::Directory& older,
                          const std::string& folder) {
  cluster.RunFor(kUntilRememberedWithShards);
  victim.Kill();
  const SimBroker::Directory original = victim.CopyDirectory();
  PutFolder(older, folder, victim);
  victim.Start();
  if (cluster.RunUntilTrue([&] { return victim.ready(); }, seconds(5)))
    cluster.Violation(
        fmt::format("broker {} was let in with an older copy of {}", victim.id().value, folder));
  cluster.Count(victim.ended() && victim.end_reason().contains("does not match the checkpoints")
                    ? "stale shard journal refused by the start"
                    : "stale shard journal refused by the peers");
  victim.Kill();
  victim.PutDirectory(original);
}

// A start in between has noted how far the journal was. False: that start did not succeed.
bool ExpectRefusalByStart(SimCluster& cluster, SimBroker& victim, const SimBroker::Directory& older,
                          const std::string& folder) {
  victim.SetShards(victim.journal_set().shards);
  victim.Kill();
  victim.Start();
  const bool is_back = cluster.RunUntilTrue([&] { return victim.ready(); }, seconds(20));
  victim.SetShards(std::nullopt);
  if (!is_back) return false;
  victim.Kill();
  const SimBroker::Directory original = victim.CopyDirectory();
  PutFolder(older, folder, victim);
  victim.Start();
  const auto refuses = [&] { return victim.ended() && victim.end_reason().contains("journal"); };
  if (!cluster.RunUntilTrue(refuses, seconds(10)))
    cluster.Violation(
        fmt::format("broker {} does not refuse an older copy of {}", victim.id().value, folder));
  cluster.Count("stale shard journal refused by the start");
  victim.Kill();
  PutFolder(original, folder, victim);
  return true;
}

}  // namespace

void PutFolder(const SimBroker::Directory& source, std::string_view folder, SimBroker& broker) {
  const auto in_folder = [folder](const auto& file) { return file.first.starts_with(folder); };
  SimBroker::Directory directory = broker.CopyDirectory();
  std::erase_if(directory.files, in_folder);
  for (const auto& file : source.files) {
    if (in_folder(file)) directory.files.insert(file);
  }
  broker.PutDirectory(directory);
}

bool RestoreCopy(SimCluster& cluster, SimBroker& victim) {
  cluster.HealFaults();
  if (!cluster.RunUntilTrue([&] { return victim.ready(); }, seconds(10))) return false;
  const bool while_it_runs = cluster.rng().Chance(0.6);
  if (!while_it_runs) victim.Kill();
  const SimBroker::Directory copy = victim.CopyDirectory();
  const raft::JournalEnds ends = while_it_runs ? WrittenEnds(victim) : raft::JournalEnds{0};
  if (!while_it_runs) victim.Start();
  cluster.RunFor(milliseconds(200 + cluster.rng().Below(1500)));
  if (cluster.rng().Chance(0.3)) {
    victim.Kill();
    victim.Start();
  }
  const auto has_more = [&] { return victim.ready() && !ShardsBeyond(victim, ends).empty(); };
  if (!cluster.RunUntilTrue(has_more, seconds(10))) return false;
  cluster.RunFor(HasShards(cluster.scenario().seed) ? kUntilRememberedWithShards
                                                    : kUntilRemembered);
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

bool RestoreShardJournal(SimCluster& cluster, SimBroker& victim) {
  return WhileSoundWithShards(cluster, victim, [&] {
    const SimBroker::Directory older = victim.CopyDirectory();
    const raft::JournalEnds ends = WrittenEnds(victim);
    cluster.RunFor(milliseconds(100 + cluster.rng().Below(1000)));
    std::vector<broker::ShardId> written = ShardsBeyond(victim, ends);
    std::erase(written, broker::kMainShard);
    if (written.empty() || !victim.ready()) return false;
    const std::string folder =
        JournalFolderOf(victim, written[cluster.rng().Below(written.size())]);
    cluster.log().Info("broker {} gets an older copy of {}", victim.id().value, folder);
    if (cluster.rng().Chance(0.5)) {
      ExpectRefusalByPeers(cluster, victim, older, folder);
    } else if (!ExpectRefusalByStart(cluster, victim, older, folder)) {
      return false;
    }
    victim.Start();
    return true;
  });
}

}  // namespace kronika::sim

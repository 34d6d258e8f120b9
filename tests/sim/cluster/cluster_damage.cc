#include "tests/sim/cluster/cluster_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "broker/scrub/scrub_service.h"
#include "broker/scrub/shard/scrub_parts.h"
#include "tests/sim/brokers/replica_levels.h"
#include "wal/log/segment/names.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

struct SegmentFileOnDisk {
  std::string path;
  std::size_t bytes = 0;
  bool was_compacted = false;
};

// Of the partitions that have three voters or more.
std::vector<SegmentFileOnDisk> SegmentFilesOf(SimBroker& broker) {
  std::map<std::string, bool> folders;
  const metadata::ImagePtr image = broker.broker().Image();
  for (const GroupId group : AllGroups(*image)) {
    const broker::Replica* replica = broker.FindReplica(group);
    if (replica == nullptr || image->FindMembers(group)->voters.size() < 3) continue;
    const metadata::Topic& topic = *image->FindGroup(group).topic;
    folders[replica->log().directory()] =
        topic.internal() || topic.Config("cleanup.policy") != nullptr;
  }
  std::vector<SegmentFileOnDisk> out;
  for (const std::string& path : broker.disk().Names()) {
    const std::size_t slash = path.find('/');
    const auto folder = folders.find(path.substr(0, slash));
    if (folder == folders.end() || !wal::ParseSegmentFileName(path.substr(slash + 1))) continue;
    const std::size_t bytes = broker.disk().ReadAll(path).value_or("").size();
    if (bytes > 0) out.push_back({path, bytes, folder->second});
  }
  return out;
}

// A batch that went directly to its segment after the last checkpoint has no second copy in the
// journal, so a start that cannot read it fences the replica (docs/operate/check.md).
bool IsFencedForDirectWrite(SimBroker& broker, const std::string& path) {
  return std::ranges::any_of(broker.fenced(), [&](const auto& each) {
    return each.second.why.starts_with(path + ": the batch of entry");
  });
}

}  // namespace

bool Corruption::FlipBit(SimBroker& victim) {
  // A new copy gives up the damaged one, so it would wait for the claim.
  if (cluster_.scenario().tiers && cluster_.bucket().awaits_claim) return false;
  cluster_.HealFaults();
  cluster_.load().mover().Rest();
  const auto sound = [this] { return cluster_.SoundAndAtRest(); };
  const auto files = !decommission_.begun() && cluster_.RunUntilTrue(sound, seconds(8))
                         ? SegmentFilesOf(victim)
                         : std::vector<SegmentFileOnDisk>();
  if (!files.empty()) {
    const SegmentFileOnDisk& file = files[cluster_.rng().Below(files.size())];
    const auto bit = static_cast<std::byte>(1U << cluster_.rng().Below(8));
    IgnoreError(victim.disk().Corrupt(file.path, cluster_.rng().Below(file.bytes), bit),
                "it is there");
    const std::uint64_t copies = victim.repairs().begun;
    const bool interrupted = cluster_.rng().Chance(0.4);
    bool lost_direct_write = false;
    if (interrupted) {
      RunCheck(cluster_, std::chrono::microseconds(cluster_.rng().Below(40'000)));
      cluster_.LosePower(victim);
      victim.Start();
      lost_direct_write = cluster_.RunUntilTrue([&] { return victim.running(); }, seconds(20)) &&
                          IsFencedForDirectWrite(victim, file.path);
    }
    AwaitRepair(victim);
    // The peers of a tiered log may have dropped the chunk that would repair its last segment.
    const bool may_need_copy = lost_direct_write || file.was_compacted ||
                               file.path.ends_with(".sums") ||
                               (cluster_.scenario().tiers && file.path.ends_with(".log"));
    if (victim.repairs().begun > copies && !may_need_copy)
      cluster_.Violation(fmt::format("a bit in {} cost a new copy of the partition", file.path));
    cluster_.Count(victim.repairs().begun > copies ? "replicas copied anew for a bit"
                                                   : "bits without a new copy");
  }
  cluster_.load().mover().Resume();
  return !files.empty();
}

void Corruption::AwaitRepair(SimBroker& victim) {
  std::string found;
  for (int round = 0; round < 30; ++round) {
    cluster_.RunUntilTrue([this] { return cluster_.Sound() && cluster_.NothingMoves(); },
                          seconds(20));
    found = RunCheck(cluster_);
    if (found.empty()) break;
    if (cluster_.scenario().tiers) cluster_.bucket().Heal();  // the check asks it, too
    cluster_.RunFor(seconds(1));
  }
  if (!found.empty()) cluster_.Violation("a flipped bit is not repaired:" + found);
  const SimBroker::Repairs repairs = victim.repairs();
  flipped_[victim.id()] = repairs.begun - std::min(repairs.begun, repairs.expected);
}

// A repair would hide who did the damage.
void Corruption::CheckScrubber(SimBroker& broker) {
  const auto flipped = flipped_.find(broker.id());
  const SimBroker::Repairs repairs = broker.repairs();
  if (repairs.begun > repairs.expected + (flipped == flipped_.end() ? 0 : flipped->second))
    cluster_.Violation(fmt::format("broker {} had a replica fenced", broker.id().value));
  if (!broker.running()) return;
  for (broker::Shard* shard : broker.shards()) {
    const broker::ScrubParts* scrub = shard->scrub();
    if (scrub == nullptr) continue;
    if (flipped == flipped_.end() &&
        scrub->repairs.repaired() + scrub->repairs.damaged_replicas() > 0)
      cluster_.Violation(fmt::format("broker {} has found damage", broker.id().value));
    for (const broker::Finding& finding : scrub->scrubber.Differences()) {
      cluster_.Violation(fmt::format("{}-{} differs between brokers {} and {} from {} on",
                                     finding.topic, finding.partition, broker.id().value,
                                     finding.peer.value, finding.offset));
    }
  }
}

std::string RunCheck(SimCluster& cluster, Duration patience) {
  SimBroker& asked = *cluster.brokers().front();
  if (!asked.running()) return " broker 1 does not run";
  broker::ScrubService& scrub = *asked.broker().scrub();
  broker::CheckQuestion question{.id = scrub.NextCheckId(), .begins = true};
  const auto ended = [](const auto& each) { return !each.second || each.second->done; };
  const auto reports = std::make_shared<std::optional<broker::ScrubService::Reports>>();
  for (const Instant end = cluster.scheduler().Now() + patience;; question.begins = false) {
    reports->reset();
    scrub.AskAllBrokers(
        question, [reports](broker::ScrubService::Reports all) { *reports = std::move(all); });
    cluster.RunFor(std::min<Duration>(patience, milliseconds(100)));
    if (cluster.scheduler().Now() >= end) return " the check does not end";
    cluster.RunUntilTrue([&] { return reports->has_value(); }, seconds(10));
    if (std::ranges::all_of(reports->value_or(broker::ScrubService::Reports()), ended)) break;
  }
  std::string out;
  for (const auto& [id, report] : reports->value_or(broker::ScrubService::Reports())) {
    if (!report) out += fmt::format("\n  broker {}: {}", id.value, report.error().text);
    for (const broker::Finding& finding : report.value_or(broker::CheckReport{}).findings) {
      if (finding.kind == broker::Finding::Kind::kRepaired) {
        cluster.Count("damage repaired in a check");
        continue;
      }
      out += fmt::format("\n  broker {}: {}-{} {} at {}, with {}: {}", id.value, finding.topic,
                         finding.partition, Name(finding.kind), finding.offset, finding.peer.value,
                         finding.text);
    }
  }
  return out;
}

}  // namespace kronika::sim

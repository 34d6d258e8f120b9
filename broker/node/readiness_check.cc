// See readiness_check.h.
#include "broker/node/readiness_check.h"

#include <utility>

#include "broker/recovery/survivor.h"
#include "broker/shard/shards.h"
#include "metadata/identity/additions.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/migration.h"

namespace kronika::broker {

std::string ReadinessCheck::UnreachedPeers() const {
  std::string out;
  if (!parts_ || parts_->lifecycle.decommissioned()) return out;
  constexpr auto kSilenceMax = std::chrono::seconds(10);
  const bool hears_controller =
      parts_->groups.peers().HeardWithin(parts_->controller(), kSilenceMax);
  for (auto& peer : parts_->groups.peers().All()) {
    // The kernel of a frozen broker keeps its connections up. But two followers of a quiet cluster
    // say nothing to each other, either.
    const bool silent =
        peer.connected && std::chrono::milliseconds(peer.last_beat_ms) > kSilenceMax;
    if (silent && !(hears_controller && parts_->leadership.IsLive(peer.id)))
      peer.reach.problem = "it is connected but not responding; its process or its disk hangs";
    if (peer.reach.problem.empty()) continue;
    out += fmt::format("{}broker {} cannot be reached: {}", out.empty() ? "" : "; ", peer.id.value,
                       peer.reach.problem);
  }
  return out;
}

std::string ReadinessCheck::NotReadyReason() {
  if (std::string waits = migration_wait_.Reason(); !waits.empty()) return waits;
  if (!parts_) return "recovering from disk";
  if (parts_->lifecycle.decommissioned()) return metadata::DecommissionedText(parts_->self);
  if (std::string held = parts_->survivor.WhyHeld(); !held.empty()) return held;
  if (parts_->fitness.own().Hangs()) return parts_->fitness.WhyHanging(parts_->self);
  const auto with_peers = [this](std::string reason) {
    const std::string peers = UnreachedPeers();
    return peers.empty() ? reason : std::move(reason) + "; " + peers;
  };
  const Admission* admission = parts_->metadata_replica.admission();
  if (admission && !admission->Refusal().empty()) return admission->Refusal();
  if (parts_->metadata_replica.founding())
    return with_peers("the data directory is new: waiting for a majority of the initial voters");
  if (parts_->metadata_replica.joining())
    return with_peers("waiting to join: " + metadata::CommandThatLetsIn(parts_->identity));
  if (const auto& image = parts_->metadata_replica.machine().image();
      metadata::NeedsMigration(*image)) {
    return with_peers(fmt::format(
        "waiting for quorum to migrate the cluster from metadata version {} to {}: "
        "stop every broker that runs an older release, and start this one on a majority",
        image->format_version, metadata::kOldestServedVersion));
  }
  if (parts_->controller() == kNoBroker)
    return with_peers("waiting for quorum: the metadata group has no leader");
  if (!parts_->membership.registered()) return with_peers("not registered yet");
  if (!parts_->membership.KnowsLeaders())
    return "waiting for the other brokers to report their partition leaders";
  if (leader_wait_) return "";
  if (parts_->shards.Any(&ShardStatus::is_replaying))
    return "recovering from disk: replaying the journal";
  leader_wait_.emplace(parts_->loop, parts_->leadership, [this](BrokerId id) {
    return id == parts_->self || parts_->leadership.IsLive(id) || parts_->groups.peers().IsLive(id);
  });
  return "";
}

std::string ReadinessCheck::AwaitedLeader() {
  const std::string partition =
      leader_wait_ ? leader_wait_->Awaited(*parts_->metadata_replica.machine().image()) : "";
  return partition.empty() ? ""
                           : "waiting for partitions to elect leaders, for example " + partition;
}

}  // namespace kronika::broker

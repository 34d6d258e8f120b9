// Compaction and retention over a broker's replicas; see replicas.h.
#include "broker/replicas/replicas.h"
#include "metadata/image/format_version.h"

namespace kronika::broker {
namespace {

constexpr Duration kHeardLately = std::chrono::seconds(2);

}  // namespace

// A hidden topic comes back as it was, so nothing of it is compacted or expires meanwhile.
bool Replicas::IsHidden(GroupId group) const {
  if (!image_ || image_->hidden_names.empty()) return false;
  const auto place = image_->FindGroup(group);
  return place && place.topic->hidden;
}

std::unique_ptr<Compactor> Replicas::MakeCompactor() {
  auto each = [this](GroupId from) -> std::optional<WalkedReplica> {
    const auto next = partitions_.lower_bound(from);
    if (next == partitions_.end()) return std::nullopt;
    const auto [group, partition] = *next;
    return WalkedReplica{group, fenced_.contains(group) || IsHidden(group) ? nullptr : partition};
  };
  return std::make_unique<Compactor>(
      Compactor::Environment{environment_.loop, environment_.log, environment_.rng,
                             environment_.disk, environment_.settings, std::move(each)});
}

// Only a broker that hears the controller, and has applied all that it told, knows what is wanted
// now.
std::string Replicas::WhyMetadataIsOld() const {
  const raft::Group* metadata = environment_.groups.Find(kMetadataGroup);
  if (!metadata) return "this broker has not joined the cluster yet";
  const raft::NodeStatus& status = metadata->status();
  const BrokerId controller = status.leader.broker;
  const bool heard = controller == environment_.self
                         ? status.serving
                         : environment_.groups.HeardWithin(controller, kHeardLately);
  if (!heard) return "no controller is heard, so limits may have changed";
  return status.applied < status.commit ? "the metadata is not applied to its end" : "";
}

std::unique_ptr<Retention> Replicas::MakeRetention() {
  auto each = [this](GroupId from) -> std::optional<WalkedReplica> {
    const auto next = partitions_.lower_bound(from);
    if (next == partitions_.end()) return std::nullopt;
    return WalkedReplica{next->first, IsHidden(next->first) ? nullptr : next->second};
  };
  auto clocks_ahead = [this] {
    std::vector<std::int64_t> out;
    for (const auto& peer : environment_.groups.Peers()) {
      if (environment_.groups.HeardWithin(peer.id, kHeardLately))
        out.push_back(peer.clock_ahead_ms);
    }
    return out;
  };
  auto allowed = [this] {
    return image_ && metadata::NeedsFormatVersion(*image_, metadata::kVersionOfLogStarts);
  };
  return std::make_unique<Retention>(Retention::Environment{
      environment_.loop, environment_.log, environment_.settings.retention_check_interval_ms,
      std::move(allowed), [this] { return WhyMetadataIsOld(); }, std::move(clocks_ahead),
      std::move(each), [this] { return disk_low(); }});
}

}  // namespace kronika::broker

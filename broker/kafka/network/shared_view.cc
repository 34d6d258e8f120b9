// See shared_view.h.
#include "broker/kafka/network/shared_view.h"

#include <memory>
#include <utility>

#include "broker/kafka/request/lookup.h"
#include "metadata/image/losses.h"

namespace kronika::broker {

void SharedView::SetImage(metadata::ImagePtr image) {
  // The former image is freed outside the lock.
  image_.With([&](metadata::ImagePtr& published) { published.swap(image); });
  ++images_;
}

void SharedView::SetLeader(GroupId group, Leader leader) {
  leaders_.With([&](auto& leaders) { leaders[group] = leader; });
}

void SharedView::ForgetDeletedGroups(const metadata::Delta& delta) {
  for (const metadata::GroupChange& change : delta.groups) {
    if (change.after || !change.before) continue;
    leaders_.With([&](auto& leaders) { leaders.erase(change.before.partition->group); });
  }
}

void NetworkView::Refresh() {
  const std::uint64_t images = shared_.images_;
  if (std::exchange(images_seen_, images) == images) return;
  // With a reference count of its own, which the other loops' requests do not write to.
  const auto held = std::make_shared<metadata::ImagePtr>(
      shared_.image_.With([](const metadata::ImagePtr& published) { return published; }));
  image_ = metadata::ImagePtr(held, held->get());
}

PartitionLeadership NetworkView::Find(const Uuid& topic, std::int32_t partition) const {
  const auto known = image_->FindTopic(topic);
  if (!known || !HasPartition(*known, partition)) return {};
  const metadata::Partition& found = *known->partitions[static_cast<std::size_t>(partition)];
  // The leader that is known of a lost partition is from before the loss.
  if (metadata::IsLost(*image_, found.members)) return {};
  const SharedView::Leader leader = shared_.leaders_.With([&](const auto& leaders) {
    const auto at = leaders.find(found.group);
    return at == leaders.end() ? SharedView::Leader() : at->second;
  });
  return {.leader = leader.broker, .leader_epoch = leader.epoch};
}

}  // namespace kronika::broker

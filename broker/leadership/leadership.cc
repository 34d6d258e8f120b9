#include "broker/leadership/leadership.h"

#include "metadata/image/losses.h"

namespace kronika::broker {

PartitionLeadership Leadership::Find(const Uuid& topic, std::int32_t partition) const {
  PartitionLeadership out;
  const auto image = image_();
  auto known = image->FindStoredTopic(topic);  // a hidden one still takes markers
  if (!known || partition < 0 || static_cast<std::size_t>(partition) >= known->partitions.size())
    return out;
  const metadata::Partition& found = *known->partitions[static_cast<std::size_t>(partition)];
  for (const auto& [broker, outage] : outages_) {
    if (outage.Includes(*known, found) && found.members.ReplicaOf(broker).valid())
      out.offline.push_back(broker);
  }
  const auto* state = states_.Find(found.group);
  // The leader that is known of a lost partition is from before the loss.
  if (!state || metadata::IsLost(*image, found.members)) return out;
  const auto is_offline = [&](BrokerId id) { return std::ranges::contains(out.offline, id); };
  if (!is_offline(state->leader)) out.leader = state->leader;
  out.in_sync = state->isr;
  std::erase_if(out.in_sync, is_offline);
  if (state->leader_epoch.value > 0)
    out.leader_epoch = static_cast<std::int32_t>(state->leader_epoch.value);
  return out;
}

}  // namespace kronika::broker

// See leader_wait.h.
#include "broker/leadership/leader_wait.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/image/losses.h"

namespace kronika::broker {

std::string LeaderWait::Awaited(const metadata::Image& image) {
  if (loop_.Now() >= until_) return "";
  int left = kPartitionsPerQuestion;
  while (!unseen_.empty() || passes_left_ > 0) {
    if (unseen_.empty()) {
      --passes_left_;
      image.groups.ForEach(
          [this](GroupId group, const metadata::GroupPlace&) { unseen_.push_back(group); });
      continue;
    }
    const auto place = image.FindGroup(unseen_.back());
    if (place && (left-- == 0 || IsAwaited(image, place)))
      return fmt::format("{}-{}", place.topic->name, place.partition->number);
    unseen_.pop_back();
  }
  return "";
}

bool LeaderWait::IsAwaited(const metadata::Image& image,
                           const metadata::PartitionRef& place) const {
  if (place.topic->hidden) return false;
  // Clients are told of no leader that the controller does not call live.
  const BrokerId leader = leadership_.Find(place.topic->id, place.partition->number).leader;
  if (leader != kNoBroker && leadership_.IsLive(leader)) return false;
  const auto& voters = place.partition->members.voters;
  const auto there = std::ranges::count_if(voters, [&](raft::ReplicaId voter) {
    return runs_(voter.broker) && !metadata::IsLost(*image.FindBroker(voter.broker), voter);
  });
  return 2 * there > std::ssize(voters);
}

}  // namespace kronika::broker

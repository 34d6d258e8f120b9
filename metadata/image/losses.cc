#include "metadata/image/losses.h"

#include <algorithm>

namespace kronika::metadata {

bool IsLost(const Broker& broker, raft::ReplicaId replica) {
  return replica.incarnation.value < broker.replaced_at.value;
}

bool IsLost(const Image& image, const GroupMembers& members) {
  const auto lost = std::ranges::count_if(members.voters, [&](raft::ReplicaId voter) {
    const Broker* broker = image.FindBroker(voter.broker);
    return broker && IsLost(*broker, voter);
  });
  return 2 * static_cast<std::size_t>(lost) >= members.voters.size();
}

bool AwaitsMetadataVote(const Image& image, BrokerId broker) {
  const Broker* known = image.FindBroker(broker);
  return known != nullptr && std::ranges::any_of(image.metadata_group.voters, [&](auto voter) {
           return voter.broker == broker && IsLost(*known, voter);
         });
}

std::string LostText() {
  return "the partition lost its quorum when its replicas' data directories were replaced: run "
         "`kronika cluster recover` to continue with the remaining data, or remove the topic with "
         "`kronika topic delete`";
}

}  // namespace kronika::metadata

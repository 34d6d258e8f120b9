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

std::string LostText() {
  return "it was given up with the directories of most of its replicas: `kronika cluster recover` "
         "goes on with what is left, or it ends with its topic: `kronika topic delete`";
}

}  // namespace kronika::metadata

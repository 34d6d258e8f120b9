#include "broker/controller/join_requests.h"

#include <algorithm>

namespace kronika::broker {

void JoinRequests::Heard(const JoinRequest& request, Instant now) {
  std::erase_if(requests_, [&](const Timed& known) { return known.request == request; });
  if (requests_.size() == kRequestsMax) requests_.erase(requests_.begin());
  requests_.push_back({request, now});
}

std::vector<JoinRequest> JoinRequests::Fresh(Instant now) const {
  std::vector<JoinRequest> out;
  for (const auto& known : requests_) {
    if (now - known.heard < kFreshFor) out.push_back(known.request);
  }
  return out;
}

}  // namespace kronika::broker

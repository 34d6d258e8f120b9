// See exclusion.h.
#include "broker/membership/exclusion.h"

#include <algorithm>

namespace kronika::broker {

bool Exclusion::OnRefused(BrokerId by, const std::vector<BrokerId>& voters, Instant now) {
  std::erase_if(refused_, [&](const auto& item) {
    return now - item.second.last > kSilence || heard_(item.first);
  });
  refused_.try_emplace(by, Refused{now, now}).first->second.last = now;
  const auto certain = std::ranges::count_if(voters, [&](BrokerId voter) {
    const auto found = refused_.find(voter);
    return found != refused_.end() && found->second.last - found->second.since >= kLasts;
  });
  return 2 * static_cast<std::size_t>(certain) > voters.size();
}

}  // namespace kronika::broker

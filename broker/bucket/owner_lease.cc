// See owner_lease.h.
#include "broker/bucket/owner_lease.h"

#include "broker/bucket/marks.h"

namespace kronika::broker {

bool LeasedOwner::MayDelete(const Uuid& cluster) const {
  const auto until = lease_.deletes_until.find(cluster);
  return until != lease_.deletes_until.end() && Holds(until->second);
}

bool LeasedOwner::Holds(Instant until) const {
  const metadata::ImagePtr image = image_();
  return loop_.Now() <= until && image->generation == lease_.generation &&
         NewestMark(image->ownership).claim == lease_.claim && !HasYielded(image->ownership);
}

}  // namespace kronika::broker

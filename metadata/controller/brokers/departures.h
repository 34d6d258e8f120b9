// How a broker that is decommissioned loses its replicas: partitions move to other brokers, a few
// at a time. When neither they nor the metadata group (voters.h) have a replica there, the broker
// is gone.
//
//   replica on a leaving broker ──wish for another place──▶ the group does it (wish.h) ──▶ the next
//
// Pure; any thread. To be asked now and then, as brokers come and go in between. All that it goes
// by is in the image, so that any controller goes on where the last one was.
// 1. At most `at_once_max` partitions copy at a time, of all brokers that leave. A partition that
//    waits for an absent broker does not count: it copies nothing.
// 2. A replica goes to a living broker, in another rack than the others where there is one, and
//    there to the one that has the least.
//    A drained broker comes last, and never where the partition would need it for its majority.
// 3. Where the new place does not answer for long (ControllerView::away) another one is taken.
#pragma once

#include <cstddef>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// Whether `successor` may have the replica of a partition on `places` that is on `leaves` now.
bool MayTakeOver(const Image& image, std::vector<BrokerId> places, BrokerId leaves,
                 BrokerId successor);

Records PlanDepartures(const ControllerView& view, std::size_t at_once_max);

}  // namespace kronika::metadata

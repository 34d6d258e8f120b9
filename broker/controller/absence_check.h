// Whether a broker may be switched off, or leave for good, by what the live brokers know of the
// groups that they lead.
//
// Pure; any thread. Drained brokers count as off, and so do brokers that do not answer.
// 1. The metadata group has to keep its majority: without it nothing could be decided any more.
// 2. Before a broker is drained, each partition that would lose its majority is named, and the
//    operator says how many of them may be offline. They lose no records.
// 3. A broker that does not answer cannot leave while a partition needs it for its majority: that
//    partition could never move away.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "broker/controller/replacement_check.h"
#include "broker/model/state_request.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct Absence {
  std::set<BrokerId> live;  // who said what it leads
  std::set<GroupId> safe;   // led by one of them, with a majority although all of AbsentFor are off
};

// Without whom the groups are to have a majority: the broker, and where it is drained all others
// that are, too.
std::vector<BrokerId> AbsentFor(const StateRequest& request, const metadata::Image& image);

std::optional<Objection> ObjectionTo(const StateRequest& request, const metadata::Image& image,
                                     const Absence& absence);

}  // namespace kronika::broker

// Whether a broker's directory may be given up for another one, by what the live brokers know.
//
// Pure; any thread. Source: safety rules A4, A12, D-8. A directory that is given up never comes
// back, so each condition is evidence, not the operator's word:
// 1. The new directory asks to be this very broker, now.
// 2. The old one is silent to every live broker. The controller's own streams are no evidence: a
//    broker that is cut off from the controller alone looks dead to it.
// 3. Every group that the broker has a voter in keeps a majority without it. A group that does not
//    is lost with the directory; the operator names how many partitions that may be.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/controller/testimony.h"
#include "broker/model/replacement_request.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct Witness {
  BrokerId broker = kNoBroker;
  Result<Testimony> testimony;
};

struct Objection {
  std::string text;       // for people: the cause and the way out
  bool may_pass = false;  // asked again a little later, there may be none
};

// How a directory becomes what it asks to be; for people, behind a colon.
std::string WayIn(const JoinRequest& join, const metadata::Image& image);

// Nothing: the broker may be replaced. `witnesses`: the live brokers, the controller among them.
std::optional<Objection> ObjectionTo(const ReplacementRequest& request,
                                     const metadata::Image& image,
                                     const std::vector<Witness>& witnesses);

}  // namespace kronika::broker

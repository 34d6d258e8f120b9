// Which directory is let in as a new broker, out of those that asked to join lately.
//
// Pure; any thread. Source: safety rules A4 and A12. An id belongs for ever to the first directory
// that gets it, so mistakes are told before: a wrong id, a wrong directory, or two processes with
// one id.
#pragma once

#include <optional>
#include <vector>

#include "broker/controller/replacement_check.h"
#include "broker/model/addition_request.h"
#include "metadata/image/image.h"

namespace kronika::broker {

// Sets request.directory where it was not named. Nothing: it may be let in. `witnesses`: the live
// brokers, which are those that a new one turns to.
std::optional<Objection> ObjectionTo(AdditionRequest& request, const metadata::Image& image,
                                     const std::vector<Witness>& witnesses);

}  // namespace kronika::broker

// A broker that the cluster never had: the decision to let its directory in, and the command that
// it waits for.
//
// Pure; any thread. Source: safety rules A4 and A12: an id and a directory belong together for
// good, so neither is given to another one, nor after its broker was taken out.
#pragma once

#include <string>

#include "metadata/controller/controller.h"
#include "metadata/identity/identity.h"

namespace kronika::metadata {

// Lets `directory` in as `broker`, whose replica of the metadata group is placed with it, a
// learner. It is of the cluster with that directory already: no records. kUnsupported: the metadata
// version is too old; kInvalidArgument, with the cause and the way out: the id or the directory was
// used.
Result<Records> AddBroker(const ControllerView& view, BrokerId broker, const Uuid& directory);

// As far as it can be said before the directory is known.
Status CheckAddition(const ControllerView& view, BrokerId broker);

// kInvalidArgument: the id was used.
Status CheckNewId(const Image& image, BrokerId broker);

// The same by the founding text, before anything is formatted; and whether other brokers would
// reach the new one at the address that they are told.
Status CheckNewcomer(const FoundingText& text, BrokerId broker, const HostPort& told);

// The command that a directory which joins waits for: it is new, or takes the place of a lost one.
std::string CommandThatLetsIn(const Identity& identity);

}  // namespace kronika::metadata

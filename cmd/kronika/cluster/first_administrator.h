// The first administrator of a new cluster, for `kronika format --brokers`: its options and the one
// time that its password is told.
//
// Main thread. The password never goes to the standard output, which is the founding text's.
#pragma once

#include <vector>

#include "base/result.h"
#include "cmd/cli/command.h"
#include "metadata/identity/founding_access.h"

namespace kronika::cmd {

std::vector<Option> FirstAdministratorOptions();

// Draws a password and tells it. kInvalidArgument: an option; any other code: the password's file.
Result<metadata::FoundingAccess> MakeFirstAdministrator(const Arguments& arguments);

}  // namespace kronika::cmd

// `kronika topic create`.
//
// Main thread.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

// Tries every topic, even after one has failed.
int RunTopicCreate(const Arguments& arguments);

}  // namespace kronika::cmd

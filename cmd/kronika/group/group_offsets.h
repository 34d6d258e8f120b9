// `kronika group reset-offsets` and `delete-offsets`.
//
// Main thread.
#pragma once

#include <vector>

#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {

std::vector<Option> ResetOptions(const Option& group);
int RunGroupReset(const Arguments& arguments, client::Cluster& cluster, Format format);
std::vector<Option> DeleteOffsetsOptions(const Option& group);
int RunGroupDeleteOffsets(const Arguments& arguments, client::Cluster& cluster, Format format);

}  // namespace kronika::cmd

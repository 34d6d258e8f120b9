// `kronika topic produce` and `consume`.
//
// Main thread.
#pragma once

#include <vector>

#include "cmd/cli/command.h"

namespace kronika::cmd {

std::vector<Option> ProduceOptions(const Option& topic);
std::vector<Option> ConsumeOptions(const Option& topic);
int RunTopicProduce(const Arguments& arguments);
int RunTopicConsume(const Arguments& arguments);
// With --group.
int RunTopicConsumeAsMember(const Arguments& arguments);
// With --share.
int RunTopicConsumeShared(const Arguments& arguments);

}  // namespace kronika::cmd

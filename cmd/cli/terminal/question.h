// Asking before a command does what is hard to undo. Main thread.
#pragma once

#include <string_view>

namespace kronika::cmd {

// Prints `warning` on standard error. At a terminal it then asks whether to go on, unless that is
// `confirmed` already. False: the answer is not yes.
bool WarnAndAsk(std::string_view warning, bool confirmed);

}  // namespace kronika::cmd

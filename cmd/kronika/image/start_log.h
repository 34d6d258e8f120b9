// What the entrypoint logs when it refuses a start, or waits for another container. Main thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::cmd::container {

// To the standard error, line by line.
void PrintProblem(std::string_view problem);
// Prints the problem, and returns kInvalidArgument.
Status RefuseStart(std::string_view problem);

// Prints the reason of a wait when it changes, and every 15 s. From its construction on, SIGTERM
// and SIGINT end the process, which as a container's first one would ignore them.
class WaitLog {
 public:
  WaitLog();
  void Report(const std::string& reason);

 private:
  std::string reason_;
  client::Moment printed_at_;
};

}  // namespace kronika::cmd::container

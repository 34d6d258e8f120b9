// The command list of a program that is built with KRONIKA_DAEMON_ONLY: enough to set up and start
// a broker. The preset asan_short uses it to avoid compiling the other commands and Kafka's tools.
#include "cmd/cli/command.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {

CommandList AllCommands() {
  CommandList all;
  for (auto* list : {&StartCommands, &FormatCommands, &ConfigCommands}) {
    for (auto& command : list()) all.push_back(std::move(command));
  }
  return all;
}

std::string HelpOfNoun(std::string_view /*noun*/) {
  return {};
}

const Tool* FindTool(std::string_view /*program*/) {
  return nullptr;
}

std::vector<std::string> ToolNames() {
  return {};
}

int RunTool(const Tool& /*tool*/, const std::vector<std::string_view>& /*words*/) {
  return kExitUsage;
}

}  // namespace kronika::cmd

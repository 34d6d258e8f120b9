// See question.h.
#include "cmd/cli/terminal/question.h"

#include <absl/strings/ascii.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>
#include <string>

#include "cmd/cli/terminal/input_lines.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {

bool WarnAndAsk(std::string_view warning, bool confirmed) {
  std::fflush(stdout);
  PrintMessage("warning: " + std::string(warning));
  if (confirmed || isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1) return true;
  std::fputs("Continue? (y/n) ", stderr);
  std::string answer;
  if (!InputLines(std::cin, [](std::string_view) {}).Next(answer).value_or(false))
    std::fputc('\n', stderr);
  absl::StripAsciiWhitespace(&answer);
  absl::AsciiStrToLower(&answer);
  return answer == "y" || answer == "yes";
}

}  // namespace kronika::cmd

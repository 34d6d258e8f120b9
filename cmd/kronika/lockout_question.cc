// See lockout_question.h.
#include "cmd/kronika/lockout_question.h"

#include <absl/strings/ascii.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "cmd/kronika/input_lines.h"
#include "cmd/kronika/output.h"

namespace kronika::cmd {

Status ConfirmLockout(const Arguments& arguments, const std::optional<std::string>& warning) {
  if (!warning) return {};
  std::fflush(stdout);
  PrintMessage("warning: " + *warning);
  const bool at_terminal = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
  if (!at_terminal || arguments.Has("--force") || arguments.Has("--dry-run")) return {};
  std::fputs("Go on? (y/n) ", stderr);
  std::string answer;
  if (!InputLines(std::cin, [](std::string_view) {}).Next(answer).value_or(false))
    std::fputc('\n', stderr);
  absl::StripAsciiWhitespace(&answer);
  absl::AsciiStrToLower(&answer);
  if (answer == "y" || answer == "yes") return {};
  return Fail(ErrorCode::kInvalidArgument, "not confirmed; nothing was changed");
}

}  // namespace kronika::cmd

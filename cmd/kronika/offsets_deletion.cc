// See offsets_deletion.h.
#include "cmd/kronika/offsets_deletion.h"

#include <unistd.h>

#include <cstdio>
#include <iostream>
#include <string>

namespace kronika::cmd {

bool ConfirmDeletion(std::string_view topic, bool confirmed) {
  if (topic != "__consumer_offsets") return true;
  std::fflush(stdout);
  std::fputs(
      "kronika: warning: with __consumer_offsets all groups lose their committed offsets, and "
      "`kronika topic undelete` cannot bring it back. Consumers then begin where their "
      "auto.offset.reset says. The way back: stop them, and set each group's offsets with `kronika "
      "group reset-offsets GROUP --topic TOPIC --to-datetime TIME`\n",
      stderr);
  if (confirmed || isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1) return true;
  std::fputs("Delete __consumer_offsets? [y/N] ", stderr);
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

}  // namespace kronika::cmd

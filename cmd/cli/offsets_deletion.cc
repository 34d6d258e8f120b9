// See offsets_deletion.h.
#include "cmd/cli/offsets_deletion.h"

#include "cmd/cli/terminal/question.h"

namespace kronika::cmd {

bool ConfirmDeletion(std::string_view topic, bool confirmed) {
  if (topic != "__consumer_offsets") return true;
  return WarnAndAsk(
      "with __consumer_offsets all groups lose their committed offsets, and `kronika topic "
      "undelete` cannot bring it back. Consumers then begin where their auto.offset.reset says. "
      "The way back: stop them, and set each group's offsets with `kronika group reset-offsets "
      "GROUP --topic TOPIC --to-datetime TIME`",
      confirmed);
}

}  // namespace kronika::cmd

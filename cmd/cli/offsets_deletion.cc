// See offsets_deletion.h.
#include "cmd/cli/offsets_deletion.h"

#include "cmd/cli/terminal/question.h"

namespace kronika::cmd {

bool ConfirmDeletion(std::string_view topic, bool confirmed) {
  if (topic != "__consumer_offsets") return true;
  return WarnAndAsk(
      "if __consumer_offsets is deleted, all groups lose their committed offsets, and `kronika "
      "topic undelete` cannot restore it. Consumers then start according to their "
      "auto.offset.reset. To recover, stop them, and set each group's offsets with `kronika group "
      "reset-offsets GROUP --topic TOPIC --to-datetime TIME`",
      confirmed);
}

}  // namespace kronika::cmd

// See lockout_question.h.
#include "cmd/cli/lockout_question.h"

#include "cmd/cli/terminal/question.h"

namespace kronika::cmd {

Status ConfirmLockout(const Arguments& arguments, const std::optional<std::string>& warning) {
  if (!warning || WarnAndAsk(*warning, arguments.Has("--force") || arguments.Has("--dry-run")))
    return {};
  return Fail(ErrorCode::kInvalidArgument, "not confirmed; nothing was changed");
}

}  // namespace kronika::cmd

// See error_policy.h.
#include "base/disk/error_policy.h"

#include <cerrno>
#include <system_error>
#include <utility>

namespace kronika {

Error ErrnoError(int number, std::string text, std::string where) {
  text.append(": ").append(std::generic_category().message(number));
  switch (number) {
    case ENOENT:
    case ENOTDIR:
      return {ErrorCode::kNotFound, std::move(text), std::move(where)};
    case EEXIST:
    case ENOTEMPTY:
      return {ErrorCode::kAlreadyExists, std::move(text), std::move(where)};
    case ENOSPC:
    case EDQUOT:
      return {ErrorCode::kNoSpace, std::move(text), std::move(where)};
    case EMFILE:
    case ENFILE:
      return {ErrorCode::kBusy, std::move(text), std::move(where)};
    case EISDIR:
    case ENAMETOOLONG:
      return {ErrorCode::kInvalidArgument, std::move(text), std::move(where)};
    default:
      return {ErrorCode::kIo, std::move(text), std::move(where)};
  }
}

Error FailedSync(Error cause) {
  cause.code = ErrorCode::kIo;
  return cause;
}

bool HasErrno(const Error& error, int number) {
  return error.text.contains(": " + std::generic_category().message(number));
}

bool RestartMayHelp(const Error& error) {
  return error.code == ErrorCode::kTimedOut || HasErrno(error, ENOSPC) || HasErrno(error, EDQUOT);
}

DiskReaction JudgeDiskError(DiskCallKind call, const Error& error) {
  if (error.code == ErrorCode::kBusy) return DiskReaction::kWaitForDescriptor;
  if (call == DiskCallKind::kRead) return DiskReaction::kReport;
  if (error.code == ErrorCode::kNoSpace) return DiskReaction::kWaitForRoom;
  const bool may_have_lost_pages = call == DiskCallKind::kSync && error.code == ErrorCode::kIo;
  return may_have_lost_pages ? DiskReaction::kStop : DiskReaction::kReport;
}

}  // namespace kronika

// See error_policy.h.
#include "base/disk/error_policy.h"

#include <cerrno>
#include <system_error>
#include <utility>

namespace kronika {
namespace {

ErrorCode CodeOfErrno(int number) {
  switch (number) {
    case ENOENT:
    case ENOTDIR:
      return ErrorCode::kNotFound;
    case EEXIST:
    case ENOTEMPTY:
      return ErrorCode::kAlreadyExists;
    case ENOSPC:
    case EDQUOT:
      return ErrorCode::kNoSpace;
    case EMFILE:
    case ENFILE:
      return ErrorCode::kBusy;
    case EISDIR:
    case ENAMETOOLONG:
      return ErrorCode::kInvalidArgument;
    default:
      return ErrorCode::kIo;
  }
}

}  // namespace

Error ErrnoError(int number, std::string text, std::string where) {
  Error out = ErrnoIoError(number, std::move(text), std::move(where));
  out.code = CodeOfErrno(number);
  return out;
}

Error ErrnoIoError(int number, std::string text, std::string where) {
  text.append(": ").append(std::generic_category().message(number));
  return {.code = ErrorCode::kIo,
          .text = std::move(text),
          .where = std::move(where),
          .system_code = static_cast<std::int16_t>(number)};
}

Error FailedSync(Error cause) {
  cause.code = ErrorCode::kIo;
  return cause;
}

bool RestartMayHelp(const Error& error) {
  return error.code == ErrorCode::kTimedOut || error.system_code == ENOSPC ||
         error.system_code == EDQUOT;
}

DiskReaction JudgeDiskError(DiskCallKind call, const Error& error) {
  if (error.code == ErrorCode::kBusy) return DiskReaction::kWaitForDescriptor;
  if (call == DiskCallKind::kRead) return DiskReaction::kReport;
  if (error.code == ErrorCode::kNoSpace) return DiskReaction::kWaitForRoom;
  const bool may_have_lost_pages = call == DiskCallKind::kSync && error.code == ErrorCode::kIo;
  return may_have_lost_pages ? DiskReaction::kStop : DiskReaction::kReport;
}

}  // namespace kronika

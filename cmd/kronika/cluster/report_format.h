// The line formats of the admin port's text responses. A command checks a response against its
// format before it reads it, so that an empty or foreign one is never taken for good news.
//
// Any thread. A line is a *kind* (its first word), and after a space its *fields*.
#pragma once

#include <span>
#include <string_view>

#include "base/net/host_port.h"
#include "base/result.h"

namespace kronika::cmd {

// Both patterns are RE2's, and must match completely.
struct LineFormat {
  std::string_view kind;
  std::string_view fields;
  bool required = false;  // the report must have such a line
};

// The first row whose kind matches decides a line. A report may be empty if no row is required.
using ReportFormat = std::span<const LineFormat>;

// As the last row, it admits free text, and the kinds of lines that later releases add.
inline constexpr LineFormat kAnyOtherLine{".*", ".*"};
// The response to a change, and of /readyz. Notes may follow.
inline constexpr LineFormat kOkReport[] = {{"ok", "", true}, kAnyOtherLine};

// kCorruption: a line is malformed or cut off, or a required line is missing.
Status CheckReportFormat(std::string_view report, ReportFormat format, const HostPort& admin);

// kCorruption; `why` continues "the admin port's response ".
std::unexpected<Error> BadReport(std::string_view why, const HostPort& admin);

// Whether the admin port responded, but with something that cannot be trusted.
template <class T>
bool IsBadReport(const Result<T>& result) {
  return !result && result.error().code == ErrorCode::kCorruption;
}

}  // namespace kronika::cmd

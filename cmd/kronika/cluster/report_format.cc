// See report_format.h.
#include "cmd/kronika/cluster/report_format.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <deque>
#include <string>

#include "base/text/split.h"
#include "cmd/cli/terminal/printable.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kQuotedLineBytesMax = 80;

struct LineMatcher {
  // Latin-1, because the free text in a report need not be valid UTF-8.
  explicit LineMatcher(const LineFormat& format)
      : kind(std::string(format.kind), RE2::Latin1),
        fields(std::string(format.fields), RE2::Latin1),
        missing(format.required) {}

  RE2 kind;
  RE2 fields;
  bool missing;
};

}  // namespace

Status CheckReportFormat(std::string_view report, ReportFormat format, const HostPort& admin) {
  std::deque<LineMatcher> rows(format.begin(), format.end());
  for (const std::string_view line : SplitAt(report, '\n')) {
    std::string_view fields = line;
    const std::string kind(TakePart(fields, ' '));
    const auto row = std::ranges::find_if(
        rows, [&](const LineMatcher& each) { return RE2::FullMatch(kind, each.kind); });
    if (row == rows.end() || !RE2::FullMatch(std::string(fields), row->fields)) {
      const std::string quoted = Printable(std::string(line.substr(0, kQuotedLineBytesMax)));
      return BadReport(fmt::format("has the unexpected line '{}'", quoted), admin);
    }
    row->missing = false;
  }
  if (const auto row = std::ranges::find_if(rows, &LineMatcher::missing); row != rows.end()) {
    if (report.empty()) return BadReport("is empty", admin);
    return BadReport(fmt::format("has no '{}' line", row->kind.pattern()), admin);
  }
  if (!report.empty() && !report.ends_with('\n')) return BadReport("ends within a line", admin);
  return {};
}

std::unexpected<Error> BadReport(std::string_view why, const HostPort& admin) {
  return Fail(ErrorCode::kCorruption,
              fmt::format("the admin port's response {}; check the address, and any proxy in "
                          "front of it",
                          why),
              admin.Describe());
}

}  // namespace kronika::cmd

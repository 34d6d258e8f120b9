// See storage_report.h.
#include "cmd/kronika/storage/storage_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <set>
#include <sstream>

#include "base/text/parse_number.h"
#include "cmd/kronika/cluster/admin_port.h"

namespace kronika::cmd {
namespace {

constexpr LineFormat kStorageReport[] = {
    {"cluster", R"(\S+ \d+)", true},
    {"broker", R"(\d+ .+ (yes|no|-) (yes|no|-)( (-?\d+|-)){4}( .*)?)", true},
    {"state", R"(\d+ (yes|no) \d+ (\d+|-)( .*)?)"},
    {"origin", R"(\S+ \d+ (yes|no) (yes|no)( .*)?)"},
    {"released", R"(\S+)"},
    kAnyOtherLine};

// Words; the last field is the rest of the line.
template <std::size_t kCount>
std::array<std::string, kCount> StorageFields(std::istream& words) {
  std::array<std::string, kCount> out;
  for (std::size_t at = 0; at + 1 < kCount; ++at) {
    words >> out.at(at);
    if (out.at(at) == "-") out.at(at).clear();
  }
  std::getline(words >> std::ws, out.back());
  return out;
}

struct BrokerStorageLines {
  std::array<std::string, 9> broker;
  std::array<std::string, 5> state = {};  // empty: it is silent, or of an earlier release
};

void AddBrokerStorage(const std::vector<BrokerStorageLines>& all, ShownStorage& out) {
  std::set<std::string> locations;
  for (const BrokerStorageLines& lines : all) {
    const auto& [id, location, may_upload, may_delete, bytes, pending, lag, errors, why] =
        lines.broker;
    auto [state_id, uploads, bucket_only, lost, problem] = lines.state;
    if (state_id.empty()) {
      uploads = may_upload;
      if (may_upload != "yes") problem = why;
    }
    out.brokers.Add({id, location, uploads, may_delete, bytes, pending, lag, errors, lost,
                     bucket_only, may_upload, why});
    out.has_marks = out.has_marks || may_upload == "yes";
    out.bucket_only_offsets += ParseWhole<std::int64_t>(bucket_only).value_or(0);
    if (!may_upload.empty()) locations.insert(location.empty() ? "none" : location);
    if (!problem.empty()) {
      out.problems.push_back(fmt::format("broker {}: {}", id, problem));
    } else if (!why.empty()) {
      out.notes.push_back(fmt::format("broker {}: {}", id, why));
    }
  }
  out.is_given_up = out.problems.empty() && locations == std::set<std::string>{"none"};
  if (locations.size() <= 1) return;
  out.problems.push_back(fmt::format(
      "the brokers have different storage_url ({}): correct their node configuration files, or "
      "finish the move as docs/reference/buckets.md describes",
      fmt::join(locations, ", ")));
}

}  // namespace

Result<std::string> AskAboutStorage(const AdminAccess& admin, std::string_view request,
                                    ReportFormat format) {
  KRONIKA_ASSIGN(auto answer, AskAdminPort(admin.address, request, admin.security));
  if (answer.status == 200) {
    KRONIKA_TRY(CheckReportFormat(answer.body, format, admin.address));
    return std::move(answer.body);
  }
  // A proxy's 404 must not count: a claim skips its check for losses on an earlier release.
  if (answer.IsUnknownRoute() || (answer.status == 405 && request.starts_with("POST "))) {
    return Fail(ErrorCode::kUnsupported,
                "this broker runs an earlier release, without tiered storage",
                admin.address.Describe());
  }
  return Fail(answer.status == 409 ? ErrorCode::kInvalidArgument : ErrorCode::kUnavailable,
              answer.FirstLine(), admin.address.Describe());
}

Result<ShownStorage> ReadStorageReport(const AdminAccess& admin) {
  KRONIKA_ASSIGN(const auto text, AskAboutStorage(admin, "GET /v1/storage", kStorageReport));
  ShownStorage out;
  std::vector<BrokerStorageLines> brokers;
  std::istringstream lines(text);
  for (std::string line, kind; std::getline(lines, line);) {
    std::istringstream words(line);
    words >> kind;
    if (kind == "cluster") words >> out.cluster >> out.released_count;
    if (kind == "marked") out.has_marks = true;
    if (kind == "released") words >> out.released.emplace_back();
    if (kind == "broker") brokers.push_back({StorageFields<9>(words)});
    if (kind == "state" && !brokers.empty()) brokers.back().state = StorageFields<5>(words);
    if (kind != "origin") continue;
    const auto row = StorageFields<5>(words);
    out.origin_ids.push_back(row.front());
    if (!row.back().empty())
      out.notes.push_back(fmt::format("origin {}: {}", row.front(), row.back()));
    out.origins.Add(std::vector(row.begin(), row.end()));
  }
  AddBrokerStorage(brokers, out);
  return out;
}

}  // namespace kronika::cmd

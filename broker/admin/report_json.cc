// See report_json.h. The names are those of the commands' `--format json`.
#include "broker/admin/report_json.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <vector>

#include "base/text/parse_number.h"
#include "base/text/utf8.h"
#include "proto/kafka/json.h"

namespace kronika::broker::admin {
namespace {

struct ReportField {
  // "-" stands for an unknown value, except that it is a valid topic name.
  enum class Type : std::uint8_t { kNumber, kNumbers, kFlag, kWord, kTopic, kRestOfLine };
  std::string_view name;
  Type type = Type::kNumber;
};
using ReportFields = std::initializer_list<ReportField>;

// Writes one JSON object. The kind of a line is its first word.
class ReportConverter {
 public:
  explicit ReportConverter(const std::string& report) {
    std::istringstream lines(ToUtf8(report));
    for (std::string line; std::getline(lines, line);) {
      const std::string kind = line.substr(0, line.find(' '));
      lines_[kind].push_back(line.substr(std::min(kind.size() + 1, line.size())));
    }
    json_.BeginObject();
  }

  // From the first line of that kind that continues with `prefix`.
  void AddFields(const std::string& kind, ReportFields fields, std::string_view prefix = {}) {
    const auto& lines = lines_[kind];
    const auto found =
        std::ranges::find_if(lines, [&](const auto& line) { return line.starts_with(prefix); });
    WriteFields(found == lines.end() ? "" : found->substr(prefix.size()), fields);
  }

  void AddPresence(const std::string& kind) {
    json_.Key(kind);
    json_.Value(!lines_[kind].empty());
  }

  void AddTexts(std::string_view name, const std::string& kind) {
    json_.Key(name);
    json_.BeginArray();
    for (const std::string& line : lines_[kind]) json_.Value(line);
    json_.EndArray();
  }

  // One object for each line. It also gets the fields of the `state` line with the same id.
  void AddObjects(std::string_view name, const std::string& kind, ReportFields fields,
                  ReportFields state = {}) {
    json_.Key(name);
    json_.BeginArray();
    for (const std::string& line : lines_[kind]) {
      json_.BeginObject();
      WriteFields(line, fields);
      AddFields("state", state, line.substr(0, line.find(' ') + 1));
      json_.EndObject();
    }
    json_.EndArray();
  }

  std::string Take() {
    json_.EndObject();
    return json_.Take() + "\n";
  }

 private:
  void WriteFields(const std::string& line, ReportFields fields) {
    std::istringstream words(line);
    for (const auto& [name, type] : fields) {
      std::string value;
      std::getline(words, value, type == ReportField::Type::kRestOfLine ? '\n' : ' ');
      json_.Key(name);
      const bool is_unknown = value.empty() || (value == "-" && type != ReportField::Type::kTopic);
      is_unknown ? json_.Null() : WriteValue(value, type);
    }
  }

  void WriteValue(const std::string& value, ReportField::Type type) {
    if (type == ReportField::Type::kFlag) return json_.Value(value == "yes");
    if (type == ReportField::Type::kNumber) return WriteNumber(value);
    if (type != ReportField::Type::kNumbers) return json_.Value(value);
    json_.BeginArray();
    std::istringstream numbers(value);
    for (std::string number; std::getline(numbers, number, ',');) WriteNumber(number);
    json_.EndArray();
  }

  void WriteNumber(std::string_view text) {
    const auto number = kronika::ParseWhole<std::int64_t>(text);
    number ? json_.Value(*number) : json_.Null();
  }

  std::map<std::string, std::vector<std::string>> lines_;  // by kind, without that word
  kafka::JsonText json_;
};

}  // namespace

std::string BalanceJson(const std::string& report) {
  using enum ReportField::Type;
  ReportConverter out(report);
  for (const char* name : {"mode", "waits"}) out.AddFields(name, {{name, kRestOfLine}});
  for (const char* name : {"moving", "planned", "pinned", "bytes_left", "seconds_left"})
    out.AddFields(name, {{name}});
  out.AddFields("pinned_topic", {{"pinned_topic", kTopic}});
  out.AddTexts("obstacles", "obstacle");
  out.AddObjects(
      "brokers", "broker",
      {{"broker"}, {"replicas"}, {"learners"}, {"preferred_leaders"}, {"bytes"}, {"disk_percent"}});
  out.AddObjects("moves", "move",
                 {{"topic", kTopic},
                  {"partition"},
                  {"from", kNumbers},
                  {"to", kNumbers},
                  {"bytes"},
                  {"reason", kWord},
                  {"state", kWord}});
  return out.Take();
}

std::string StorageJson(const std::string& report) {
  using enum ReportField::Type;
  ReportConverter out(report);
  out.AddFields("cluster", {{"cluster", kWord}, {"released_count"}});
  out.AddPresence("marked");
  out.AddObjects(
      "brokers", "broker",
      {{"broker"},
       {"location", kWord},
       {"may_upload", kFlag},
       {"may_delete", kFlag},
       {"remote_bytes"},
       {"pending_bytes"},
       {"upload_lag_ms"},
       {"errors"},
       {"why_not", kRestOfLine}},
      {{"uploads", kFlag}, {"bucket_only_offsets"}, {"lost_objects"}, {"problem", kRestOfLine}});
  out.AddObjects("origins", "origin",
                 {{"cluster", kWord},
                  {"folders"},
                  {"claimed", kFlag},
                  {"may_delete", kFlag},
                  {"why_not", kRestOfLine}});
  out.AddTexts("released", "released");
  return out.Take();
}

}  // namespace kronika::broker::admin

// See offsets_csv.h.
#include "cmd/kafka_tools/groups/offsets_csv.h"
#include <sstream>
#include <utility>
#include "base/disk/read_file.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/kafka_tools/java_text.h"

namespace kronika::cmd {
namespace {

constexpr ReadLimits kCsvLimits{.bytes_max = std::size_t{256} << 20,
                                .line_bytes_max = std::size_t{1} << 20};

// Blanks around a field count only inside quotes.
std::vector<std::string> SplitFields(std::string_view line) {
  std::vector<std::string> out(1);
  bool quoted = false;
  std::string blanks;  // which count if the field goes on
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (quoted && line.substr(i).starts_with("\"\"")) {
      out.back() += line[i++];
    } else if (line[i] == '"') {
      quoted = !quoted;
    } else if (line[i] == ',' && !quoted) {
      out.emplace_back();
      blanks.clear();
    } else if (!quoted && JavaTrim(line.substr(i, 1)).empty()) {
      if (!out.back().empty()) blanks += line[i];
    } else {
      out.back() += std::exchange(blanks, {}) + line[i];
    }
  }
  return out;
}

}  // namespace

Result<OffsetsByGroup> ReadOffsetsCsv(const std::string& path,
                                      const std::optional<std::string>& only_group) {
  KRONIKA_ASSIGN(auto text, ReadTextFile(path, kCsvLimits));
  std::istringstream lines(std::move(text));
  OffsetsByGroup out;
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    if (JavaTrim(line).empty()) continue;
    auto fields = SplitFields(line);
    if (fields.size() == 3 && only_group) fields.insert(fields.begin(), *only_group);
    const bool four = fields.size() == 4;
    const auto partition = ParseWhole<std::int32_t>(four ? JavaTrim(fields[2]) : "");
    const auto offset = ParseWhole<std::int64_t>(four ? JavaTrim(fields[3]) : "");
    if (!partition || !offset || *partition < 0 || *offset < 0) {
      return Fail(ErrorCode::kInvalidArgument,
                  "expected GROUP,TOPIC,PARTITION,OFFSET; GROUP may be omitted with one --group",
                  path + " line " + std::to_string(number));
    }
    std::int64_t& target = out[fields[0]][{fields[1], *partition}].offset;
    if (target >= 0 && target != *offset) {
      return Fail(ErrorCode::kInvalidArgument,
                  "an earlier line has another offset for this group and partition",
                  path + " line " + std::to_string(number));
    }
    target = *offset;
  }
  return out;
}

}  // namespace kronika::cmd

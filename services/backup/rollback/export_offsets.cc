// See export_offsets.h.
#include "services/backup/rollback/export_offsets.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/offsets_csv_field.h"
#include "services/backup/formats/files.h"

namespace kronika::backup {
namespace {

// Clients choose group ids, so a shell must not interpret them.
std::string AsShellWord(std::string_view text) {
  std::string out = "'";
  for (const char letter : text) out += letter == '\'' ? R"('"'"')" : std::string(1, letter);
  return out + "'";
}

bool FitsOffsetsCsv(std::string_view group) {
  const auto is_printable = [](char letter) { return letter >= ' ' && letter <= '~'; };
  return !group.empty() && std::ranges::all_of(group, is_printable);
}

std::string OffsetsCsvLines(const std::string& group, const client::CommittedOffsets& offsets) {
  std::string out;
  for (const auto& [where, committed] : offsets) {
    out += fmt::format("{},{},{},{}\n", client::OffsetsCsvField(group),
                       client::OffsetsCsvField(where.topic), where.partition, committed.offset);
  }
  return out;
}

std::string OffsetsScriptLines(client::GroupKind kind, const std::string& group,
                               const client::CommittedOffsets& offsets) {
  std::string out;
  for (const auto& [where, committed] : offsets) {
    out += fmt::format("kronika group reset-offsets {}{} --topic={}:{} --to-offset {} \"$@\"\n",
                       AsShellWord(group), kind == client::GroupKind::kShare ? " --share" : "",
                       where.topic, where.partition, committed.offset);
  }
  return out;
}

}  // namespace

Result<std::vector<std::string>> WriteOffsetFiles(const Contents& contents,
                                                  const std::string& directory) {
  std::string csv;
  std::string script;
  // Kafka's --all-groups means only those that it has already.
  std::string group_options;
  for (const client::GroupKind kind : kGroupKinds) {
    for (const auto& [group, offsets] : contents.GroupsOf(kind)) {
      if (kind == client::GroupKind::kConsumer && FitsOffsetsCsv(group)) {
        csv += OffsetsCsvLines(group, offsets);
        group_options += " --group=" + AsShellWord(group);
      } else {
        script += OffsetsScriptLines(kind, group, offsets);
      }
    }
  }
  const std::string stem = fmt::format("{}/kronika-offsets-{}", directory, contents.taken_ms);
  std::vector<std::string> commands;
  if (!csv.empty()) {
    KRONIKA_TRY(WriteText(stem + ".csv", csv, Readers::kAll));
    commands.push_back(
        fmt::format("kafka-consumer-groups.sh --bootstrap-server HOST:PORT --reset-offsets "
                    "--from-file {}{} --execute",
                    AsShellWord(stem + ".csv"), group_options));
  }
  if (!script.empty()) {
    KRONIKA_TRY(WriteText(stem + ".sh", "set -e\n" + script, Readers::kAll));
    commands.push_back(fmt::format("sh {} -b HOST:PORT", AsShellWord(stem + ".sh")));
  }
  KRONIKA_TRY(SyncFolder(directory));
  return commands;
}

}  // namespace kronika::backup

// See journal_progress.h.
#include "cmd/daemon/journal_progress.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

#include "base/disk/read_file.h"
#include "metadata/image/directory_claim.h"

namespace kronika::cmd {
namespace {

constexpr const char* kJournalProgressFile = "journal_progress";

// One line for each journal. The repetition exposes a torn or damaged note.
std::string EncodeJournalProgress(std::uint64_t sequence) {
  return fmt::format("{0:020} {0:020}\n", sequence);
}

}  // namespace

JournalProgress::JournalProgress(Loop& loop, Files& files, Log& log,
                                 std::function<raft::JournalEnds()> ends)
    : files_(files), log_(log), ends_(std::move(ends)), scope_(loop) {
  OpenFile();
}

Status JournalProgress::Check(const std::string& data_dir, const raft::JournalEnds& ends,
                              BrokerId broker) {
  const std::string text = ReadFileBytes(data_dir + "/" + kJournalProgressFile).value_or("");
  const std::size_t line_bytes = EncodeJournalProgress(0).size();
  raft::JournalEnds noted;
  for (std::size_t at = 0; at < text.size(); at += line_bytes) {
    const std::string line = text.substr(at, line_bytes);
    const std::uint64_t sequence = std::strtoull(line.c_str(), nullptr, 10);
    noted.push_back(line == EncodeJournalProgress(sequence) ? sequence : 0);
  }
  const auto shard = raft::FindJournalBehind(ends, noted);
  if (!shard) return {};
  return Fail(
      ErrorCode::kFenced,
      fmt::format("{} is older than the data directory {}: it ends at write {}, "
                  "but had reached write {}. Put the current journal back. If it is "
                  "permanently lost, move both aside and run `{}`; for a single broker, see "
                  "docs/reference/hosts.md#stale-copies",
                  raft::NameOfJournal(*shard), data_dir, ends[*shard], noted[*shard],
                  metadata::ReplaceCommand(broker)),
      "journal");
}

void JournalProgress::OpenFile() {
  const auto take = [this](Result<std::unique_ptr<File>> file) {
    if (!file) return ScheduleNext(std::unexpected(file.error()));
    file_ = std::move(*file);
    noted_ = {0};
    WriteNote();
  };
  files_.Open(kJournalProgressFile, {},
              scope_.Guard([this, take](Result<std::unique_ptr<File>> file) {
                if (file || file.error().code != ErrorCode::kNotFound) return take(std::move(file));
                files_.Create(kJournalProgressFile, {}, scope_.Guard(take));
              }));
}

void JournalProgress::WriteNote() {
  const raft::JournalEnds ends = ends_();
  if (std::exchange(noted_, ends) == ends) return ScheduleNext({});
  std::string text;
  for (const std::uint64_t sequence : ends) text += EncodeJournalProgress(sequence);
  file_->Write(0, {Slice::CopyOf(text)}, Durability::kBuffered,
               scope_.Guard([this](const Status& written) { ScheduleNext(written); }));
}

void JournalProgress::ScheduleNext(const Status& last) {
  if (!last && !failing_) {
    log_.Warn("cannot note the journal's progress in the data directory: {}; retrying",
              last.error().Describe());
  }
  failing_ = !last;
  scope_.RunAfter(std::chrono::seconds(1), [this] { failing_ ? OpenFile() : WriteNote(); });
}

}  // namespace kronika::cmd

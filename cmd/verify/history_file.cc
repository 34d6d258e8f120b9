// The history on disk; see history_file.h.
#include "cmd/verify/history_file.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/disk/read_file.h"

namespace kronika::verify {
namespace {

// A history grows as long as its run lasts, so only its lines have a limit.
constexpr ReadLimits kHistoryLimits{.bytes_max = SIZE_MAX, .line_bytes_max = std::size_t{16} << 20};

template <class Parsed>
Result<Parsed> ReadFile(const std::string& path, Result<Parsed> (*parse)(std::string_view)) {
  KRONIKA_ASSIGN(const auto text, ReadFileBytes(path, kHistoryLimits));
  auto history = parse(text);
  if (!history) {
    Error error = std::move(history).error();
    error.where = path + (error.where.empty() ? "" : " " + error.where);
    return std::unexpected(std::move(error));
  }
  return history;
}

}  // namespace

Result<std::unique_ptr<HistoryFile>> HistoryFile::Create(const std::string& path,
                                                         const std::string& head) {
  const Handle emptied(std::fopen(path.c_str(), "we"), &std::fclose);
  if (!emptied) return Fail(ErrorCode::kIo, std::strerror(errno), path);
  auto made = Resume(path);
  if (!made) return made;
  (*made)->Add(head);
  if ((*made)->failed())
    return Fail(ErrorCode::kIo,
                "the history cannot be written; check the path given with --history", path);
  return made;
}

Result<std::unique_ptr<HistoryFile>> HistoryFile::Resume(const std::string& path) {
  Handle file(std::fopen(path.c_str(), "ae"), &std::fclose);
  if (!file || std::setvbuf(file.get(), nullptr, _IONBF, 0) != 0)
    return Fail(ErrorCode::kIo, std::strerror(errno), path);
  return std::unique_ptr<HistoryFile>(new HistoryFile(std::move(file)));
}

void HistoryFile::Add(const std::string& line) {
  const std::lock_guard lock(mutex_);
  if (std::fputs(line.c_str(), file_.get()) < 0) failed_ = true;
}

bool HistoryFile::failed() const {
  const std::lock_guard lock(mutex_);
  return failed_;
}

Result<History> ReadHistoryFile(const std::string& path) {
  return ReadFile(path, &ParseHistory);
}

Result<TransactionHistory> ReadTransactionHistoryFile(const std::string& path) {
  return ReadFile(path, &ParseTransactionHistory);
}

Result<QueueHistory> ReadQueueHistoryFile(const std::string& path) {
  return ReadFile(path, &ParseQueueHistory);
}

bool HistoryFileBeginsWith(const std::string& path, std::string_view magic) {
  // A pipe can be read only once.
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) return false;
  std::string head(magic.size(), ' ');
  std::ifstream(path, std::ios::binary).read(head.data(), std::ssize(head));
  return head == magic;
}

}  // namespace kronika::verify

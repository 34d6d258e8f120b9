// See files.h.
#include "services/backup/formats/files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "base/disk/read_file.h"
#include "metadata/controller/topic_rules.h"

namespace kronika::backup {

std::unexpected<Error> SystemFailure(const std::string& path) {
  const int number = errno;
  ErrorCode code = ErrorCode::kIo;
  if (number == ENOENT) code = ErrorCode::kNotFound;
  if (number == EEXIST) code = ErrorCode::kAlreadyExists;
  if (number == ENOSPC || number == EDQUOT) code = ErrorCode::kNoSpace;
  return Fail(code, std::strerror(number), path);
}

Result<OpenFile> OpenToRead(const std::string& path) {
  // Opening a pipe would wait for its writer.
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat facts{};
  if (!file.valid() || ::fstat(file.get(), &facts) != 0) return SystemFailure(path);
  if (!S_ISREG(facts.st_mode)) return Fail(ErrorCode::kIo, "not a regular file", path);
  return OpenFile{std::move(file), static_cast<std::uint64_t>(facts.st_size)};
}

Result<std::string> ReadText(const std::string& path, std::size_t bytes_max) {
  constexpr std::size_t kLineBytesMax = std::size_t{16} << 20;
  auto text = ReadFileBytes(
      path, {.bytes_max = bytes_max, .line_bytes_max = kLineBytesMax, .regular_file_only = true});
  // The command's arguments are right; the folder that they name is not.
  if (!text && text.error().code == ErrorCode::kInvalidArgument)
    text.error().code = ErrorCode::kCorruption;
  return text;
}

Result<std::vector<std::string>> ListNames(const std::string& folder) {
  std::vector<std::string> out;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    out.push_back(entry->path().filename());
  }
  errno = error.value();
  if (error) return SystemFailure(folder);
  std::ranges::sort(out);
  return out;
}

Status MakeFolder(const std::string& path, Readers readers) {
  if (::mkdir(path.c_str(), std::to_underlying(readers)) != 0) return SystemFailure(path);
  return {};
}

Result<Descriptor> CreateFile(const std::string& path, Readers readers) {
  const mode_t mode = std::to_underlying(readers) & 0666;
  Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file.valid()) return SystemFailure(path);
  return file;
}

Status WriteAll(const Descriptor& file, std::string_view bytes, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t size = ::write(file.get(), bytes.data(), bytes.size());
    if (size < 0) return SystemFailure(path);
    bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  return {};
}

Status WriteText(const std::string& path, std::string_view text, Readers readers) {
  KRONIKA_ASSIGN(const auto file, CreateFile(path, readers));
  KRONIKA_TRY(WriteAll(file, text, path));
  if (::fsync(file.get()) != 0) return SystemFailure(path);
  return {};
}

Status SyncFolder(const std::string& path) {
  const Descriptor folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.valid() || ::fsync(folder.get()) != 0) return SystemFailure(path);
  return {};
}

void RemoveFolder(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
}

bool IsTopicName(std::string_view name) {
  return !metadata::CheckTopicName(metadata::Image(), name);
}

}  // namespace kronika::backup

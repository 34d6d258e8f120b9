// See read_file.h.
#include "base/disk/read_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <new>
#include <utility>

#include "base/descriptor.h"
#include "base/disk/error_policy.h"
#include "base/text/utf8.h"

namespace kronika {
namespace {

constexpr std::size_t kReadStepBytes = std::size_t{64} << 10;

std::unexpected<Error> CannotRead(const std::string& name) {
  Error error = ErrnoIoError(errno, "the file cannot be read", name);
  if (error.system_code == ENOENT) error.code = ErrorCode::kNotFound;
  return std::unexpected(std::move(error));
}

std::unexpected<Error> PastLimit(const std::string& name, std::string_view what,
                                 std::size_t limit) {
  constexpr std::size_t kMebibyte = std::size_t{1} << 20;
  const bool whole = limit % kMebibyte == 0;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("{} is larger than {} {}, which is the limit; is it the right file?",
                          what, whole ? limit / kMebibyte : limit, whole ? "MiB" : "bytes"),
              name);
}

// `line_bytes`: the size of the line that `part` continues, and afterwards of its last one.
bool LinesFit(std::string_view part, std::size_t& line_bytes, std::size_t line_bytes_max) {
  if (line_bytes_max == SIZE_MAX) return true;
  for (;;) {
    const std::size_t end = std::min(part.find('\n'), part.size());
    line_bytes += end;
    if (line_bytes > line_bytes_max) return false;
    if (end == part.size()) return true;
    part.remove_prefix(end + 1);
    line_bytes = 0;
  }
}

Result<std::string> ReadToEnd(int descriptor, const std::string& name, ReadLimits limits) {
  struct stat facts{};
  if (::fstat(descriptor, &facts) != 0) return CannotRead(name);
  if (S_ISDIR(facts.st_mode)) return Fail(ErrorCode::kIo, "it is a directory, not a file", name);
  const bool regular = S_ISREG(facts.st_mode);
  if (limits.regular_file_only && !regular)
    return Fail(ErrorCode::kIo, "it is not a regular file", name);
  const std::size_t expected = regular ? static_cast<std::size_t>(facts.st_size) : 0;
  if (expected > limits.bytes_max) return PastLimit(name, "the file", limits.bytes_max);
  try {
    std::string out;
    out.reserve(expected);
    std::string step(kReadStepBytes, '\0');
    for (std::size_t line_bytes = 0;;) {
      const ssize_t count = ::read(descriptor, step.data(), step.size());
      if (count == 0) return out;
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return CannotRead(name);
      const std::string_view part(step.data(), static_cast<std::size_t>(count));
      if (part.size() > limits.bytes_max - out.size())
        return PastLimit(name, "the file", limits.bytes_max);
      if (!LinesFit(part, line_bytes, limits.line_bytes_max))
        return PastLimit(name, "a line of the file", limits.line_bytes_max);
      out += part;
    }
  } catch (const std::bad_alloc&) {
    return Fail(ErrorCode::kIo, "the file does not fit into the memory of this process", name);
  }
}

Result<std::string> TextOfFile(Result<std::string> bytes, const std::string& name) {
  if (!bytes) return bytes;
  const auto unmarked = WithoutByteOrderMark(*bytes);
  if (!unmarked) return Fail(unmarked.error().code, unmarked.error().text, name);
  std::string text = std::move(bytes->erase(0, bytes->size() - unmarked->size()));
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  const auto zero = std::ranges::find(text, '\0');
  if (zero == text.end()) return text;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("line {} has a zero byte, so this is not a text file, or it is UTF-16; "
                          "save it as UTF-8",
                          std::count(text.begin(), zero, '\n') + 1),
              name);
}

}  // namespace

Result<std::string> ReadFileBytes(const std::string& path, ReadLimits limits) {
  // Opening a pipe waits for its writer.
  const int flags = O_RDONLY | O_CLOEXEC | (limits.regular_file_only ? O_NONBLOCK : 0);
  const Descriptor file(::open(path.c_str(), flags));
  if (!file.valid()) return CannotRead(path);
  return ReadToEnd(file.get(), path, limits);
}

Result<std::string> ReadTextFile(const std::string& path, ReadLimits limits) {
  return TextOfFile(ReadFileBytes(path, limits), path);
}

Result<std::string> ReadStandardInput(ReadLimits limits) {
  const std::string name = "the standard input";
  return TextOfFile(ReadToEnd(STDIN_FILENO, name, limits), name);
}

}  // namespace kronika

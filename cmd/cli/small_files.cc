// See small_files.h.
#include "cmd/cli/small_files.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>

namespace kronika::cmd {
namespace {

struct Closer {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using StdioFile = std::unique_ptr<std::FILE, Closer>;

}  // namespace

std::unexpected<Error> FileFailure(const std::string& path) {
  const int number = errno;
  return Fail(number == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo, std::strerror(number),
              path);
}

Status WriteSmallFile(const std::string& path, std::string_view text) {
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  if (error) return Fail(ErrorCode::kIo, "cannot create its directory: " + error.message(), path);
  const std::string draft = path + "." + std::to_string(getpid());
  const StdioFile file(std::fopen(draft.c_str(), "we"));
  if (file && std::fwrite(text.data(), 1, text.size(), file.get()) == text.size() &&
      std::fflush(file.get()) == 0 && fsync(fileno(file.get())) == 0 &&
      std::rename(draft.c_str(), path.c_str()) == 0)
    return {};
  auto failure = FileFailure(path);
  unlink(draft.c_str());
  return failure;
}

}  // namespace kronika::cmd

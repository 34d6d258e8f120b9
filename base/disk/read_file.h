// Reading whole files that people name: configs, keys, plans. Every read has a limit, so that a
// wrong path such as /dev/zero is refused before it fills the memory.
//
// Any thread; blocks. An error's `where` is the path. kNotFound: there is no such file;
// kInvalidArgument: it is past a limit, or no text; kIo: it cannot be read, or memory is short.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace kronika {

struct ReadLimits {
  std::size_t bytes_max = std::size_t{1} << 20;
  std::size_t line_bytes_max = SIZE_MAX;
  // Refuses pipes and devices, whose reader may have to wait for ever.
  bool regular_file_only = false;
};

Result<std::string> ReadFileBytes(const std::string& path, ReadLimits limits = {});
// Without a byte order mark. In a text without any line feed, carriage returns become line feeds.
// Other bytes stay as they are; a zero is refused.
Result<std::string> ReadTextFile(const std::string& path, ReadLimits limits = {});
// The same for the standard input.
Result<std::string> ReadStandardInput(ReadLimits limits = {});

}  // namespace kronika

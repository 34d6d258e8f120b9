// Small text files of the command line, written whole. Main thread; blocks.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace kronika::cmd {

// Makes its folder, too. Readers see the old text or the new one, never a part. kIo.
Status WriteSmallFile(const std::string& path, std::string_view text);
// The error of the system call that has just failed. kNotFound, kIo.
std::unexpected<Error> FileFailure(const std::string& path);

}  // namespace kronika::cmd

// Where a password comes from, as it must not stand on the command line. Main thread; blocks.
#pragma once

#include <string>

#include "base/crypto/secret.h"
#include "base/result.h"

namespace kronika::cmd {

// The one line of a file, or with "-" of the standard input. kInvalidArgument, kNotFound, kIo.
Result<Secret> ReadPassword(const std::string& path);
// Typed twice at the terminal, unseen. kInvalidArgument.
Result<Secret> AskPassword();

}  // namespace kronika::cmd

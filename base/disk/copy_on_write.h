// Makes btrfs overwrite a file in place. With copy on write an overwrite needs free space, and the
// journal has to take writes on a full disk.
//
// Blocking; any thread. On other file systems nothing is changed.
#pragma once

#include <filesystem>

#include "base/result.h"

namespace kronika {

// The file must still be empty.
Status DisableCopyOnWrite(int descriptor);

// For a file with content, which nobody has open: replaces it atomically with a copy that is made
// as `temporary` in the same folder. Returns whether that was needed. kIo: the file is replaced,
// but its folder could not be synced. kUnavailable: it is as it was.
Result<bool> RewriteWithoutCopyOnWrite(const std::filesystem::path& file,
                                       const std::filesystem::path& temporary);

}  // namespace kronika

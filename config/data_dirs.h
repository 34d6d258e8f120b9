// The further data directories of a node file: their text form, and the paths that cannot be used
// together.
//
// Any thread. Nothing here touches a disk, which might hang; the start resolves symbolic links.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"

namespace kronika::config {

// Absolute, without "." and "..", and without a slash at the end.
std::string NormalDirectory(const std::string& path);

// For two normal paths: "is the same directory as", "is inside" or "contains". Empty if they are
// independent.
std::string_view DescribeOverlap(const std::string& path, const std::string& other);

Status SetDataDirs(Options& options, std::string_view text);

// Makes the paths normal, and removes those that cannot be used. Returns a sentence for each of
// these.
std::vector<std::string> RemoveUnusableDataDirs(Options& options);

}  // namespace kronika::config

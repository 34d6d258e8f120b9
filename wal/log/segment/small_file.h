// Files that are read and written whole: what an install notes in its staged folder.
//
// Used from the loop of `files`, which outlives the calls.
#pragma once

#include <string>
#include <string_view>

#include "base/disk/files.h"

namespace kronika::wal {

struct SmallFile {
  std::string folder;
  std::string_view name;
  std::string path() const { return folder + "/" + std::string(name); }
};

// kNotFound.
void ReadSmallFile(Files& files, const SmallFile& file, Done<Slice> done);
// Durable when `done` runs. A crash before leaves what was there.
void ReplaceSmallFile(Files& files, const SmallFile& file, Slice content, Done<void> done);
// Any file. Not durable.
void RemoveFileIfThere(Files& files, std::string path, Done<void> done);

}  // namespace kronika::wal

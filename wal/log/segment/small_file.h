// Files that are read and written whole: the leader epochs, and the notes of an install.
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

// kAlreadyExists. Its name is not durable.
void CreateSmallFile(Files& files, std::string path, Slice content, Durability durability,
                     Done<void> done);
// kNotFound.
void ReadSmallFile(Files& files, const SmallFile& file, Done<Slice> done);
// Durable when `done` runs. A crash before leaves what was there.
void ReplaceSmallFile(Files& files, const SmallFile& file, Slice content, Done<void> done);
// Any file. Not durable.
void RemoveFileIfThere(Files& files, std::string path, Done<void> done);
// A completion for which kNotFound is a success.
Done<void> UnlessMissing(Done<void> done);

void TruncateAndSync(const std::shared_ptr<File>& file, std::uint64_t size, Done<void> done);

}  // namespace kronika::wal

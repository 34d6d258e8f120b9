// The few things that this folder asks of a file system. Any thread; blocks.
//
// Errors name the path: kNotFound, kAlreadyExists, kNoSpace or kIo.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "base/result.h"

namespace kronika::backup {

// Who may read what is made; the umask may take more away.
enum class Readers : mode_t { kOwner = 0700, kAll = 0777 };

// Of the system call that has just failed.
std::unexpected<Error> SystemFailure(const std::string& path);

struct OpenFile {
  Descriptor descriptor;
  std::uint64_t bytes = 0;
};
// Only a regular file.
Result<OpenFile> OpenToRead(const std::string& path);
// kCorruption: it has more than `bytes_max`.
Result<std::string> ReadText(const std::string& path, std::size_t bytes_max);
// Sorted.
Result<std::vector<std::string>> ListNames(const std::string& folder);

Status MakeFolder(const std::string& path, Readers readers);
Result<Descriptor> CreateFile(const std::string& path, Readers readers);
Status WriteAll(const Descriptor& file, std::string_view bytes, const std::string& path);
// A new file, synced.
Status WriteText(const std::string& path, std::string_view text, Readers readers);
Status SyncFolder(const std::string& path);
// As far as it can.
void RemoveFolder(const std::string& path);

// Whether a topic can have this name. Only then may it be a part of a path.
bool IsTopicName(std::string_view name);

}  // namespace kronika::backup

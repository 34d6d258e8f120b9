// See private_files.h.
#include "cmd/daemon/disks/private_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {
namespace {

constexpr mode_t kBitsOfStrangers = S_IWGRP | S_IRWXO;
constexpr mode_t kAllModeBits = 07777;
// All that a broker keeps in another directory than data_dir. Each may be a link to another disk.
constexpr std::string_view kBrokersEntries[] = {"journal", "lock", "owner", "store", "topics"};

// Returns the bits that other users keep. A file system may accept a mode, and ignore it.
mode_t TightenEntry(const std::filesystem::path& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) return 0;
  if ((found.st_mode & kBitsOfStrangers) != 0 &&
      ::chmod(path.c_str(), found.st_mode & kAllModeBits & ~kBitsOfStrangers) == 0)
    ::stat(path.c_str(), &found);
  return found.st_mode & S_IRWXO;
}

// An error is reported by whoever opens the folder.
std::vector<std::filesystem::directory_entry> EntriesOfFolder(const std::filesystem::path& folder) {
  std::vector<std::filesystem::directory_entry> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error); !error && at != end(at);
       at.increment(error)) {
    if (at->path().filename() != "lost+found") entries.push_back(*at);
  }
  return entries;
}

bool IsLinkEntry(const std::filesystem::directory_entry& entry) {
  std::error_code ignored;
  return entry.is_symlink(ignored);
}

bool IsBrokersEntry(const std::filesystem::directory_entry& entry) {
  return std::ranges::contains(kBrokersEntries, entry.path().filename().string());
}

void TightenContents(const std::filesystem::path& folder) {
  for (const auto& entry : EntriesOfFolder(folder)) {
    if (IsLinkEntry(entry)) continue;
    TightenEntry(entry);
    TightenContents(entry);
  }
}

std::string TightenEntries(const std::vector<std::filesystem::directory_entry>& entries) {
  std::string open;
  for (const auto& entry : entries) {
    if (IsLinkEntry(entry) && !IsBrokersEntry(entry)) continue;
    const std::string name = entry.path().filename();
    if (TightenEntry(entry) != 0 && (IsBrokersEntry(entry) || name == "identity"))
      open = entry.path();
    if (name == "store" || name == "journal") TightenContents(entry);
  }
  return open;
}

}  // namespace

void RestrictUmask() {
  ::umask(::umask(kBitsOfStrangers) | kBitsOfStrangers);
}

std::string TightenDataDir(const std::filesystem::path& root) {
  const bool is_closed = TightenEntry(root) == 0;
  const std::string open = TightenEntries(EntriesOfFolder(root));
  return is_closed ? "" : open;
}

std::string TightenOtherDir(const std::filesystem::path& root) {
  auto entries = EntriesOfFolder(root);
  const bool is_shared =
      std::erase_if(entries, [](auto& each) { return !IsBrokersEntry(each); }) > 0;
  const bool is_closed = !is_shared && TightenEntry(root) == 0;
  const std::string open = TightenEntries(entries);
  return is_closed ? "" : open;
}

void TightenStandardOutput() {
  struct stat found{};
  if (::fstat(STDOUT_FILENO, &found) != 0 || !S_ISREG(found.st_mode)) return;
  if ((found.st_mode & (S_IRWXG | S_IRWXO)) == 0) return;
  if (::fchmod(STDOUT_FILENO, found.st_mode & S_IRWXU) == 0) return;
  PrintMessage("warning: other users may be able to read the output file; run `chmod 600` on it");
}

}  // namespace kronika::cmd

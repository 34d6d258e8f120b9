// The journal's files: names, filling with zeros, the free ones and the order of the others.
//
// Called on the journal's loop; completions run on it.
// 1. A file gets its name only when it is whole and its zeros are synced; the folder is synced
//    before it is used.
// 2. One file at a time is filled, chunk by chunk, behind everything else.
// 3. At most options.files files of the configured size, plus small or surplus ones until they are
//    next free and two others are, too.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/files.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "wal/journal/options.h"

namespace kronika::wal {

struct JournalFile {
  std::uint32_t number = 0;
  std::uint64_t bytes = 0;
  std::shared_ptr<File> file;
  // Of the group commits since it was last free; 0: none.
  std::uint64_t first_sequence = 0;
  std::uint64_t last_sequence = 0;
  std::uint64_t used_bytes = 0;
  std::uint64_t saved_bytes = 0;  // of the used ones: references took them, and wrote nothing
  std::uint64_t end() const { return used_bytes - saved_bytes; }
  std::uint64_t room() const { return bytes - used_bytes; }
};

std::string JournalFileName(std::uint32_t number, std::uint64_t bytes);
struct JournalFileIdentity {
  std::uint32_t number = 0;
  std::uint64_t bytes = 0;
};
// None for every name that JournalFileName() cannot have made.
std::optional<JournalFileIdentity> ParseJournalFileName(std::string_view name);
// A broker with shards has its journals in folders named SET-SHARD, inside the journal's folder.
struct JournalFolderName {
  std::uint32_t set = 0;
  std::uint32_t shard = 0;
};
std::optional<JournalFolderName> ParseJournalFolderName(std::string_view name);
// In a journal_dir, this file names the data directory. The journal itself ignores it.
inline constexpr std::string_view kJournalOwnerFile = "owner";
// A file under this name was being filled.
bool IsFillingName(std::string_view name);

class JournalFiles {
 public:
  JournalFiles(Loop& loop, Files& files, Log& log, const JournalOptions& options);
  JournalFiles(const JournalFiles&) = delete;
  JournalFiles& operator=(const JournalFiles&) = delete;

  // Files found at an open. Free ones are used in the order they were added.
  void AddFree(JournalFile file);
  void AddLive(JournalFile file);
  void NumberSeen(std::uint32_t number);

  // Makes one more file of `bytes` and adds it to the free ones.
  void Fill(std::uint64_t bytes, Done<void> done);
  // From now on missing files of the configured size are filled and others removed when free.
  void KeepWhole(std::move_only_function<void()> on_new_file,
                 std::move_only_function<void(std::uint32_t number)> on_removed);
  // At least so many more than options.files are kept from now on.
  void WantAdditional(std::size_t count);
  std::size_t wanted() const { return options_.files + added_; }

  JournalFile* current() { return has_current_ ? &live_.back() : nullptr; }
  // The next free file that holds `bytes` becomes current; there is one. Its number.
  std::uint32_t Advance(std::uint64_t bytes);
  // Oldest first; the current one is the last.
  const std::deque<JournalFile>& live() const { return live_; }
  // Live, or free and perhaps not written again yet; null if it was removed.
  const JournalFile* Find(std::uint32_t number) const;
  // The oldest live file, not the current one, becomes free; the last of these to be written again.
  void RecycleOldest();

  std::size_t free_count() const { return free_.size(); }
  std::uint64_t free_bytes() const { return free_bytes_; }  // of the free files
  std::uint64_t largest_free_bytes() const;
  std::uint64_t smallest_free_bytes() const;                      // 0: none is free
  std::uint64_t total_bytes() const { return total_bytes_; }      // of all
  std::uint64_t largest_bytes() const { return largest_bytes_; }  // of any
  std::size_t count() const { return free_.size() + live_.size(); }
  std::uint64_t recycled() const { return recycled_; }
  std::uint64_t version() const { return version_; }  // grows when the free or live files change

 private:
  struct Filling;
  void WriteZeros(std::shared_ptr<Filling> filling);
  void FinishFilling(std::shared_ptr<Filling> filling);
  void EndFilling(std::shared_ptr<Filling> filling, Status status);
  void Maintain();
  void UpdateSizes();  // after each change of free_ or live_
  void RemoveUnwanted();
  bool Unwanted(const JournalFile& file) const;
  std::size_t CountConfigured() const;

  Loop& loop_;
  Files& files_;
  Log& log_;
  const JournalOptions& options_;
  std::deque<JournalFile> free_;
  std::deque<JournalFile> live_;  // the last is current once has_current_
  std::uint64_t free_bytes_ = 0, total_bytes_ = 0, largest_bytes_ = 0;
  std::uint64_t version_ = 0;
  bool has_current_ = false;
  std::uint32_t last_number_ = 0;
  std::uint64_t recycled_ = 0;
  std::size_t added_ = 0;
  bool filling_ = false;
  bool keep_whole_ = false;
  std::move_only_function<void()> on_new_file_;
  std::move_only_function<void(std::uint32_t)> on_removed_;
  Scope scope_{loop_};
};

}  // namespace kronika::wal

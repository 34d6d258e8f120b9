// Options and bounds of the journal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/loop.h"

namespace kronika::wal {

struct JournalOptions {
  std::string folder = "journal";
  std::uint64_t directory_id = 0;  // 64 bits of the data directory's UUID
  std::uint32_t files = 8;         // at least kFilesMin
  std::uint64_t file_bytes = std::uint64_t{64} << 20;
  std::uint64_t first_file_bytes = std::uint64_t{16}
                                   << 20;               // of the two that a first open waits for
  std::size_t commit_bytes_max = std::size_t{4} << 20;  // of one group commit of several writes
  Duration idle_seal_delay = std::chrono::milliseconds(100);
  Duration fill_retry_delay = std::chrono::seconds(5);  // after a full disk
  // So much of one group has to wait for its payloads to go to its segment (payload_writer.h).
  // Only entries of a 32nd of it or more count.
  std::size_t run_bytes_min = std::size_t{256} << 10;
  Duration run_timeout = std::chrono::seconds(1);
  // For tests: small runs are on and off for this long in turn. Zero: run_policy.h decides.
  Duration forced_run_mode_period{};
  // If the entries that an open recovers would take more memory, the committed ones stay on disk as
  // backlogs (recovery/backlog.h).
  std::size_t replay_memory_bytes = SIZE_MAX;
  // So many unreleased entries make a checkpoint due, however small they are. Each takes memory
  // until its partition writes a chunk, which one of many may not do before a checkpoint.
  std::uint64_t checkpoint_entries = UINT64_MAX;

  // False for a journal that is closed again at once: it gets only the files that an open needs.
  bool fills_all_files = true;

  static constexpr std::uint32_t kFilesMin = 4;
  // The memory that a recovered entry takes beside its payload until it is in a segment.
  static constexpr std::size_t kReplayedEntryBytes = 512;

  // The largest payload of one entry (SAFETY B11): 5/8 of a file, and half of what a broker may
  // have uncommitted (room.h), as it counts twice.
  std::size_t EntryBytesMax() const;
  // Up to here an entry is small: 1/8 of a file of the smaller size, less its own header. A larger
  // entry has a group commit to itself, may leave as much room empty before it as it takes, and
  // counts twice. Entries of the metadata group and installs are small: room is kept for them.
  std::size_t SmallEntryBytesMax() const;
  std::size_t CountedBytes(std::size_t entry_bytes) const;
  bool CountsForRun(std::size_t entry_bytes) const { return entry_bytes >= run_bytes_min / 32; }
  // Of one group commit of small entries; one always fits.
  std::size_t CommitBytesMax() const;
  // The largest group commit of one small entry, and of any one.
  std::size_t SmallCommitBytesMax() const;
  std::size_t EntryCommitBytesMax() const;
};

}  // namespace kronika::wal

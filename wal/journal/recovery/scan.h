// Finds the group commits in the blocks of one journal file, whole and broken ones.
//
// No I/O; any thread. A whole commit's blocks are not looked into for others; behind a
// broken one every block is. Source: docs/internals/formats.md, "The chain, and what a damaged one
// means"; SAFETY A11.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "wal/journal/format.h"

namespace kronika::wal {

struct ScannedRecord {
  DecodedRecord record;
  std::uint32_t position = 0;  // bytes in the file
  std::uint32_t length = 0;
  std::uint32_t crc = 0;
  // By so many bytes an entry's reference is shorter than its payload.
  std::uint32_t saved() const {
    const auto* entry = std::get_if<JournalEntry>(&record.content);
    if (entry == nullptr || !entry->reference) return 0;
    return entry->reference->bytes + std::uint32_t{kEntryHeaderBytes} - length;
  }
};

struct ScannedCommit {
  CommitHeader header;
  // Empty if the commit is whole; else what is wrong with it, first in block `broken_block`.
  std::string broken;
  std::uint32_t broken_block = 0;
  bool groups_known = false;  // the directory is right
  std::vector<GroupId> groups;
  std::vector<ScannedRecord> records;  // of a whole commit
  bool whole() const { return broken.empty(); }
};

// A footer whose commit is not whole (its header may be unreadable).
struct ScannedFooter {
  CommitFooter footer;
  std::uint32_t first_block = 0;  // where its commit begins
};

struct FileScan {
  std::string name;
  std::uint64_t number = 0;
  bool size_is_right = true;
  // By block. Of consecutive ones that are whole and lie below `replay_from`, only the last.
  std::vector<ScannedCommit> commits;
  std::vector<ScannedFooter> footers;
  std::size_t replay_bytes = 0;  // the memory that replaying all its records at once would take
};

struct ScanRequest {
  std::string name;
  std::uint64_t number = 0;
  std::optional<std::uint64_t> directory_id = std::nullopt;  // none: any, to look at a strange file
  // Commits below are noted without their records.
  JournalPosition replay_from;
  // Whether the payload of this entry is wanted; it is copied then. None: no payload is.
  std::function<bool(GroupId, Index)> wants_payload = {};
  // Once FileScan::replay_bytes is above this, further commits are noted as by DropRecords().
  std::size_t replay_bytes_max = SIZE_MAX;
};

// Scans a file piece by piece, so that it need not be in memory as a whole.
class FileScanner {
 public:
  struct Piece {
    std::uint64_t position = 0;
    std::size_t bytes = 0;
  };

  // A piece is larger than `piece_bytes` only for the sake of one group commit or its footer.
  FileScanner(ScanRequest request, std::uint64_t file_bytes, std::size_t piece_bytes);

  bool done() const { return block_ >= blocks_; }
  // Whole blocks, which are to be read and given to Scan().
  Piece NextPiece() const;
  // If `content` is shorter than NextPiece(), the file ends there.
  void Scan(Bytes content);
  FileScan TakeResult() { return std::move(scan_); }

 private:
  // `content` begins at block `first_needed_`. False: it lacks blocks, which are then noted.
  bool ScanBlock(Bytes content);
  void AddCommit(ScannedCommit commit);

  const ScanRequest request_;
  const std::size_t piece_blocks_;
  std::size_t blocks_;
  std::size_t block_ = 0;  // the next one to be looked at
  std::size_t first_needed_ = 0;
  std::size_t end_needed_ = 0;
  FileScan scan_;
};

FileScan ScanFile(const ScanRequest& request, Bytes content);
// `from_block` begins with the block of `header`.
ScannedCommit ScanCommit(const ScanRequest& request, const CommitHeader& header, Bytes from_block);
// Of the group commits of a file, broken ones too, but not of what lies behind a newer one that is
// whole: that is left of what the file held before it was last taken.
std::vector<std::uint64_t> SequencesIn(const FileScan& scan);
// Leaves only what the chain is judged by: removals, creations, and a hard state behind those.
void DropRecords(ScannedCommit& commit);

}  // namespace kronika::wal

#include "wal/journal/recovery/scan.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "wal/journal/group_commit.h"
#include "wal/journal/options.h"

namespace kronika::wal {
namespace {

bool IsHeaderOf(const CommitHeader& header, const ScanRequest& request, std::size_t block) {
  return header.directory_id == request.directory_id.value_or(header.directory_id) &&
         header.file_number == request.number && header.block == block;
}

void Break(ScannedCommit& commit, std::size_t position, std::string what) {
  commit.broken = std::move(what);
  commit.broken_block = commit.header.block + static_cast<std::uint32_t>(position / kBlockBytes);
  commit.records.clear();
}

// None if the directory's bytes are damaged or name other bytes than those of the records.
std::optional<std::vector<DirectoryEntry>> ReadDirectory(const CommitHeader& header, Bytes bytes) {
  const std::size_t size = header.record_count * kDirectoryEntryBytes;
  const Bytes raw = bytes.subspan(kCommitHeaderBytes, size);
  if (crc32c::Value(raw) != header.directory_crc) return std::nullopt;
  std::vector<DirectoryEntry> directory;
  directory.reserve(header.record_count);
  std::uint64_t expected = kCommitHeaderBytes + size;
  for (std::uint32_t i = 0; i < header.record_count; ++i) {
    const DirectoryEntry entry = DecodeDirectoryEntry(raw.data() + i * kDirectoryEntryBytes);
    if (entry.offset != expected) return std::nullopt;
    expected += entry.length;
    if (expected > bytes.size()) return std::nullopt;
    directory.push_back(entry);
  }
  const bool fits = expected == kCommitHeaderBytes + size + header.record_bytes;
  if (!fits) return std::nullopt;
  return directory;
}

bool ReadRecord(const ScanRequest& request, const DirectoryEntry& entry, Bytes bytes,
                ScannedCommit& commit) {
  const Bytes raw = bytes.subspan(entry.offset, entry.length);
  if (crc32c::Value(raw) != entry.crc) {
    Break(commit, entry.offset, "a record's checksum is wrong");
    return false;
  }
  auto record = DecodeRecord(raw);
  if (!record || record->group != entry.group) {
    Break(commit, entry.offset, "a record cannot be decoded");
    return false;
  }
  if (commit.header.sequence < request.replay_from.sequence) return true;
  if (auto* found = std::get_if<JournalEntry>(&record->content);
      found != nullptr && !found->reference && request.wants_payload &&
      request.wants_payload(record->group, found->index)) {
    found->payload = Slice::CopyOf(raw.subspan(kEntryHeaderBytes));
  }
  commit.records.push_back(
      {.record = std::move(*record),
       .position = static_cast<std::uint32_t>(commit.header.block * kBlockBytes) + entry.offset,
       .length = entry.length,
       .crc = entry.crc});
  return true;
}

void CheckEnd(const CommitHeader& header, std::size_t records_end, Bytes bytes,
              ScannedCommit& commit) {
  const auto footer = DecodeFooter(bytes);
  if (!footer || footer->directory_id != header.directory_id ||
      footer->sequence != header.sequence || footer->open_epoch != header.open_epoch ||
      footer->blocks != header.blocks || footer->groups != commit.groups) {
    Break(commit, bytes.size() - 1, "the footer is corrupt");
    return;
  }
  const std::size_t footer_at = bytes.size() - kCommitFooterBytes - footer->groups.size() * 4;
  if (records_end > footer_at) {
    Break(commit, records_end, "records and footer overlap");
    return;
  }
  const Bytes padding = bytes.subspan(records_end, footer_at - records_end);
  const auto odd = std::ranges::find_if(padding, [](std::byte b) { return b != std::byte{0}; });
  if (odd != padding.end()) {
    Break(commit, records_end + static_cast<std::size_t>(odd - padding.begin()),
          "the padding is not zero");
  }
}

std::size_t ReplayBytesOf(const ScannedCommit& commit, const ScanRequest& request) {
  std::size_t out = commit.records.size() * sizeof(ScannedRecord);
  for (const ScannedRecord& scanned : commit.records) {
    const auto* entry = std::get_if<JournalEntry>(&scanned.record.content);
    if (entry && request.wants_payload && request.wants_payload(scanned.record.group, entry->index))
      out += entry->payload_bytes() + JournalOptions::kReplayedEntryBytes;
  }
  return out;
}

// Whether `before` tells nothing that `next` does not.
bool Supersedes(const ScannedCommit& next, const ScannedCommit& before,
                JournalPosition replay_from) {
  return before.whole() && next.whole() && next.header.sequence < replay_from.sequence &&
         next.header.sequence == before.header.sequence + 1 &&
         next.header.open_epoch == before.header.open_epoch &&
         next.header.block == before.header.block + before.header.blocks;
}

}  // namespace

ScannedCommit ScanCommit(const ScanRequest& request, const CommitHeader& header, Bytes from_block) {
  ScannedCommit commit{.header = header};
  const std::uint64_t size = std::uint64_t{header.blocks} * kBlockBytes;
  if (size > from_block.size()) {
    Break(commit, 0, "it is longer than the rest of its file");
    return commit;
  }
  const Bytes bytes = from_block.first(size);
  const auto directory = ReadDirectory(header, bytes);
  if (!directory) {
    Break(commit, kCommitHeaderBytes, "the table of records is corrupt");
    return commit;
  }
  commit.groups = GroupsOf(*directory);
  commit.groups_known = true;
  for (const DirectoryEntry& entry : *directory) {
    if (!ReadRecord(request, entry, bytes, commit)) return commit;
  }
  const std::size_t records_end =
      kCommitHeaderBytes + directory->size() * kDirectoryEntryBytes + header.record_bytes;
  CheckEnd(header, records_end, bytes, commit);
  return commit;
}

std::vector<std::uint64_t> SequencesIn(const FileScan& scan) {
  struct Piece {
    std::uint64_t block = 0;  // a footer's own: the beginning of an old one may be written over
    std::uint64_t sequence = 0;
    bool whole = false;
  };
  std::vector<Piece> pieces;
  for (const ScannedCommit& commit : scan.commits)
    pieces.push_back({commit.header.block, commit.header.sequence, commit.whole()});
  for (const auto& [footer, first_block] : scan.footers)
    pieces.push_back({first_block + footer.blocks - 1, footer.sequence, false});
  std::ranges::sort(pieces, {}, &Piece::block);
  std::vector<std::uint64_t> out;
  std::uint64_t newest_whole = 0;
  for (const Piece& piece : pieces) {
    if (piece.sequence < newest_whole) continue;
    if (piece.whole) newest_whole = piece.sequence;
    out.push_back(piece.sequence);
  }
  return out;
}

void DropRecords(ScannedCommit& commit) {
  std::vector<ScannedRecord> kept;
  bool follows_creation = false;
  for (ScannedRecord& scanned : commit.records) {
    const RecordKind kind = scanned.record.kind;
    const bool marks_repetition = follows_creation && kind == RecordKind::kHardState;
    follows_creation = kind == RecordKind::kCreated;
    if (follows_creation || marks_repetition || kind == RecordKind::kRemoved)
      kept.push_back(std::move(scanned));
  }
  commit.records = std::move(kept);
}

FileScanner::FileScanner(ScanRequest request, std::uint64_t file_bytes, std::size_t piece_bytes)
    : request_(std::move(request)),
      piece_blocks_(std::max<std::size_t>(piece_bytes / kBlockBytes, 1)),
      blocks_(file_bytes / kBlockBytes),
      scan_{.name = request_.name, .number = request_.number} {}

FileScanner::Piece FileScanner::NextPiece() const {
  const std::size_t end = std::min(blocks_, std::max(end_needed_, block_ + piece_blocks_));
  return {first_needed_ * kBlockBytes, (end - first_needed_) * kBlockBytes};
}

void FileScanner::Scan(Bytes content) {
  if (content.size() < NextPiece().bytes) blocks_ = first_needed_ + content.size() / kBlockBytes;
  while (!done() && ScanBlock(content)) {
  }
}

bool FileScanner::ScanBlock(Bytes content) {
  const std::size_t first = first_needed_, end = first + content.size() / kBlockBytes;
  const auto need = [this](std::size_t from, std::size_t to) {
    first_needed_ = from;
    end_needed_ = to;
    return false;
  };
  if (block_ >= end) return need(block_, block_ + 1);
  const Bytes from_block = content.subspan((block_ - first) * kBlockBytes);
  auto header = DecodeHeader(from_block);
  if (header && !IsHeaderOf(*header, request_, block_)) header.reset();
  const bool fits = header && header->blocks <= blocks_ - block_;
  const std::size_t to = block_ + (fits ? header->blocks : 1);
  // A footer may end in this block although its header cannot be read.
  const std::size_t footer_blocks =
      RoundUpToBlock(ClaimedFooterBytes(from_block.first(kBlockBytes))) / kBlockBytes;
  const bool has_footer = footer_blocks > 0 && footer_blocks <= block_ + 1;
  const std::size_t from = has_footer ? block_ + 1 - footer_blocks : block_;
  if (from < first || to > end) return need(from, to);
  if (header) {
    AddCommit(ScanCommit(request_, *header, from_block));
    if (scan_.commits.back().whole()) {
      block_ = to;
      return true;
    }
  }
  ++block_;
  const auto footer = DecodeFooter(content.first((block_ - first) * kBlockBytes));
  if (footer && footer->blocks <= block_ &&
      footer->directory_id == request_.directory_id.value_or(footer->directory_id)) {
    scan_.footers.push_back(
        {.footer = *footer, .first_block = static_cast<std::uint32_t>(block_) - footer->blocks});
  }
  return true;
}

void FileScanner::AddCommit(ScannedCommit commit) {
  scan_.replay_bytes += ReplayBytesOf(commit, request_);
  if (scan_.replay_bytes > request_.replay_bytes_max) DropRecords(commit);
  if (!scan_.commits.empty() && Supersedes(commit, scan_.commits.back(), request_.replay_from))
    scan_.commits.pop_back();
  scan_.commits.push_back(std::move(commit));
}

FileScan ScanFile(const ScanRequest& request, Bytes content) {
  FileScanner scanner(request, content.size(), content.size());
  scanner.Scan(content);
  return scanner.TakeResult();
}

}  // namespace kronika::wal

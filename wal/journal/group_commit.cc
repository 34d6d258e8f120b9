#include "wal/journal/group_commit.h"

#include <algorithm>

#include "base/crc32c.h"

namespace kronika::wal {
namespace {

// Small enough to stay in the first-level cache between the copy and the checksum. Up to 8 KiB
// g++ would write `rep movsq` in place of memcpy, which is slow at the odd addresses of records.
constexpr std::size_t kCopyChunkBytes = 16384;

std::uint32_t CopyWithChecksum(std::uint32_t crc, Bytes from, std::byte* to) {
  while (!from.empty()) {
    const std::size_t size = std::min(from.size(), kCopyChunkBytes);
    std::memcpy(to, from.data(), size);
    crc = crc32c::Extend(crc, {to, size});
    from = from.subspan(size);
    to += size;
  }
  return crc;
}

std::uint32_t StoreRecord(const JournalRecord& record, std::byte* to) {
  if (record.kind == RecordKind::kEntry || record.kind == RecordKind::kRewritten) {
    EncodeEntryHeader(record, to);
    const std::uint32_t crc = crc32c::Value({to, kEntryHeaderBytes});
    if (const auto& reference = record.entry.reference)
      return CopyWithChecksum(crc, AsBytes(EncodeBody(*reference)), to + kEntryHeaderBytes);
    const Bytes payload = record.entry.payload.bytes();
    if (record.entry.crc == crc32c::kUnknown)
      return CopyWithChecksum(crc, payload, to + kEntryHeaderBytes);
    std::ranges::copy(payload, to + kEntryHeaderBytes);
    return crc32c::Extend(crc, payload, record.entry.crc);
  }
  EncodeRecordHeader(record.kind, 0, record.group, to);
  std::ranges::copy(AsBytes(record.body), to + kRecordHeaderBytes);
  return crc32c::Value({to, record.size()});
}

}  // namespace

GatheredCommit Gather(CommitHeader header, const std::vector<JournalRecord>& records) {
  KeptBlock fresh(0);
  GatheredCommit out = LayOut(header, records, fresh);
  Fill(out, records);
  return out;
}

GatheredCommit LayOut(CommitHeader header, const std::vector<JournalRecord>& records,
                      KeptBlock& memory) {
  std::size_t record_bytes = 0;
  for (const JournalRecord& record : records) record_bytes += record.stored_size();
  std::vector<GroupId> groups = GroupsOf(records);
  const std::size_t whole =
      RoundUpToBlock(CommitBytes(records.size(), record_bytes, groups.size()));
  header.blocks = static_cast<std::uint32_t>(whole / kBlockBytes);
  header.record_count = static_cast<std::uint32_t>(records.size());
  header.record_bytes = static_cast<std::uint32_t>(record_bytes);
  return {.bytes = memory.Take(whole, kBlockBytes), .header = header, .groups = std::move(groups)};
}

void Fill(GatheredCommit& out, const std::vector<JournalRecord>& records) {
  CommitHeader& header = out.header;
  const std::size_t whole = out.bytes.size();
  const std::size_t footer_bytes = kCommitFooterBytes + (out.groups.size() * 4);
  std::byte* const base = out.bytes.mutable_bytes().data();
  std::byte* const directory = base + kCommitHeaderBytes;
  std::size_t offset = kCommitHeaderBytes + records.size() * kDirectoryEntryBytes;
  out.directory.reserve(records.size());
  for (const JournalRecord& record : records) {
    const std::uint32_t crc = StoreRecord(record, base + offset);
    const DirectoryEntry entry{.group = record.group,
                               .offset = static_cast<std::uint32_t>(offset),
                               .length = static_cast<std::uint32_t>(record.stored_size()),
                               .crc = crc};
    EncodeDirectoryEntry(entry, directory + out.directory.size() * kDirectoryEntryBytes);
    out.directory.push_back(entry);
    offset += record.stored_size();
  }
  std::memset(base + offset, 0, whole - footer_bytes - offset);
  EncodeFooter({.directory_id = header.directory_id,
                .sequence = header.sequence,
                .open_epoch = header.open_epoch,
                .blocks = header.blocks,
                .groups = out.groups},
               base + whole);
  header.directory_crc = crc32c::Value({directory, records.size() * kDirectoryEntryBytes});
  EncodeHeader(header, base);
}

}  // namespace kronika::wal

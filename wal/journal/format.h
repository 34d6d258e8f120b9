// The bytes of a group commit: constants, encoding and decoding.
//
// Pure functions; any thread. Decoding trusts no byte. Source: docs/internals/formats.md, "The
// journal".
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/buffer.h"
#include "base/disk/files.h"
#include "wal/journal/records.h"

namespace kronika::wal {

inline constexpr std::uint32_t kCommitMagic = 0x314A524B;  // "KRJ1"
inline constexpr std::uint32_t kFooterMagic = 0x464A524B;  // "KRJF"
inline constexpr std::uint16_t kJournalVersion = 1;
inline constexpr std::size_t kCommitHeaderBytes = 80;
inline constexpr std::size_t kDirectoryEntryBytes = 16;
inline constexpr std::size_t kCommitFooterBytes = 40;  // without the groups
inline constexpr std::size_t kRecordHeaderBytes = 8;
inline constexpr std::size_t kEntryHeaderBytes = 32;  // with the record's header
// What brokers send each other at once (raft/peers/peer_transport.h).
inline constexpr std::uint64_t kEntryBytesMax = std::uint64_t{64} << 20;
inline constexpr GroupId kNoGroup{0xFFFFFFFF};

enum class RecordKind : std::uint8_t {
  kEntry = 1,
  kHardState = 2,
  kTruncateFrom = 3,
  kCreated = 4,
  kRemoved = 5,
  kInstalled = 6,
  kRewritten = 7,
  kCheckpoint = 8,
  kSeal = 9,
  kOpened = 10,
};
std::string_view Name(RecordKind kind);

struct CommitHeader {
  std::uint64_t directory_id = 0;
  std::uint64_t file_number = 0;
  std::uint32_t block = 0;
  std::uint32_t blocks = 0;
  std::uint64_t open_epoch = 0;
  std::uint64_t sequence = 0;
  std::uint64_t checkpoint_id = 0;
  std::uint32_t previous_crc = 0;
  std::uint32_t record_count = 0;
  std::uint32_t record_bytes = 0;
  std::uint32_t directory_crc = 0;
  std::uint32_t crc = 0;
};

struct DirectoryEntry {
  GroupId group;
  std::uint32_t offset = 0;  // from the header's first byte
  std::uint32_t length = 0;
  std::uint32_t crc = 0;
};

struct CommitFooter {
  std::uint64_t directory_id = 0;
  std::uint64_t sequence = 0;
  std::uint64_t open_epoch = 0;
  std::uint32_t blocks = 0;
  std::vector<GroupId> groups;
};

// A record as it is written: `entry` for kEntry and kRewritten, else `body` (what follows the
// record's header).
struct JournalRecord {
  RecordKind kind = RecordKind::kSeal;
  GroupId group = kNoGroup;
  JournalEntry entry = {};
  std::string body = {};
  // What it counts for in the journal's room: a reference as much as its payload.
  std::size_t size() const {
    const bool entry_kind = kind == RecordKind::kEntry || kind == RecordKind::kRewritten;
    return entry_kind ? kEntryHeaderBytes + entry.payload_bytes()
                      : kRecordHeaderBytes + body.size();
  }
  std::size_t stored_size() const;
};

// A record as it is read.
struct RecordTruncateFrom {
  Index index;
};
struct RecordRemoved {};
struct RecordSeal {};
struct RecordOpened {};
using RecordContent =
    std::variant<JournalEntry, JournalHardState, RecordTruncateFrom, JournalCreated, RecordRemoved,
                 JournalInstalled, CheckpointMark, RecordSeal, RecordOpened>;
struct DecodedRecord {
  RecordKind kind = RecordKind::kSeal;
  GroupId group = kNoGroup;
  RecordContent content;
};

constexpr std::size_t RoundUpToBlock(std::size_t bytes) {
  return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}
// The whole commit, without its padding.
constexpr std::size_t CommitBytes(std::size_t records, std::size_t record_bytes,
                                  std::size_t groups) {
  return kCommitHeaderBytes + records * kDirectoryEntryBytes + record_bytes + groups * 4 +
         kCommitFooterBytes;
}

// Stores the header, with its checksum, which is also set in `header`.
void EncodeHeader(CommitHeader& header, std::byte* to);
// None unless magic, version, checksum and the sizes among themselves are right. Place and
// directory id are the caller's to check.
std::optional<CommitHeader> DecodeHeader(Bytes block);

void EncodeDirectoryEntry(const DirectoryEntry& entry, std::byte* to);
DirectoryEntry DecodeDirectoryEntry(const std::byte* from);

// Stores the footer so that it ends at `end`.
void EncodeFooter(const CommitFooter& footer, std::byte* end);
// The footer that ends where `bytes` end; none unless magic, size and checksum are right.
std::optional<CommitFooter> DecodeFooter(Bytes bytes);
// How long that footer says it is, which may be more than `bytes` has; 0 without its magic.
std::uint64_t ClaimedFooterBytes(Bytes bytes);

std::string EncodeBody(const JournalHardState& state);
std::string EncodeBody(const JournalCreated& created);
std::string EncodeBody(const JournalInstalled& installed);
std::string EncodeBody(const CheckpointMark& mark);
std::string EncodeBody(Index truncate_from);
// Follows the fixed part of an entry's record. Only one that is shorter than its payload is valid.
std::string EncodeBody(const PayloadReference& reference);
bool IsShorterThanPayload(const PayloadReference& reference);

// The fixed part of an entry's record.
void EncodeEntryHeader(const JournalRecord& record, std::byte* to);
void EncodeRecordHeader(RecordKind kind, std::uint8_t entry_type, GroupId group, std::byte* to);

// `bytes` is one whole record. The payload of an entry is not filled in (it is
// bytes.subspan(kEntryHeaderBytes), unless the entry has a reference).
std::optional<DecodedRecord> DecodeRecord(Bytes bytes);

}  // namespace kronika::wal

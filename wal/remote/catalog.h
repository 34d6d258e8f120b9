// Catalog: which offsets of a partition are in the bucket, and in which objects (extents). It
// follows from the partition's committed entries, and is part of its manifest.
//
//   spans:  [ 256 extents          ][ 16    ][ 16    ][1][1][1]
//                                 ▲        ▲        ▲
//           a span names only its last extent, whose trailer has the catalog before it
//
// A value; any thread. Decision 0052 has the reasons, and docs/internals/formats.md the bytes.
// 1. Spans join without gap or overlap. The first one holds the log's start.
// 2. There are at most 16 spans for each power of 16: about 80 for a million extents.
// 3. An extent that does not fit changes nothing (safety rule S1).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "wal/log/segment/aborted_index.h"
#include "wal/record_batch.h"
#include "wal/remote/object_names.h"

namespace kronika::wal {

inline constexpr std::uint32_t kTrailerBytesMax = 32 << 20;

// What it takes to name an extent's object, and to read and check its trailer.
struct ExtentObject {
  std::uint64_t nonce = 0;
  Generation generation;
  std::uint64_t claim = 0;
  std::uint32_t trailer_position = 0;
  std::uint32_t trailer_bytes = 0;
  std::uint32_t trailer_crc = 0;
  bool operator==(const ExtentObject&) const = default;
};

// One extent, or several that follow each other.
struct Span {
  std::int64_t base_offset = 0;  // may lie inside the first batch
  std::int64_t end_offset = 0;
  // Both count the bytes of batches since the chain began.
  std::uint64_t position = 0;
  std::uint64_t end_position = 0;
  std::int64_t max_timestamp = kNoTimestamp;
  std::int64_t youngest_ms = 0;  // retention counts from here, as in wal/log/expiry.h
  std::uint64_t extents = 1;
  ExtentObject last = {};
  bool operator==(const Span&) const = default;

  std::uint64_t bytes() const { return end_position - position; }
};

// A transaction whose marker lies behind the last extent.
struct UnendedTransaction {
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int64_t first_offset = 0;
  bool operator==(const UnendedTransaction&) const = default;
};

// A chain is a row of extents that began at the log's start.
enum class ChainKind : std::uint8_t {
  kTier = 0,    // replicas drop what it has, and read it from there
  kBackup = 1,  // of a compacted log, which stays whole on the brokers: only a restore reads it
};

// An uploaded extent, as the entry that commits it tells of it. The first one after a restore, a
// recovery or a claim may have no offsets. It adds no span, and shows the next restore which
// catalog counts.
struct Extent {
  RemoteFolder folder;
  std::uint64_t sequence = 0;  // of the catalog that it follows
  std::uint32_t chain = 0;     // the catalog's, or the next one, which it begins
  ChainKind kind = ChainKind::kTier;
  Span span = {};
  // Compaction had dropped records of it in favour of later ones below this offset, or the chain
  // before its own reached so far.
  std::int64_t compacted_to = 0;
  std::vector<UnendedTransaction> unended = {};  // by producer id
  bool operator==(const Extent&) const = default;

  std::string Key() const;
  void Encode(LeWriter& out) const;
  static Result<Extent> Decode(LeReader& in);
};

struct Catalog {
  struct Folder {
    RemoteFolder folder;
    std::int64_t from = 0;  // extents that end above this offset are here, or in a later folder
    bool operator==(const Folder&) const = default;
  };

  std::uint64_t sequence = 0;  // grows with each extent
  std::uint32_t chain = 0;
  std::uint32_t oldest_chain = 0;  // the objects of earlier ones are released
  ChainKind kind = ChainKind::kTier;
  bool disabled = false;          // by Disable() or Adopt(), until the next extent
  std::int64_t start_offset = 0;  // of the log; extents that end here or below are released
  std::int64_t compacted_to = 0;  // the highest of the chain's extents
  std::int64_t committed_ms = 0;  // of the last extent
  std::uint64_t claim = 0;        // these two as well
  Generation generation;          // 0 after an adoption
  // Batches below this offset have another cluster's leader epochs, and are read with this one.
  std::int64_t adopted_to = 0;
  std::int32_t adopted_epoch = 0;
  std::vector<Folder> folders = {};  // one more for each restore
  std::vector<Span> spans = {};
  std::vector<UnendedTransaction> unended = {};
  // By restores; the trailers of their extents do not list them.
  std::vector<AbortedTransaction> aborted = {};
  bool operator==(const Catalog&) const = default;

  // Where the next extent of the chain begins.
  std::int64_t end_offset() const { return spans.empty() ? start_offset : spans.back().end_offset; }
  std::uint64_t end_position() const { return spans.empty() ? 0 : spans.back().end_position; }
  // Whether replicas may lack records that only the bucket has.
  bool serves_reads() const { return kind == ChainKind::kTier && !spans.empty(); }
  // Whether the chain has the last record of every key below its end, with the marker that commits
  // it if compaction has relied on that, and reaches as far as the chain before it.
  bool is_whole() const;
  // Of the last extent of a span of this chain.
  std::string KeyOf(const Span& span) const;

  // False, and nothing has changed: it does not fit.
  bool Add(const Extent& extent, std::int64_t now_ms);
  // The log starts at `offset`, unless it starts later already.
  void Trim(std::int64_t offset);
  // Tiering was switched off. A kBackup is released. A kTier stays until the log's start has passed
  // it, because nobody knows how much of it each replica has dropped.
  void Disable();
  // A new partition takes the extents over, in the leader epoch `epoch`. Abort markers for
  // `unended` have to follow at end_offset(), in its order.
  void Adopt(std::int32_t epoch);

  std::string Encode() const;
  // kCorruption.
  static Result<Catalog> Decode(Bytes bytes);
};
// Reads under way keep the catalog that they began with.
using CatalogPtr = std::shared_ptr<const Catalog>;

}  // namespace kronika::wal

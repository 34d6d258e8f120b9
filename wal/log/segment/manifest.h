// The manifest of a partition: what is durable of it outside of the journal, at one applied index.
// It goes into the Kv store; segments are worth what it says of them and nothing else
// (SAFETY A9).
//
// Pure; used from the partition's loop. Format (little-endian; blobs are u32 length and bytes):
//
//   u32 'KPM6'   u32 CRC-32C of all that follows
//   identity, log, lists and blobs, in the order of the struct
//
// It ends with the index of aborted transactions, and blobs for share groups, catalog and mirror.
// DecodeManifest also reads 'KPM5' down to 'KPM2', each of which lacks one more of these four.
// 1. Everything in it is of the same applied index: state, offsets, lengths.
// 2. A segment's bytes beyond `bytes` do not exist for us; its side files likewise.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "wal/log/segment/aborted_index.h"
#include "wal/log/segment/epochs.h"
#include "wal/record_batch.h"

namespace kronika::wal {

// The trusted front of a side file.
struct FilePrefix {
  std::uint32_t bytes = 0;
  std::uint32_t crc = 0;  // CRC-32C over them
  bool operator==(const FilePrefix&) const = default;
};

struct SegmentManifest {
  std::int64_t base_offset = 0;
  std::uint32_t bytes = 0;  // of the .log; it ends with a whole chunk
  FilePrefix sums;
  FilePrefix index;
  FilePrefix time_index;
  std::int64_t max_timestamp = kNoTimestamp;
  std::int64_t offset_of_max_timestamp = -1;    // the last offset of the batch that has it
  std::int64_t last_time_entry = kNoTimestamp;  // the timestamp of the .timeindex's last entry
  std::int64_t first_append_time_ms = 0;        // segment.ms counts from here
  // The compaction that made it; 0: none. Its files have that in their names, or Kafka's names when
  // nothing of what it replaced is left: where both are, the former are the segment's.
  std::uint32_t compaction = 0;
  bool sparse = false;  // batches may be missing between others
  bool operator==(const SegmentManifest&) const = default;
};

struct Manifest {
  GroupId group;
  Generation generation{1};
  Incarnation incarnation;
  std::string directory;  // under the log root
  Index applied;
  Term applied_term;
  std::int64_t append_time_ms = 0;    // of the applied entry (SAFETY C11)
  std::int64_t log_start_offset = 0;  // with a catalog: the local start
  std::int64_t end_offset = 0;
  std::int64_t removal_horizon = -1;  // highest offset of a dropped tombstone or marker
  // Compacted before, below: of each key nothing is left but its last record below here.
  std::int64_t cleaned_to = 0;
  std::uint32_t compactions = 0;  // the number of the last one, the highest ever used
  std::vector<EpochStart> epochs;
  std::vector<SegmentManifest> segments;  // ascending
  std::string replica;                    // hard state and membership, encoded by raft/
  std::string producers;                  // encoded by broker/partition
  AbortedIndex aborted = {};
  std::string shares = {};   // encoded by broker/share
  std::string catalog = {};  // encoded by wal/remote
  std::string mirror = {};   // encoded by broker/partition
  bool operator==(const Manifest&) const = default;
};

// Where its batches begin, which may be before or behind the log's start.
inline std::int64_t FirstOffset(const Manifest& manifest) {
  return manifest.segments.empty() ? manifest.end_offset : manifest.segments.front().base_offset;
}

// Whether compaction may have taken anything from what it has now. The copy of a damaged segment
// has a compaction's number, too.
inline bool WasCompacted(const Manifest& manifest) {
  return manifest.compactions > 0 &&
         (manifest.cleaned_to > FirstOffset(manifest) ||
          FirstOffset(manifest) > manifest.log_start_offset ||
          std::ranges::any_of(manifest.segments, &SegmentManifest::sparse));
}

std::string EncodeManifest(const Manifest& manifest);
// kCorruption: checksum, a field, or the order of the lists is wrong; kUnsupported: another
// version.
Result<Manifest> DecodeManifest(Bytes bytes);

}  // namespace kronika::wal

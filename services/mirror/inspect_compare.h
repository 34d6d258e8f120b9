// Compares the records of a mirrored partition with those of its source.
//
// Pure; any thread. Batch headers are ignored, because leader epochs and empty batches differ.
// The two clusters compact at different times, so in a compacted topic a record may be missing on
// one side. There, the latest record of each key must be the same.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <unordered_map>

#include "services/mirror/inspect_messages.h"
#include "wal/record_reader.h"

namespace kronika::mirror::inspect {

struct RecordDigest {
  std::int64_t offset = 0;
  std::int64_t timestamp = 0;
  std::uint64_t key = 0;  // these three are hashes; 0 for null
  std::uint64_t value = 0;
  std::uint64_t headers = 0;
  bool marker = false;
};
RecordDigest DigestRecord(const wal::RecordView& record, bool marker);

// Both lists are ascending and cover the same offsets. Adds to `out`, up to the first difference.
void CompareRecords(std::span<const RecordDigest> source, std::span<const RecordDigest> copy,
                    bool compacted, VerifiedRange& out);

// The latest record of each key of one compacted partition, in both logs.
class KeyFold {
 public:
  // In the order of offsets.
  void Apply(std::span<const KeyUpdate> updates);
  // For records beyond the compared range, for which a log may have dropped the key's older ones.
  void Supersede(std::span<const KeyUpdate> updates);
  std::optional<Difference> FirstDifference() const;

 private:
  struct Latest {
    std::int64_t source = -1;  // offsets; -1: absent or deleted
    std::int64_t copy = -1;
  };
  std::unordered_map<std::uint64_t, Latest> keys_;
};

}  // namespace kronika::mirror::inspect

// What brokers ask each other to compare and repair replicas, and its bytes (rpc/calls.h).
//
// Pure; any thread. Decoding trusts nothing (kCorruption).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/model/partition_id.h"
#include "broker/rpc/calls.h"
#include "wal/log/scrub/repair.h"

namespace kronika::broker {

// The metadata image is asked for as this partition, and named as Kafka names its log.
inline constexpr PartitionId kMetadataPartition{};
inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";

inline constexpr std::uint64_t kScrubRateMin = 1 << 20;  // bytes a second

void Fields(auto& io, MaybeConst<wal::OffsetRange> auto& range) {
  io(range.from, range.to);
}

void Fields(auto& io, MaybeConst<wal::LogBounds> auto& bounds) {
  io(bounds.first, bounds.start, bounds.end, bounds.dense_from, bounds.compacted_to,
     bounds.removal_horizon);
}

struct DigestQuestion {
  PartitionId partition;
  wal::OffsetRange range = {};         // empty: only the bounds are wanted
  std::int64_t fold_end = -1;          // -1: the digest of batches
  std::uint64_t bytes_per_second = 0;  // 0: as fast as it goes
  std::uint64_t number = 0;            // a question that is asked again has the same one
  auto operator<=>(const DigestQuestion&) const = default;

  static void Fields(auto& io, auto& self) {
    io(self.partition, self.range, self.fold_end, self.bytes_per_second, self.number);
    io.Require(self.range.from >= 0 && self.range.to >= self.range.from &&
                   (self.fold_end == -1 || self.fold_end >= self.range.to),
               "malformed inter-broker message: the offsets of a digest");
  }
};

struct DigestAnswer {
  wal::LogBounds bounds = {};  // when the reading began; of the metadata `end` is its index
  std::int64_t stable_offset = 0;
  std::int64_t segment_end = 0;  // of the segment behind the range
  // None: it could not be compared. The log lacks a part of the range, or has compacted too much.
  std::optional<std::uint64_t> digest = std::nullopt;
  std::uint64_t bytes_read = 0;
  bool operator==(const DigestAnswer&) const = default;

  static void Fields(PayloadWriter& out, const DigestAnswer& self);
  static void Fields(PayloadReader& in, DigestAnswer& self);
};

struct RangeQuestion {
  PartitionId partition;
  wal::OffsetRange range;

  static void Fields(auto& io, auto& self) { io(self.partition, self.range); }
};

struct RangeAnswer : wal::FetchedRange {
  static void Fields(auto& io, auto& self) { io(self.bounds, self.next_offset, self.batches); }
};

struct Finding {
  enum class Kind : std::uint8_t { kDiffers, kDamaged, kRepaired, kNotCompared };
  Kind kind = Kind::kDiffers;
  std::string topic = {};
  std::int32_t partition = 0;
  BrokerId peer = kNoBroker;  // with whose replica the own one was compared, or repaired
  std::int64_t offset = -1;   // the first one concerned; of the metadata an index
  std::string text = {};
  bool operator==(const Finding&) const = default;

  static void Fields(PayloadWriter& out, const Finding& self);
  static void Fields(PayloadReader& in, Finding& self);
};
std::string_view Name(Finding::Kind kind);

struct CheckQuestion {
  std::uint64_t id = 0;
  bool begins = false;     // else it asks how far the check is
  std::string topic = {};  // empty: all, and the metadata
  std::uint64_t bytes_per_second = 0;

  static void Fields(auto& io, auto& self) {
    io(self.id, self.begins, self.topic, self.bytes_per_second);
  }
};

// Of one broker.
struct CheckReport {
  static constexpr std::size_t kFindingsMax = 1000;
  bool done = false;
  std::uint64_t replicas = 0;
  std::uint64_t replicas_done = 0;
  std::uint64_t bytes_read = 0;
  std::vector<Finding> findings = {};
  std::uint64_t findings_left_out = 0;
  // Beyond kFindingsMax it takes the place of a less grave one.
  void Add(Finding finding);
  bool operator==(const CheckReport&) const = default;

  static void Fields(auto& io, auto& self) {
    io(self.done, self.replicas, self.replicas_done, self.bytes_read, self.findings_left_out,
       self.findings);
  }
};

}  // namespace kronika::broker

// FitnessJudge: decides whether this broker is unfit for a part of its work, and why. It compares
// the broker's own symptoms with what its peers report, since a fault that all have is no reason
// to move anything.
//
// Pure: time is passed in. Source: decision 0058. No safety property rests on it.
// 1. Durations are counted in samples, so a process that was paused finds nothing overdue.
// 2. A write that is overdue on a nearly full disk waits for room inside the file system: the disk
//    is short, and does not hang.
// 3. A write's age is as its shard saw it. The time that this news took to arrive does not count.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/loop.h"

namespace kronika::broker {

// The numbers travel between brokers.
enum class UnfitReason : std::uint8_t {
  kSlowDisk = 0,
  kNoBucket = 1,
  kShortDisk = 2,
  kSegmentsHang = 3,
  kJournalHangs = 4,
  kCheckpointHangs = 5,
};
inline constexpr std::array kUnfitReasons = {
    UnfitReason::kSlowDisk,     UnfitReason::kNoBucket,     UnfitReason::kShortDisk,
    UnfitReason::kSegmentsHang, UnfitReason::kJournalHangs, UnfitReason::kCheckpointHangs};
inline constexpr std::array kHangReasons = {UnfitReason::kJournalHangs, UnfitReason::kSegmentsHang,
                                            UnfitReason::kCheckpointHangs};
std::string_view Name(UnfitReason reason);

// File systems refuse or delay writes some time before they report no free byte. A delayed
// write is not refused, so the disk monitor reports no shortage for it.
inline constexpr std::uint64_t kMayBeFullBelowBytes = 64 << 20;

enum class DiskResource : std::uint8_t { kBytes, kInodes, kQuota };
inline constexpr std::array kDiskResources = {DiskResource::kBytes, DiskResource::kInodes,
                                              DiskResource::kQuota};
std::string_view Name(DiskResource resource);

// What writes are waiting for.
struct DiskShortage {
  DiskResource resource = DiskResource::kBytes;
  std::string refusal;  // the path and the kernel's error

  // Completes "the disk ...".
  std::string Describe() const;
};

// What a partition suffers under a leader, from the least to the worst.
enum class Impairment : std::uint8_t { kNone, kSlow, kNoBucket, kNoWrites, kNoClients };

struct UnfitReasons {
  std::uint32_t bits = 0;

  bool any() const { return bits != 0; }
  bool Has(UnfitReason reason) const { return (bits & BitOf(reason)) != 0; }
  bool Hangs() const {
    return std::ranges::any_of(kHangReasons, [this](UnfitReason reason) { return Has(reason); });
  }
  void Set(UnfitReason reason, bool on) {
    bits = on ? bits | BitOf(reason) : bits & ~BitOf(reason);
  }
  // Adds what the broker's frames say of its disk.
  UnfitReasons WithShortDisk(bool is_short) const;
  Impairment ImpairmentOf(bool tiered) const;
  static std::uint32_t BitOf(UnfitReason reason) { return 1U << std::to_underlying(reason); }
};

// The result of a recent request to the store. The numbers travel between brokers.
enum class BucketAccess : std::uint8_t { kUnknown = 0, kWorks = 1, kFails = 2 };

// A shard's journal at one moment.
struct JournalSample {
  Instant at = {};
  std::optional<Instant> write_since = {};  // none: no write is under way
  std::uint64_t writes = 0;                 // completed

  Duration write_age() const { return at - write_since.value_or(at); }
};

// What a broker observes of itself.
struct Symptoms {
  std::vector<JournalSample> journals = {};  // the latest of each shard
  bool segment_write_overdue = false;
  bool checkpoint_overdue = false;
  std::string oldest_call = {};  // on the broker's own disks; empty: none has been open for long
  std::uint64_t free_bytes = UINT64_MAX;
  std::optional<DiskShortage> shortage = {};
  std::string bucket_problem = {};  // empty: none
  BucketAccess bucket = BucketAccess::kUnknown;

  // What a further shard has seen of its own calls. The main loop watches the space and the bucket.
  void Add(const Symptoms& shard) {
    segment_write_overdue = segment_write_overdue || shard.segment_write_overdue;
    checkpoint_overdue = checkpoint_overdue || shard.checkpoint_overdue;
    if (oldest_call.empty()) oldest_call = shard.oldest_call;
  }
};

// What a broker tells its peers.
struct FitnessReport {
  UnfitReasons reasons = {};
  std::optional<Duration> write_time = {};  // of the journal; none: it wrote too little lately
  std::string bucket_problem = {};
  BucketAccess bucket = BucketAccess::kUnknown;
  std::string oldest_call = {};               // while something hangs
  std::optional<DiskShortage> shortage = {};  // peers are not told
};
using FitnessReports = std::map<BrokerId, FitnessReport>;

// One line for an operator, with the cause and the next command.
std::string DescribeUnfit(BrokerId broker, UnfitReason reason, const FitnessReport& report);

class FitnessJudge {
 public:
  static constexpr Duration kPeriod = std::chrono::milliseconds(250);

  // Once every kPeriod.
  void AddSample(const Symptoms& own, const FitnessReports& peers, Instant now);
  const FitnessReport& report() const { return report_; }
  // The broker is unfit, or needs its peers' reports to tell.
  bool HasSymptoms() const;

 private:
  // Of a moment at which the journal was in use.
  struct WriteSample {
    Instant at;
    Duration age;  // of the write under way
    std::uint64_t write = 0;
  };
  struct JournalWrites {
    JournalSample last;
    std::deque<WriteSample> samples;
    bool are_long = false;
    std::optional<Duration> write_time;
  };
  // Follows a condition once that has lasted for some seconds.
  struct Debounced {
    bool on = false;
    Duration differs_for{};
    bool Update(bool condition);
  };

  void MeasureWrites(const Symptoms& own, Instant now);
  void MeasureJournal(const JournalSample& latest, JournalWrites& writes, Instant now) const;
  bool IsSlowerThanMost(const FitnessReports& peers) const;
  void JudgeDisk(const Symptoms& own, const FitnessReports& peers);
  void JudgeBucket(const Symptoms& own, const FitnessReports& peers, Instant now);

  FitnessReport report_;
  std::vector<JournalWrites> journals_;  // by shard
  bool writes_are_long_ = false;
  Debounced slow_, journal_hangs_, segments_hang_, checkpoint_hangs_;
  Duration alone_without_bucket_{};
  bool outage_was_shared_ = false;
  Instant bucket_doubted_until_;
};

}  // namespace kronika::broker

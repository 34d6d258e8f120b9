// ConsumerPriority: slows producers while the broker itself keeps their consumers from following
// them (docs/decisions/0087).
//
// Records are *recent* if they were appended in about the last ten seconds. A consumer that misses
// them in memory waits for the disk and for turns of the loop, and producers can saturate both. Its
// partition is then *behind*. All such partitions of one loop share a *credit* of bytes.
//
// On the partitions' loop.
// 1. Batches use up credit, and wait for more, only in partitions that are behind, and only while
//    recent records are being read from a segment, and for as long again, up to kGapMax. So a
//    consumer that stops fetching delays nobody, and neither does a consumer of old records.
// 2. A read earns at most half of what it delivers, so its consumer gains on the producers.
// 3. The credit also grows by kBytesPerSecondMin, so a read that hangs stops nobody.
// 4. Credit is offered in the order of arrival.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "base/ids.h"
#include "base/log.h"
#include "base/rarely.h"
#include "base/scope.h"

namespace kronika::broker {

// Finds the recent records of one partition, from the ends that its consumers' reads have seen.
class RecentRecords {
 public:
  static constexpr Duration kPeriod = std::chrono::seconds(10);

  // Returns the first recent offset. Records from there on are younger than four periods. While the
  // partition is read regularly, they include all of the last period.
  std::int64_t OnRead(std::int64_t end_offset, Instant now);

 private:
  std::int64_t first_recent_ = -1;  // before the first read
  std::int64_t next_first_recent_ = -1;
  Instant period_began_;
};

class ConsumerPriority {
 public:
  static constexpr double kCreditBytesMax = 4 << 20;
  static constexpr double kBytesPerSecondMin = 4 << 20;
  // A fetch of many partitions may take several seconds to come back to one of them.
  static constexpr Duration kBehindFor = std::chrono::seconds(10);
  // The gap between two fetches that is bridged. All waiting batches would otherwise pass in it.
  static constexpr Duration kGapMax = std::chrono::milliseconds(500);

  // A read of recent records from a segment is under way until this object is destroyed.
  using PendingRead = std::shared_ptr<const void>;

  ConsumerPriority(Loop& loop, Log& log) : log_(log), scope_(loop) {}

  PendingRead BeginRead(GroupId partition);
  // Before the read's PendingRead ends.
  void OnDelivered(std::size_t bytes);
  // Whether a producer's batch may be appended now. If so, it is charged.
  bool Admit(GroupId partition, std::size_t bytes);
  // `resume` runs once, when a batch would be admitted, and never inside this call.
  void Wait(Thunk resume);

 private:
  std::size_t pending_reads() const { return static_cast<std::size_t>(reads_.use_count()) - 1; }
  bool IsLimiting() const { return pending_reads() > 0 || scope_.Now() < limits_until_; }
  void AddCredit(double bytes);
  bool HasCredit();
  void ScheduleOffer();
  void OfferCredit();

  Log& log_;
  const PendingRead reads_ = std::make_shared<char>();  // each read has a copy
  std::map<GroupId, Instant> behind_until_;
  Instant next_sweep_;
  Instant reading_since_;  // the time of reading from here on is not yet in `limits_until_`
  Instant limits_until_;
  double credit_bytes_ = kCreditBytesMax;
  Instant refilled_at_;
  std::deque<Thunk> waiting_;
  bool offering_ = false;
  Rarely logged_{std::chrono::minutes(10)};
  Scope scope_;
};

}  // namespace kronika::broker

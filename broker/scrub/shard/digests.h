// Digests: those of this shard's replicas, made for whoever asks, and those of other brokers.
//
// On the shard's loop.
// 1. A digest may take minutes. Its question is answered with kBusy after kHold, and is asked
//    again; a reading that nobody has asked about for kForget ends.
// 2. The readings with a rate share one schedule with those of the other shards, so together they
//    stay within the highest rate.
// 3. Damage that a reading finds is repaired, and the range is read again.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "base/scope.h"
#include "broker/scrub/shard/segment_repairs.h"
#include "broker/scrub/shard/state_comparison.h"

namespace kronika::broker {

class Digests {
 public:
  static constexpr Duration kHold = std::chrono::seconds(2);
  static constexpr Duration kForget = std::chrono::seconds(10);
  static constexpr std::size_t kReadingsMax = 256;

  // A question, with the broker that asks it.
  using Key = std::pair<BrokerId, DigestQuestion>;

  Digests(const ScrubEnvironment& environment, SegmentRepairs& repairs);

  // Of the replica on broker `at`, which may be this one; `done` does not run once `owner` has
  // expired. kUnavailable: it is not open there; kCorruption: it is damaged, and not repaired.
  void Ask(BrokerId at, DigestQuestion question, Lifetime::Watch owner,
           Callback<DigestAnswer> done);
  // For other brokers, about the replica here.
  void Answer(const Key& key, Callback<DigestAnswer> done);
  void AnswerState(const StateDigestRequest& request, Callback<StateDigest> done);
  std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  struct Reading;
  using ReadingPtr = std::shared_ptr<Reading>;

  void AskAgain(BrokerId at, const DigestQuestion& question, Lifetime::Watch owner,
                Callback<DigestAnswer> done);
  void Wait(const ReadingPtr& reading, Duration time);
  void ReadLog(const ReadingPtr& reading);
  void ReadImage(const ReadingPtr& reading);
  void OnRead(const ReadingPtr& reading, GroupId group, const Result<std::uint64_t>& digest);
  void End(const ReadingPtr& reading, Result<DigestAnswer> result);
  wal::ReadPace PaceOf(const ReadingPtr& reading);

  const ScrubEnvironment& environment_;
  SegmentRepairs& repairs_;
  std::map<Key, ReadingPtr> readings_;
  std::uint64_t next_number_;
  std::uint64_t bytes_read_ = 0;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker

// SharePartition: one share group in one partition, at the leader. It gives InFlightRecords the
// log, the clock and the writer, and has the fetches that wait.
//
// On the shard's loop. A pointer to it is good for one turn. Invariants:
// 1. While there is something to hand out, the fetch that has waited longest was woken. When that
//    one leaves, the next is.
// 2. One read is under way at a time, for all fetches. What was slow to get is kept for a few
//    seconds, within a bound for the whole shard.
// 3. Records that the bucket does not give step aside for the others (safety rule S6).
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <span>
#include <string>

#include "base/scope.h"
#include "broker/share/dead_letter_sender.h"
#include "broker/share/in_flight_records.h"
#include "broker/share/share_writer.h"

namespace kronika::broker {

class SharePartition;

// A fetch's place at one SharePartition.
class ShareWaiter {
 public:
  ShareWaiter() = default;
  ShareWaiter(const ShareWaiter&) = delete;
  ShareWaiter& operator=(const ShareWaiter&) = delete;
  virtual ~ShareWaiter() { Leave(); }

  // There may be records, or the SharePartition has ended. It must not call back inside the call.
  virtual void Wake() = 0;
  void Leave();

 private:
  friend class SharePartition;
  SharePartition* partition_ = nullptr;
  std::list<ShareWaiter*>::iterator place_;
};

// What the share groups of one partition have in common.
struct ShareContext {
  ShareEnvironment& broker;
  ShareHost& host;
  ShareWriter& writer;
  std::int64_t unfinished = 0;  // records of all groups
  Instant paused_until = {};    // nothing is handed out before, as leadership is about to move
  std::function<void(const std::string& group)> on_first_change = nullptr;  // since TakeChanges
};

class SharePartition {
 public:
  // Of all groups in one partition: 14 MiB of the manifest at worst.
  static constexpr std::int64_t kUnfinishedMax = 500'000;

  struct Acquisition {
    KafkaError error = KafkaError::kNone;  // the log could not be read
    bool more_soon = false;                // a read is under way
    AcquiredRecords records = {};
  };

  SharePartition(ShareContext& context, std::string group, const ShareGroupState& state);
  ~SharePartition();
  SharePartition(const SharePartition&) = delete;
  SharePartition& operator=(const SharePartition&) = delete;

  // About how many records could be handed out now.
  std::int64_t Backlog();
  // The caller has had the leader confirmed (safety rule Q4), and takes the records back unless
  // it answers with them (Q5).
  Acquisition Acquire(Holder holder, ShareBudget& budget);
  void TakeBack(Holder holder, std::span<const AcquiredRecords::Range> records);
  // `done` runs when they are committed, perhaps inside the call. kInvalidRecordState, and nothing
  // has changed: `holder` does not hold them all, or the group may not renew.
  void Acknowledge(Holder holder, std::span<const ShareAck> acks, ShareDone done);
  void ReleaseAll(Holder holder);
  void ExtendLocks(Holder holder, Duration by) { records_.ExtendLocks(holder, by); }
  // It keeps the place that it has.
  void Join(ShareWaiter& waiter);

  // The rest is for ShareLeader.
  void WakeNext();
  void OnLogStart();
  void TakeChanges();
  std::int64_t unfinished() const { return told_.unfinished; }
  std::int64_t locked() const { return records_.locked(); }

 private:
  friend class ShareWaiter;
  // This object's part of the sums in ShareContext and ShareCounts.
  struct Told {
    std::int64_t unfinished = 0;
    std::int64_t locked = 0;
    std::int64_t waiting = 0;
    std::int64_t dead_letters = 0;
    std::int64_t stopped = 0;
  };

  InFlightRecords::Time time() const { return {scope_.Now(), context_.host.AgreedWallMs()}; }
  std::int64_t room() const { return kUnfinishedMax - context_.unfinished; }
  const metadata::ShareSettings& Settings();
  WindowRules Rules();
  // It may end inside the call.
  void StartRead(const ShareBudget& budget);
  void OnRead(std::int64_t offset, const ShareRead& read);
  // A read gave nothing. True: the next one is of a later offset.
  bool PassOverUnreadable(std::int64_t offset, KafkaError error);
  void OnWindow(ReadWindow window);
  void EndRead();
  void SetWindowBytes(std::size_t bytes);
  void DropWindow();
  // After each change of the records.
  void Settle();
  Told Counted() const;
  void Tell(Told now);
  void OnTimer();

  ShareContext& context_;
  const std::string group_;
  const ShareEpoch epoch_;
  metadata::ShareSettings settings_;
  std::optional<Index> settings_of_;  // that image
  InFlightRecords records_;
  DeadLetterSender dead_letters_;
  std::list<ShareWaiter*> waiters_;  // oldest first
  std::int64_t log_start_ = 0;
  bool has_changes_ = false;
  Told told_;

  std::optional<ReadWindow> window_;
  WindowRules window_rules_;
  std::size_t window_bytes_ = 0;         // as counted for the broker
  std::optional<Instant> window_until_;  // none: it was quick to get, and is not kept
  bool window_is_new_ = false;
  bool reading_ = false;
  bool in_start_read_ = false;
  KafkaError read_error_ = KafkaError::kNone;
  Instant read_again_at_;
  std::optional<Instant> awaits_bucket_since_;  // without one read from there that gave records
  std::size_t record_bytes_ = 1024;             // on average, in the last read

  TimerId timer_;
  std::optional<Instant> timer_at_;
  Scope scope_{context_.broker.loop};
};

}  // namespace kronika::broker

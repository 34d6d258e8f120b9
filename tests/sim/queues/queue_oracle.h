// QueueOracle: what share consumers were given and what they acknowledged, and whether the brokers
// keep their word. A queue is one partition as one share group sees it; each reset or deletion
// begins a new pass over it.
//
// 1. A record ends only because it was accepted, has a dead letter, or is gone from the log.
// 2. No fetch that began after a confirmed accept or reject gets that record in the same pass.
// 3. In one term a record has one holder, whose acknowledgement is taken while its lock lasts.
// 4. No marker is acquired, and by a read_committed group only what is committed.
// 5. Nothing comes before its delivery time, its group's delay, or the end of its back-off.
// 6. A group that begins at `latest` is owed all that was written after its first answer.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/share/share_state.h"
#include "proto/kafka/share_fetch.h"
#include "tests/sim/clients/cluster_client.h"
#include "tests/sim/oracles/transaction_oracle.h"
#include "wal/record_reader.h"

namespace kronika::sim {

// The key of a record that has the header kronika-expires-at.
inline constexpr const char* kExpiringKey = "expiring";
inline constexpr const char* kDeliverAtHeader = "kronika-deliver-at";

enum class AckType : std::int8_t { kGap, kAccept, kRelease, kReject, kRenew };

struct ShareGroupPlan {
  std::string name;
  std::vector<std::string> topics;
  bool latest = false;
  bool read_committed = false;
  bool dead_letters = false;  // without them, the delivery limit is out of reach
  bool copies_records = false;
  std::int32_t lock_ms = 0;
  std::int32_t locks_max = 0;
  std::int32_t delivery_limit = 0;
  std::int64_t backoff_ms = 0;
  std::int64_t backoff_max_ms = 0;
  std::int64_t delay_ms = 0;
  std::int64_t unfinished_max = 0;
};

// A share session. A client learns late that its connection is lost, so what contradicts a lock is
// a violation only once the session proves to have lived on.
struct LockOwner {
  std::string name;
  BrokerId broker;
  std::string contradiction = {};
  Instant contradicted_at = {};
};

struct RecordLock {
  LockOwner* owner = nullptr;
  std::int32_t term = -1;
  Instant until = {};  // it lasts at least so long
  std::int16_t deliveries = 0;
};

struct RecordHistory {
  RecordLock lock;
  int accepts = 0;  // that were sent and not refused
  int rejects = 0;
  std::optional<Instant> ended;  // when the first of those was confirmed
  RecordLock released;           // the lock that the last confirmed release ended
  Instant released_at;
  std::int64_t not_before_ms = 0;
};

struct QueuePass {
  std::optional<std::int64_t> from;  // records are owed from here on; none: not known yet
  std::optional<broker::ShareEpoch> epoch = {};
  std::map<std::int64_t, RecordHistory> records = {};
  broker::RangeMap<bool> done = {};  // on some replica, while its log had them
};

struct Queue {
  const ShareGroupPlan& group;
  const TransactionalLog& log;
  std::deque<QueuePass> passes;

  std::string Describe() const;
};

// What no answer tells.
class BrokerInsight {
 public:
  struct Leadership {
    std::int32_t term = -1;  // -1: the broker does not lead the partition
    std::int64_t end = -1;
    std::optional<broker::ShareEpoch> epoch = {};  // of the group's applied state
  };
  virtual ~BrokerInsight() = default;
  virtual Leadership LeadershipOf(BrokerId broker, const Queue& queue) = 0;
  virtual bool AllHaveConfigsOf(const std::string& group) = 0;
  // The largest error that a broker's clock has had, of those that the others tolerate.
  virtual std::int64_t ClockErrorMs() = 0;
};

// One request's part about one queue.
struct QueueExchange {
  struct Ack {
    AckType type;
    RecordLock lock;
  };
  Queue& queue;
  LockOwner& owner;
  Instant sent;
  std::int64_t sent_ms = 0;
  std::int32_t term = -1;  // in which the broker led from the request to its answer
  std::map<std::int64_t, Ack> acks = {};
};

struct DeadLetter {
  std::int64_t offset = -1;
  std::int64_t deliveries = 0;
  std::optional<std::string> value = {};
};

class QueueOracle {
 public:
  QueueOracle(ClientWorld& world, TransactionOracle& transactions)
      : world_(world), transactions_(transactions) {}

  void set_insight(BrokerInsight& insight) { insight_ = &insight; }
  BrokerInsight& insight() { return *insight_; }

  QueueExchange Asked(Queue& queue, LockOwner& owner, const std::map<std::int64_t, AckType>& acks);
  // The session of a request that was sent at `sent` was there.
  void Lives(const LockOwner& owner, Instant sent);
  // Comes before the next two.
  void Answered(QueueExchange& exchange);
  void Acknowledged(const QueueExchange& exchange, kafka::KafkaError error);
  // Returns the acquired offsets, and whether each has a record.
  std::map<std::int64_t, bool> Fetched(const QueueExchange& exchange,
                                       const kafka::ShareFetchResponsePartition& answer);

  // A replica whose log begins at `log_start` has applied this state.
  void Applied(Queue& queue, const broker::ShareGroupState& state, std::int64_t log_start);
  // In the end, when the fate of each transaction is known: first all letters, then each queue.
  void Lettered(const Queue& queue, const DeadLetter& letter);
  void CheckEnded(const Queue& queue);

 private:
  void Wrong(const Queue& queue, std::int64_t offset, const std::string& what) const;
  void Acquired(const QueueExchange& exchange, std::int64_t offset, std::int16_t deliveries);
  void CheckRecord(const Queue& queue, const wal::BatchHeader& batch,
                   const wal::RecordView& record);
  void CheckNotBefore(const Queue& queue, std::int64_t offset, std::int64_t time_ms,
                      std::string_view what);
  bool MayHaveEnded(const Queue& queue, const QueuePass& pass, std::int64_t offset,
                    const TransactionalWrite& write) const;

  ClientWorld& world_;
  TransactionOracle& transactions_;
  BrokerInsight* insight_ = nullptr;
  std::set<std::pair<std::string, std::int64_t>> letters_;  // by Queue::Describe()
};

}  // namespace kronika::sim

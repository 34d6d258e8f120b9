// TransactionCoordinator: the leader's state machine over one partition of __transaction_state.
// Calls and time go in; records, answers and orders for markers come out. transitions.h has the
// protocol's rules; this class has their order.
//
// Pure. It lives while its replica serves as the leader of one term.
// 1. One proposal of an id is under way. Calls wait in order for it, and for a decision's markers;
//    those that waited together share the next batch.
// 2. Markers are ordered only for a decision that is committed (safety rule T4).
// 3. A new coordinator orders the markers of every decision again, and a transaction is complete
//    only after its last marker (T7).
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordinator/transaction/transaction_map.h"
#include "broker/coordinator/transaction/transitions.h"

namespace kronika::broker {

struct TransactionOptions {
  std::int64_t abort_interval_ms = 10'000;
  std::int64_t id_expiration_ms = 604'800'000;
  std::int64_t id_check_interval_ms = 3'600'000;
  // A call gets kConcurrentTransactions after one to two times this wait, or as one too many.
  std::int64_t wait_ms = 1000;
  std::size_t waiting_max = 1000;  // of one id
  // From this size of the map on new ids are refused, and from twice of it new partitions.
  std::size_t map_bytes_max = 64 << 20;
};

struct TransactionCounters {
  std::uint64_t commits = 0;
  std::uint64_t aborts = 0;
  std::uint64_t timeouts = 0;
  std::uint64_t resumed = 0;  // decisions of an earlier coordinator
};

struct TransactionGauges {
  std::size_t ids = 0;
  std::size_t open = 0;
  std::size_t markers_pending = 0;
  std::int64_t oldest_ms = 0;
  std::int64_t overdue_ms = 0;  // the longest time that one is open after its timeout or decision
};

// How far a coordinator's commits are. If two of these have the same epoch and decisions, it has
// decided no commit in between.
struct CommitProgress {
  std::int32_t epoch = 0;
  std::uint64_t decisions = 0;                 // of all coordinators that share the counters
  bool deciding = false;                       // a commit waits, or its decision is not applied yet
  std::set<std::string> unmarked_topics = {};  // they lack the marker of a decided commit
};

class TransactionCoordinator {
 public:
  // `applied` and `counters` outlive it. `epoch` goes into its markers.
  TransactionCoordinator(const TransactionMap& applied, TransactionOptions options,
                         TransactionCounters& counters, std::int32_t epoch, CoordinatorTime now);

  void Call(Ticket ticket, const std::string& id, TransactionCall call, CoordinatorTime now);
  // The proposal is committed, and the map has it.
  void OnApplied(std::uint64_t proposal, CoordinatorTime now);
  // The proposal is not in the log.
  void OnRefused(std::uint64_t proposal, KafkaError error, CoordinatorTime now);
  // These partitions have the id's marker, or are deleted.
  void OnMarked(const std::string& id, const std::vector<PartitionId>& partitions,
                CoordinatorTime now);
  // -1: there is none to be had now.
  void OnProducerId(const std::string& id, std::int64_t producer_id, CoordinatorTime now);
  void Tick(CoordinatorTime now);
  // When Tick is due, by the steady clock.
  std::int64_t NextDeadline() const;
  TransactionOutput Take() { return std::exchange(output_, {}); }

  bool HasMarker(std::string_view id, PartitionId partition) const;
  CommitProgress Commits() const;
  void AddTo(TransactionGauges& gauges, CoordinatorTime now) const;

 private:
  struct Waiting {
    Ticket ticket = 0;
    TransactionCall call;
    std::int64_t since_ms = 0;
  };
  // A transaction from its first record to its last. Times are the steady clock's.
  struct Open {
    std::int64_t since_ms = 0;
    std::int64_t due_ms = 0;  // its timeout, or its decision if that came first
    bool timed_out = false;
    std::optional<std::set<PartitionId>> unmarked = {};  // from the decision on
  };
  // An id with an open transaction, or with anything under way.
  struct Busy {
    std::list<Waiting> waiting;
    std::optional<Open> open;
    bool writing = false;
    bool awaits_producer_id = false;
    std::int64_t fresh_producer_id = -1;
  };
  struct Write {
    std::string id;
    std::vector<TransactionAnswer> answers = {};
    bool completes = false;
    bool commits = false;
  };

  // Does all that the id's state allows now. Its Busy may be gone afterwards.
  void Advance(const std::string& id, CoordinatorTime now);
  void TakeCalls(Busy& busy, std::vector<StoredTransaction>& states, Write& write,
                 CoordinatorTime now);
  void Propose(Write write, std::vector<StoredTransaction> states);
  void OrderMarkers(const std::string& id, const StoredTransaction& decided, Open& open,
                    CoordinatorTime now);
  void FailWaiting(Busy& busy, KafkaError error, std::int64_t since_ms_max);
  void LookAgainSoon(CoordinatorTime now);
  void FindTimedOut(CoordinatorTime now);
  void ExpireIds(CoordinatorTime now);

  const TransactionMap& applied_;
  const TransactionOptions options_;
  TransactionCounters& counters_;
  const std::int32_t epoch_;
  std::map<std::string, Busy, std::less<>> busy_;
  std::map<std::uint64_t, Write> writes_;
  std::uint64_t last_proposal_ = 0;
  TransactionOutput output_;
  std::int64_t look_ms_;  // at calls that wait, and at what failed
  std::int64_t abort_ms_;
  std::int64_t expiry_ms_;
  std::string expiry_from_;  // the id at which the check goes on
};

}  // namespace kronika::broker

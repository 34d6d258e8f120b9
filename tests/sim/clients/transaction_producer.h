// TransactionalProducer: the requests of one transactional id, in either version of the protocol.
// It tells the oracle what it does; its user decides what that is.
//
// One thread, on the clients' loop. In the first version transactions share an epoch, so a request
// that comes late could hit the next one. After any doubt this producer therefore asks for a new
// epoch, and it repeats old requests only when their epoch is over.
//
// Source: KIP-98, KIP-360, KIP-890.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/oracles/transaction_oracle.h"

namespace kronika::sim {

// The topic that offsets are committed for, and that consumer groups subscribe to.
inline constexpr const char* kMainTopic = "ta";
inline constexpr std::int32_t kMainPartitions = 3;

struct TransactionalPlan {
  std::string name;  // of the client
  std::string id;
  bool second_version = false;
  std::int32_t timeout_ms = 0;
};

class TransactionalProducer {
 public:
  using Then = std::function<void(bool ok)>;

  TransactionalProducer(ClientWorld& world, TransactionOracle& oracle, TransactionalPlan plan);

  // Whether Begin() may be called; if not, Init() comes first.
  bool ready() const { return ready_; }
  void Init(const Then& then);
  void Begin();
  // Names the partition to the coordinator, where the protocol needs that. Write() does so too.
  void Add(const TransactionalLog& log, const Then& then);
  // Sends one batch. A transaction has at most five, which may be under way together.
  void Write(TransactionalLog& log, const Then& then);
  void SendOffset(OffsetHistory& history, const Then& then);
  // A commit needs every write acknowledged. An abort may overtake them.
  void End(bool commit, const Then& then);
  // Sends a request of an earlier epoch again, on another connection.
  void RepeatOldRequest();
  // From now on a request that fails is not sent again.
  void GiveUpAtOnce() { attempts_ = 1; }

  // Whether a request of this transaction may still come late.
  bool in_doubt() const { return in_doubt_; }
  BrokerId coordinator() const { return caller_.BrokerOf(coordinator_); }
  const TransactionalPlan& plan() const { return plan_; }
  const std::string& last_failure() const { return caller_.last_failure(); }

 private:
  struct OldRequest {
    broker::ProducerAndEpoch producer;
    std::function<void()> repeat;
  };
  // A request with this producer's ids and epoch.
  template <class Request>
  Request Stamped() const;
  template <class Request>
  void Send(Call<Request> call, SimCaller::Answered<Request> done);
  void TakeEpoch(broker::ProducerAndEpoch producer);
  void Produce(TransactionalLog& log, const Then& then);
  void CommitOffset(OffsetHistory& history, const Then& then);

  ClientWorld& world_;
  TransactionOracle& oracle_;
  const TransactionalPlan plan_;
  const Target coordinator_;
  SimCaller caller_;
  SimCaller repeater_;
  broker::ProducerAndEpoch producer_;
  Transaction* transaction_ = nullptr;
  std::map<Target, std::int32_t> sequences_;
  std::set<Target> added_;
  std::deque<OldRequest> old_requests_;
  int attempts_ = 12;
  int under_way_ = 0;
  bool ready_ = false;
  bool in_doubt_ = false;
};

}  // namespace kronika::sim

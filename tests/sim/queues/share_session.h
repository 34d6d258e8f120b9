// SimShareSession: one share session of a member at one broker, from its opening to its first
// failure. It tells the oracle what it does; its user decides what that is.
//
// One thread, on the clients' loop; one request at a time. It is destroyed only when that loop runs
// no more.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "tests/sim/queues/queue_oracle.h"

namespace kronika::sim {

using QueuesById = std::map<LogId, Queue*>;
using ShareAcks = std::map<LogId, std::map<std::int64_t, AckType>>;

struct ShareFetchPlan {
  QueuesById queues;
  ShareAcks acks = {};  // with a renewal among them no records are asked for
  std::int32_t wait_ms = 0;
  std::int32_t records_max = 1;
  std::int32_t bytes_max = 1 << 20;
  bool record_limit = false;  // where the version has it
};

class SimShareSession {
 public:
  // `ok`: neither the request nor one of its partitions has failed.
  using Then = std::function<void(bool ok)>;
  struct Identity {
    std::string group;
    std::string member;
    BrokerId broker;
    std::int16_t version = 2;
  };

  SimShareSession(ClientWorld& world, QueueOracle& oracle, Identity identity);

  // The first one opens the session.
  void Fetch(const ShareFetchPlan& plan, const Then& then);
  void Acknowledge(const ShareAcks& acks, const Then& then);
  void Close(const ShareAcks& acks, const Then& then);
  // Nothing is called back any more. The connections may outlive the member's next opening.
  void Abandon();
  // The record stays locked, and is never acknowledged.
  void Forget(const LogId& log, std::int64_t offset) { held_[log].erase(offset); }

  bool ended() const { return ended_; }
  bool opened() const { return epoch_ > 0; }
  const Identity& identity() const { return identity_; }
  // Acquired and not acknowledged yet; false: the offset has no record.
  const std::map<LogId, std::map<std::int64_t, bool>>& held() const { return held_; }

 private:
  using Exchanges = std::map<LogId, QueueExchange>;

  template <class Request>
  void Send(SimClient& client, Request request, const ShareAcks& acks, const Then& then);
  template <class Response>
  bool TakeAnswer(Exchanges& exchanges, const Response& answer);
  bool TakeRecords(const LogId& log, const QueueExchange& exchange,
                   const kafka::ShareFetchResponsePartition& answer);
  bool TakeOutcome(const QueueExchange& exchange, kafka::KafkaError error);
  void Trace(std::string_view message, const std::function<std::string()>& json) const;

  ClientWorld& world_;
  QueueOracle& oracle_;
  const Identity identity_;
  LockOwner owner_;
  SimClient client_;
  SimClient second_client_;  // franz-go acknowledges on a connection of its own
  std::int32_t epoch_ = 0;
  bool ended_ = false;
  QueuesById queues_;  // all that it has ever named
  QueuesById fetched_;
  std::map<LogId, std::map<std::int64_t, bool>> held_;
};

}  // namespace kronika::sim

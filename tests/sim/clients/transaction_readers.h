// The clients that look at what transactions wrote, and show it to the oracle.
//
// One thread, on the clients' loop.
#pragma once

#include <string>

#include "proto/kafka/fetch.h"
#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/oracles/transaction_oracle.h"

namespace kronika::sim {

// Follows one partition with read_committed. It changes between leader and followers, and seeks
// back now and then, also into the middle of a transaction.
class CommittedReader {
 public:
  CommittedReader(ClientWorld& world, TransactionOracle& oracle, const TransactionalLog& log);

  void Start() { Fetch(); }
  // Seeks back no more.
  void Finish() { finishing_ = true; }
  const TransactionalLog& log() const { return log_; }
  std::int64_t next() const { return next_; }

 private:
  void Fetch();
  void Take(const kafka::FetchResponsePartition& answer);
  void CheckOutOfRange(std::int64_t log_start);

  ClientWorld& world_;
  TransactionOracle& oracle_;
  const TransactionalLog& log_;
  SimCaller caller_;
  BrokerId broker_ = kNoBroker;
  std::int64_t next_ = 0;
  bool at_end_ = false;
  bool finishing_ = false;
};

// Fetches one offset of a group again and again, with and without require_stable.
class OffsetReader {
 public:
  OffsetReader(ClientWorld& world, TransactionOracle& oracle, OffsetHistory& history);

  void Start() { Fetch(); }
  // Asks only for the stable offset from now on.
  void Finish() { finishing_ = true; }
  bool settled() const { return settled_; }
  std::string Describe() const;

 private:
  void Fetch();

  ClientWorld& world_;
  TransactionOracle& oracle_;
  OffsetHistory& history_;
  SimCaller caller_;
  bool finishing_ = false;
  bool settled_ = false;
};

}  // namespace kronika::sim

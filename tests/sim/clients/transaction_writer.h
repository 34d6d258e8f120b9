// TransactionWriter: an application that writes records and offsets in transactions, by the seed.
// It commits, aborts, aborts with requests under way, and dies with a transaction open.
//
// One thread, on the clients' loop. Two writers with one transactional id make zombies of each
// other. After Finish() a writer has to get one more commit through, and may leave a last
// transaction to its timeout.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "tests/sim/clients/transaction_producer.h"

namespace kronika::sim {

struct WriterPlan {
  TransactionalPlan producer;
  bool shares_id = false;
  std::vector<TransactionalLog*> logs;
  OffsetHistory* offsets = nullptr;
};

class TransactionWriter {
 public:
  TransactionWriter(ClientWorld& world, TransactionOracle& oracle, WriterPlan plan);

  void Start();
  void Finish() { finishing_ = true; }
  bool settled() const { return settled_; }
  std::string Describe() const;

 private:
  TransactionalProducer& producer() { return lives_.back(); }
  void Next();
  void Fill();
  void CommitPlainOffset();
  void Decide();
  void End(bool commit);
  void Die();

  ClientWorld& world_;
  TransactionOracle& oracle_;
  WriterPlan plan_;
  SimCaller caller_;
  std::deque<TransactionalProducer> lives_;  // earlier ones may still have requests under way
  bool finishing_ = false;
  bool committed_last_ = false;
  bool settled_ = false;
};

}  // namespace kronika::sim

// TransactionLoad: the topics, writers, readers and consumer groups of `kronika-sim transactions`,
// and the operator who deletes a topic again and again.
//
// One thread, on the clients' loop. It is destroyed only when that loop runs no more.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "tests/sim/clients/consumer.h"
#include "tests/sim/clients/transaction_readers.h"
#include "tests/sim/clients/transaction_writer.h"

namespace kronika::sim {

class TransactionLoad {
 public:
  explicit TransactionLoad(ClientWorld& world);

  // What a full run has to count above 0.
  static std::vector<std::string> RequiredCounts();

  void Start();
  void Finish();
  // Every writer has committed once more, no coordinator has an open transaction, offsets are
  // stable, and the groups have dealt out all partitions.
  bool settled() const;
  std::string Describe() const;
  // One for each partition that transactions write to.
  const std::deque<CommittedReader>& readers() const { return readers_; }
  const std::deque<TransactionalLog>& logs() const { return logs_; }
  TransactionOracle& oracle() { return oracle_; }

  // For schedules: a producer with an id of its own.
  TransactionalProducer& NewProducer(bool second_version);
  // A new group, whose offset is fetched from now on.
  OffsetHistory& NewOffsets(const std::string& name);
  // Asks for a new topic whose only replica is on `broker`. Follow() it once it is there.
  TransactionalLog& NewLog(BrokerId broker);
  void Follow(const TransactionalLog& log);
  TransactionalLog& main_log() { return logs_.front(); }
  // So many idempotent producers write one batch each.
  void SendCrowd(const TransactionalLog& log, int producers);

 private:
  void Create(const TransactionalLog& log);
  void Delete(const TransactionalLog& log);
  void StartWriters();
  void StartConsumers();
  void AwaitCoordinator(std::int32_t broker);

  ClientWorld& world_;
  TransactionOracle oracle_;
  SimCaller admin_;
  std::deque<TransactionalLog> logs_;
  std::deque<OffsetHistory> offsets_;
  std::deque<TransactionWriter> writers_;
  std::deque<TransactionalProducer> scheduled_;
  std::deque<CommittedReader> readers_;
  std::deque<OffsetReader> offset_readers_;
  std::deque<ConsumerGroupModel> groups_;
  std::deque<SimConsumer> consumers_;
  int topics_changing_ = 0;
  bool finishing_ = false;
  bool coordinators_rest_ = false;
  std::string open_transaction_;  // that a coordinator listed last
};

}  // namespace kronika::sim

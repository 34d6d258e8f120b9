// TransactionalProducer: one transactional id, one request at a time, in either version of the
// protocol.
//
// One thread at a time; blocking, through a Cluster that the caller owns.
// 1. A request that may heal is repeated, for as long as a transaction may last.
// 2. Only a transaction that ended well hands its epoch on. Otherwise Begin() takes the id over
//    anew, which aborts what is left open.
// 3. The first version does so also after a request without an answer: that request may still
//    arrive, and with the same epoch it would hit the next transaction.
// Source: KIP-98, KIP-890.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/transactions.h"
#include "wal/record_builder.h"

namespace kronika::client {

struct TransactionalOptions {
  std::string id;
  bool second_version = true;
  Milliseconds timeout{60'000};  // of a transaction
};

class TransactionalProducer {
 public:
  using Records = std::map<TopicPartition, std::vector<wal::NewRecord>>;
  using BaseOffsets = std::map<TopicPartition, std::int64_t>;

  TransactionalProducer(Cluster& cluster, TransactionalOptions options);

  // After an error of any call, this is the next one.
  Status Begin();
  // One batch to each partition; returns when all are acknowledged.
  Result<BaseOffsets> Send(const Records& records);
  Status SendOffset(Coordinator& group, const TopicPartition& where, std::int64_t offset);
  // After an error the transaction may have ended either way.
  Status End(bool commit);

 private:
  using Batches = std::map<TopicPartition, Slice>;

  Status Repeat(const std::function<Status()>& attempt);
  template <class Request, class ErrorOf>
  Result<typename Request::Response> Call(Coordinator& coordinator, Request request,
                                          ErrorOf error_of);
  Status AddPartitions(const Records& records);
  std::int32_t LeaderOf(const TopicPartition& where);
  Status SendMissing(const Batches& batches, BaseOffsets& stored);

  Cluster& cluster_;
  const TransactionalOptions options_;
  Coordinator coordinator_;
  ProducerIdentity identity_;
  bool ended_well_ = false;
  bool answer_lost_ = false;
  std::map<TopicPartition, std::uint32_t> sent_;  // records in this epoch
  std::map<std::string, TopicInfo> topics_;
};

}  // namespace kronika::client

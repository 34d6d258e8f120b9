// What the command line asks about transactions: which there are, and where they began.
//
// Blocking, through a Cluster or a Coordinator that the caller owns. Source: KIP-98, KIP-664.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "client/consumer_groups.h"

namespace kronika::client {

struct TransactionInfo {
  std::string id;
  std::string state;  // Kafka's word: "Ongoing", "PrepareCommit", "CompleteAbort", ...
  ProducerIdentity producer;
  Milliseconds timeout{};
  std::optional<std::int64_t> open_since_ms;  // since 1970; none: no transaction is open
  std::vector<TopicPartition> partitions;     // that wait for its marker; sorted
  std::int32_t coordinator = -1;
};

struct OpenTransaction {
  TopicPartition where;
  std::int64_t producer_id = -1;
  std::int64_t first_offset = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t coordinator_epoch = -1;
  std::int32_t leader = -1;
  auto operator<=>(const OpenTransaction&) const = default;
};

// What a partition knows of an idempotent or transactional producer.
struct PartitionProducer {
  TopicPartition where;
  ProducerIdentity producer;
  std::int64_t last_timestamp_ms = -1;
  std::int32_t coordinator_epoch = -1;         // of its last marker; -1: it has none
  std::int64_t transaction_first_offset = -1;  // -1: none is open
};

// The protocol's version, 1 or 2 (KIP-890). kUnsupported: the cluster has no transactions.
Result<std::int16_t> TransactionVersion(Cluster& cluster);

// Of every broker, by id; without `states` in any state.
Result<std::vector<TransactionInfo>> ListTransactions(Cluster& cluster,
                                                      const std::vector<std::string>& states);
// kNotFound: the coordinator does not know the id.
Result<TransactionInfo> DescribeTransaction(Coordinator& coordinator, Moment deadline);
// Visits the producers of `partitions`, which `leader` leads. The error is that of the first
// partition that is not described; the others are visited all the same.
Status DescribeProducers(Cluster& cluster, std::int32_t leader,
                         std::vector<TopicPartition> partitions,
                         const std::function<void(const PartitionProducer&)>& visit);
// Likewise, adds the transactions that are open in them.
Status AddOpenTransactions(Cluster& cluster, std::int32_t leader,
                           std::vector<TopicPartition> partitions, std::set<OpenTransaction>& out);
// The offset of its first record in each partition that has one and whose leader tells it.
std::map<TopicPartition, std::int64_t> FirstOffsets(Cluster& cluster,
                                                    const TransactionInfo& transaction);

// Takes the transactional id over. The coordinator fences its producer, finishes a transaction
// that is decided, and aborts one that is not. `timeout` is for the transactions to come.
Result<ProducerIdentity> TakeTransactionalId(Coordinator& coordinator, Milliseconds timeout,
                                             Moment deadline);

}  // namespace kronika::client

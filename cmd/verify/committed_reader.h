// Reading the topics of a run of transactions with read_committed: one piece, or every replica.
//
// One thread at a time; blocking, through a Cluster that the caller owns.
#pragma once

#include <cstdint>

#include "client/coordinator.h"
#include "client/fetcher.h"
#include "cmd/verify/replica_scan.h"
#include "cmd/verify/transaction_checker.h"

namespace kronika::verify {

// By its value.
Seen SeenOf(const wal::RecordView& record);

// One Fetch at the place, broker and `from` of `reading`, which gets its `to` and its records.
Result<client::Fetched> ReadCommitted(client::Cluster& cluster, const client::TopicInfo& topic,
                                      std::int32_t bytes_max, Reading& reading);

// Where the group goes on in an input partition, once no transaction has an offset pending there.
Result<std::int64_t> StableOffset(client::Coordinator& group, const TransactionRun& run,
                                  std::int32_t partition, client::Moment deadline);

struct FinalState {
  GroupOffsets offsets;
  Findings findings;  // of what hangs or cannot be read
  // Transactions that one coordinator ended in some partitions, and a later one in others.
  std::size_t cut_off = 0;
};
// Adds readings of all that the replicas hold to `history`, after its run has ended. Transactions
// that were left open get `options.settle` to time out.
Result<FinalState> ReadFinalState(client::Cluster& cluster, const ScanOptions& options,
                                  TransactionHistory& history);

}  // namespace kronika::verify

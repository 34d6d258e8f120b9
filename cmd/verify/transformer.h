// The load of `kronika verify transactions`: transformers, and a reader that samples the replicas.
//
// One thread each. A transformer owns one input partition by its transactional id. Each of its
// transactions reads on from the group's offset, writes a record to each of the three other topics
// for every input, commits the new offset, and writes new input. The wait that keeps the rate lies
// before the transaction's end, so that faults meet open transactions.
#pragma once

#include <atomic>
#include <cstdint>

#include "client/net/cluster.h"
#include "cmd/verify/history_file.h"
#include "cmd/verify/transaction_history.h"

namespace kronika::verify {

struct TransformOptions {
  client::ClientOptions client;
  TransactionRun run;
  bool has_second_version = false;  // then the transformers of even partitions speak it
  std::int64_t rate = 0;            // transactions a second of all together; 0: as fast as it goes
  std::int64_t abort_percent = 0;
  client::Milliseconds transaction_timeout{};
  client::Moment end{};
};

struct TransformCounters {
  std::atomic<std::uint64_t> committed{0};
  std::atomic<std::uint64_t> aborted{0};
  std::atomic<std::uint64_t> failed{0};
  std::atomic<bool> denied{false};  // ends the run
};

// Goes on after errors until the end of the run; gives the last one.
Status Transform(const TransformOptions& options, std::int32_t partition, HistoryFile& history,
                 TransformCounters& counters);
// Reads a piece of each partition of one topic. Chance picks topic, replicas and offsets.
void SampleReplicas(client::Cluster& cluster, const TransactionRun& run, HistoryFile& history);

}  // namespace kronika::verify

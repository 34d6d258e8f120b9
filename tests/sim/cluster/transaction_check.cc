// The end of a seed with transactions: none hangs, and every replica shows what was committed.
#include <fmt/format.h>

#include "tests/sim/clients/transaction_load.h"
#include "tests/sim/cluster/cluster_check.h"

namespace kronika::sim {

void FinalCheck::CheckCommitted(SimBroker& broker, const TransactionalLog& log) {
  const auto wrong = [&](std::string_view what, std::int64_t offset) {
    cluster_.Violation(fmt::format("{}-{} on broker {} {} {}", log.topic, log.partition,
                                   broker.id().value, what, offset));
  };
  const bool expires = log.kind == TransactionalLog::kExpiring;
  for (std::int64_t next = 0; !cluster_.Failed();) {
    broker::Partition* replica = broker.FindReplica(log.topic, log.partition);
    if (!replica) return;
    if (expires) next = std::max(next, replica->Status().log_start_offset);
    if (next == replica->Status().high_watermark) {
      const auto lost = log.acknowledged.lower_bound(next);
      if (lost != log.acknowledged.end()) wrong("has lost the record at", lost->first);
      return;
    }
    const auto answer = AwaitRead(cluster_.scheduler(), *replica,
                                  {.offset = next,
                                   .bytes_max = 1 + cluster_.rng().Below(64 << 10),
                                   .first_batch_whole = true,
                                   .isolation = broker::Isolation::kReadCommitted});
    if (!answer) return wrong("does not answer a read at", next);
    const broker::ReadResult& read = *answer;
    if (expires && read.log_start_offset > next) continue;
    if (read.records.empty()) return wrong("gives nothing at", next);
    next = cluster_.load().transactions()->oracle().Shown(
        log, {.broker = broker.id().value,
              .from = next,
              .last_stable_offset = read.last_stable_offset,
              .high_watermark = read.high_watermark,
              .batches = read.records,
              .aborted = read.aborted});
  }
}

void FinalCheck::CheckTransactions() {
  for (const CommittedReader& reader : cluster_.load().transactions()->readers()) {
    const TransactionalLog& log = reader.log();
    bool held = false;
    for (auto& broker : cluster_.brokers()) {
      if (broker->FindReplica(log.topic, log.partition)) held = true;
      CheckCommitted(*broker, log);
    }
    if (!held && log.kind != TransactionalLog::kRecreated)
      cluster_.Violation(fmt::format("no broker has {}-{}", log.topic, log.partition));
  }
}

}  // namespace kronika::sim

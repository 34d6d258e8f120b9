// The end of a seed with transactions: none hangs, and every replica shows what was committed.
#include <fmt/format.h>

#include "cmd/kronika_sim/clients/transaction_load.h"
#include "cmd/kronika_sim/cluster/cluster_world.h"

namespace kronika::sim {
namespace {

// Empty: the replica has no open transaction, and ends where its reader is.
std::string Unrest(SimBroker& broker, std::string_view topic, std::int32_t partition,
                   std::optional<std::int64_t> reader) {
  const broker::Partition* replica = broker.FindReplica(topic, partition);
  if (!replica) return "";
  const auto status = replica->Status();
  const auto say = [&](std::string_view what, std::int64_t offset) {
    return fmt::format("\n  {}-{} on broker {} ends at {}: {} {}", topic, partition,
                       broker.id().value, status.high_watermark, what, offset);
  };
  if (status.last_stable_offset != status.high_watermark)
    return say("a transaction hangs at", status.last_stable_offset);
  if (!status.readable) return say("it is unreadable from", status.log_start_offset);
  return reader && *reader != status.high_watermark ? say("its reader is at", *reader) : "";
}

}  // namespace

std::string ClusterWorld::TransactionsUnrest() {
  std::string out;
  if (!load_->transactions()) return out;
  for (auto& broker : brokers_) {
    for (std::int32_t partition = 0; partition < kCoordinatorPartitions; ++partition)
      out += Unrest(*broker, broker::kOffsetsTopic, partition, std::nullopt);
    for (const CommittedReader& reader : load_->transactions()->readers()) {
      const TransactionalLog& log = reader.log();
      const bool follows = log.kind != TransactionalLog::kRecreated;
      out += Unrest(*broker, log.topic, log.partition,
                    follows ? std::optional(reader.next()) : std::nullopt);
    }
    if (!out.empty()) break;
  }
  return out;
}

void ClusterWorld::CheckCommitted(SimBroker& broker, const TransactionalLog& log) {
  const auto wrong = [&](std::string_view what, std::int64_t offset) {
    Violation(fmt::format("{}-{} on broker {} {} {}", log.topic, log.partition, broker.id().value,
                          what, offset));
  };
  const bool expires = log.kind == TransactionalLog::kExpiring;
  for (std::int64_t next = 0; !Failed();) {
    broker::Partition* replica = broker.FindReplica(log.topic, log.partition);
    if (!replica) return;
    if (expires) next = std::max(next, replica->Status().log_start_offset);
    if (next == replica->Status().high_watermark) {
      const auto lost = log.acknowledged.lower_bound(next);
      if (lost != log.acknowledged.end()) wrong("has lost the record at", lost->first);
      return;
    }
    const auto answer = std::make_shared<std::optional<broker::ReadResult>>();
    replica->Read({.offset = next,
                   .bytes_max = 1 + rng_.Below(64 << 10),
                   .first_batch_whole = true,
                   .isolation = broker::Isolation::kReadCommitted},
                  [answer](broker::ReadResult result) { *answer = std::move(result); });
    if (!scheduler_.RunUntilTrue([&] { return answer->has_value(); }, std::chrono::seconds(10)))
      return wrong("does not answer a read at", next);
    const broker::ReadResult& read = **answer;
    if (expires && read.log_start_offset > next) continue;
    if (read.records.empty()) return wrong("gives nothing at", next);
    next =
        load_->transactions()->oracle().Shown(log, {.broker = broker.id().value,
                                                    .from = next,
                                                    .last_stable_offset = read.last_stable_offset,
                                                    .high_watermark = read.high_watermark,
                                                    .batches = read.records,
                                                    .aborted = read.aborted});
  }
}

void ClusterWorld::CheckTransactions() {
  for (const CommittedReader& reader : load_->transactions()->readers()) {
    const TransactionalLog& log = reader.log();
    bool held = false;
    for (auto& broker : brokers_) {
      if (broker->FindReplica(log.topic, log.partition)) held = true;
      CheckCommitted(*broker, log);
    }
    if (!held && log.kind != TransactionalLog::kRecreated)
      Violation(fmt::format("no broker has {}-{}", log.topic, log.partition));
  }
}

}  // namespace kronika::sim

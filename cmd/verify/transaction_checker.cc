// See transaction_checker.h.
#include "cmd/verify/transaction_checker.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <tuple>

namespace kronika::verify {
namespace {

class TransactionChecker {
 public:
  TransactionChecker(const TransactionHistory& history, Findings& findings)
      : history_(history), findings_(findings) {
    std::set<std::int64_t> seen;
    for (const auto& reading : history.readings) {
      for (const auto& record : reading.records) seen.insert(record.transaction);
    }
    for (const auto& [number, each] : history.transactions) {
      if (each.outcome == Outcome::kCommitted ||
          (each.outcome == Outcome::kCommitAsked && seen.contains(number)))
        Expect(number, each);
    }
    for (auto& [place, log] : logs_) {
      if (place.role == Role::kCompacted) FindReplaced(log);
    }
  }

  void CheckReading(const Reading& reading) {
    std::set<std::pair<std::int64_t, std::int64_t>> shown;  // offset and transaction
    for (const auto& record : reading.records) {
      if (!shown.empty() && record.offset <= shown.rbegin()->first)
        Report(FindingKind::kReordered, reading, record.offset,
               "the replica's offsets go backwards");
      shown.emplace(record.offset, record.transaction);
      CheckRecord(reading, record);
    }
    const Log& log = logs_[reading.place];
    for (auto at = log.lower_bound(reading.from); at != log.end() && at->first < reading.to; ++at) {
      const auto& [offset, due] = *at;
      if (shown.contains({offset, due.transaction}) || due.replaced_line < reading.line) continue;
      const bool told = history_.transactions.at(due.transaction).outcome == Outcome::kCommitted;
      Report(told ? FindingKind::kLost : FindingKind::kTorn, reading, offset,
             fmt::format("transaction {} {}", due.transaction,
                         told ? "was committed" : "is visible elsewhere"));
    }
  }

  void CheckInput(std::int32_t partition, const GroupOffsets& offsets) {
    const Reading input{.place = {Role::kInput, partition}};
    std::int64_t reached = history_.run.starts.at(input.place);
    for (const auto& [from, to] : consumed_[partition]) {
      if (from < reached)
        Report(FindingKind::kDuplicated, input, from, "two committed transactions transformed it");
      if (from > reached)
        Report(FindingKind::kOffsets, input, reached,
               fmt::format("the group resumed at {} without a committed transaction", from));
      reached = std::max(reached, to);
    }
    if (!offsets.contains(partition) || offsets.at(partition) == reached) return;
    Report(FindingKind::kOffsets, input, reached,
           fmt::format("the committed transactions end here, the group's offset is {}",
                       offsets.at(partition)));
  }

 private:
  struct Due {
    std::int64_t transaction = 0;
    std::int64_t key = 0;
    std::size_t replaced_line = SIZE_MAX;  // from which on compaction may remove it
  };
  // By offset. A broker that lost a record may have acknowledged its offset twice.
  using Log = std::multimap<std::int64_t, Due>;

  void Expect(std::int64_t number, const Transaction& transaction) {
    for (const auto& each : transaction.written)
      logs_[each.place].emplace(each.offset, Due{.transaction = number, .key = each.key});
    const Consumed& consumed = transaction.consumed;
    if (consumed.from < consumed.to)
      consumed_[consumed.partition].emplace(consumed.from, consumed.to);
  }

  void FindReplaced(Log& log) const {
    std::map<std::int64_t, std::size_t> first_commit;  // by key, of the records behind
    for (auto at = log.rbegin(); at != log.rend(); ++at) {
      Due& due = at->second;
      std::size_t& line = first_commit.try_emplace(due.key, SIZE_MAX).first->second;
      due.replaced_line = line;
      line = std::min(line, history_.transactions.at(due.transaction).commit_line);
    }
  }

  void CheckRecord(const Reading& reading, const Seen& record) {
    if (record.transaction == kDamagedValue)
      return Report(FindingKind::kDamaged, reading, record.offset, "its checksum is wrong");
    const auto found = history_.transactions.find(record.transaction);
    if (found == history_.transactions.end())
      return Report(FindingKind::kUnexpected, reading, record.offset, "not written by this run");
    const auto report = [&](FindingKind kind, std::string_view what) {
      Report(kind, reading, record.offset,
             fmt::format("transaction {} {}", record.transaction, what));
    };
    const Transaction& transaction = found->second;
    if (transaction.outcome == Outcome::kAborted)
      return report(FindingKind::kAborted, "was aborted");
    if (transaction.commit_line > reading.line)
      return report(FindingKind::kUncommitted, "had not requested its commit");
    const auto index = static_cast<std::size_t>(record.index);
    if (index >= transaction.written.size() || transaction.written[index].place != reading.place)
      return report(FindingKind::kUnexpected, "wrote no such record to this partition");
    if (const auto told = transaction.written[index].offset; told != record.offset)
      report(FindingKind::kDuplicated, fmt::format("wrote this record at offset {}", told));
  }

  // Once, however often the replica was read there.
  void Report(FindingKind kind, const Reading& reading, std::int64_t offset, std::string text) {
    if (!reported_.emplace(kind, reading.place, reading.broker, offset).second) return;
    findings_.Add({.kind = kind,
                   .broker = reading.broker,
                   .partition = reading.place.partition,
                   .offset = offset,
                   .text = std::move(text),
                   .topic = history_.run.TopicOf(reading.place.role)});
  }

  const TransactionHistory& history_;
  Findings& findings_;
  std::map<Place, Log> logs_;
  std::map<std::int32_t, std::multimap<std::int64_t, std::int64_t>> consumed_;  // from and to
  std::set<std::tuple<FindingKind, Place, std::int32_t, std::int64_t>> reported_;
};

}  // namespace

void CheckTransactions(const TransactionHistory& history, const GroupOffsets& offsets,
                       Findings& findings) {
  TransactionChecker checker(history, findings);
  for (const auto& reading : history.readings) checker.CheckReading(reading);
  for (std::int32_t partition = 0; partition < history.run.partitions(); ++partition)
    checker.CheckInput(partition, offsets);
}

}  // namespace kronika::verify

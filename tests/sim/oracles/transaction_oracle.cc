// Compares the witnesses of each transaction; see transaction_oracle.h.
#include "tests/sim/oracles/transaction_oracle.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>

#include "wal/marker.h"
#include "wal/record_reader.h"

namespace kronika::sim {
namespace {

// Drops the batches of one answer that Kafka's consumers drop.
class AbortFilter {
 public:
  explicit AbortFilter(std::vector<broker::AbortedFrom> aborted) : ahead_(std::move(aborted)) {
    std::ranges::sort(ahead_, std::greater{}, &broker::AbortedFrom::first_offset);
  }

  bool Drops(Bytes batch, const wal::BatchHeader& header) {
    for (; !ahead_.empty() && ahead_.back().first_offset <= header.last_offset(); ahead_.pop_back())
      producers_.insert(ahead_.back().producer_id);
    if (!header.control()) return producers_.contains(header.producer_id);
    const auto marker = wal::ParseMarker(batch, header);
    if (marker && !marker->commit) producers_.erase(header.producer_id);
    return true;
  }

 private:
  std::vector<broker::AbortedFrom> ahead_;
  std::set<std::int64_t> producers_;
};

// `open` has the epoch of each producer whose records have had no marker yet.
bool FollowsUnmarked(std::map<std::int64_t, std::int16_t>& open, const wal::BatchHeader& header) {
  if (header.control()) open.erase(header.producer_id);
  if (header.control() || !header.transactional() || header.record_count == 0) return false;
  const auto known = open.emplace(header.producer_id, header.producer_epoch).first;
  return known->second != header.producer_epoch;
}

}  // namespace

bool MayBeCompacted(const TransactionalLog& log, std::int64_t offset,
                    const TransactionalWrite& write) {
  if (log.kind != TransactionalLog::kCompacted) return false;
  const auto replaces = [&](const auto& later) {
    const Transaction& transaction = *later.second.transaction;
    return later.second.key == write.key && transaction.commit_asked && transaction.aborted.empty();
  };
  return !write.value ||
         std::any_of(log.acknowledged.upper_bound(offset), log.acknowledged.end(), replaces);
}

std::int64_t OffsetHistory::Floor(bool require_stable) const {
  const auto last = std::find_if(commits.rbegin(), commits.rend(), [&](const Commit& commit) {
    return commit.counts ||
           (require_stable && commit.transaction && !commit.transaction->committed.empty());
  });
  return commits.rend() - last - 1;
}

void TransactionOracle::Granted(broker::ProducerAndEpoch producer, const std::string& writer) {
  const auto [known, is_new] = granted_.emplace(producer, writer);
  if (is_new) return;
  violate_(fmt::format("epoch {} of producer {} is given to {}, and again to {}", producer.epoch,
                       producer.id, known->second, writer));
}

Transaction& TransactionOracle::Begin(const std::string& writer,
                                      broker::ProducerAndEpoch producer) {
  transactions_.push_back({.number = transactions_.size(), .writer = writer, .producer = producer});
  return transactions_.back();
}

void TransactionOracle::Acknowledged(TransactionalLog& log, std::int64_t offset,
                                     const TransactionalWrite& write) {
  if (log.kind == TransactionalLog::kRecreated) return;
  if (!log.acknowledged.emplace(offset, write).second)
    violate_(fmt::format("{}-{} acknowledges two records at {}", log.topic, log.partition, offset));
}

void TransactionOracle::CommitAsked(Transaction& transaction) {
  transaction.commit_asked = true;
  const auto newer = granted_.upper_bound(transaction.producer);
  if (newer != granted_.end() && newer->first.id == transaction.producer.id)
    Aborted(transaction, newer->second + " had fenced its producer");
}

void TransactionOracle::Committed(Transaction& transaction, const std::string& witness) {
  if (transaction.committed.empty()) transaction.committed = witness;
  Judge(transaction);
}

void TransactionOracle::Aborted(Transaction& transaction, const std::string& witness) {
  if (transaction.aborted.empty()) transaction.aborted = witness;
  Judge(transaction);
}

void TransactionOracle::Judge(const Transaction& transaction) {
  if (transaction.committed.empty()) return;
  if (transaction.commit_asked && transaction.aborted.empty()) return;
  violate_(fmt::format("transaction {} of {} (producer {}, epoch {}): {}, but {}",
                       transaction.number, transaction.writer, transaction.producer.id,
                       transaction.producer.epoch, transaction.committed,
                       transaction.commit_asked ? transaction.aborted : "no commit was asked for"));
}

void TransactionOracle::Visible(const TransactionalLog& log, const std::string& where,
                                std::int64_t offset, std::optional<std::string_view> value) {
  const auto known = log.acknowledged.find(offset);
  const bool acknowledged = known != log.acknowledged.end() && known->second.value == value;
  std::size_t number = acknowledged ? known->second.transaction->number : SIZE_MAX;
  if (value) std::from_chars(value->data(), value->data() + value->size(), number);
  if (number < transactions_.size() && transactions_[number].committed.empty())
    Committed(transactions_[number], fmt::format("{} shows its record at {}", where, offset));
  if (acknowledged || log.kind == TransactionalLog::kRecreated) return;
  violate_(fmt::format("{} shows {:.20} at {}, where it was not acknowledged", where,
                       value.value_or("a deletion"), offset));
}

void TransactionOracle::PassedOver(const TransactionalLog& log, const std::string& where,
                                   std::int64_t from, std::int64_t to) {
  const auto end = log.acknowledged.end();
  for (auto at = log.acknowledged.lower_bound(from); at != end && at->first < to; ++at) {
    Transaction& transaction = *at->second.transaction;
    if (!transaction.aborted.empty() || MayBeCompacted(log, at->first, at->second)) continue;
    Aborted(transaction, fmt::format("{} does not show its record at {}", where, at->first));
  }
}

std::int64_t TransactionOracle::Shown(const TransactionalLog& log, CommittedRead read) {
  const auto where = fmt::format("{}-{} on broker {}", log.topic, log.partition, read.broker);
  const auto wrong = [&](std::string_view what) {
    violate_(fmt::format("{}, read from {}: {}", where, read.from, what));
    return read.from;
  };
  if (read.last_stable_offset > read.high_watermark)
    return wrong("the last stable offset is above the high watermark");
  AbortFilter filter(std::move(read.aborted));
  std::map<std::int64_t, std::int16_t> open;
  const Slice bytes = Flatten(read.batches);
  std::int64_t judged = read.from, end = read.from;
  for (Bytes rest = bytes.bytes(); !rest.empty();) {
    const auto header = wal::ParseCheckedBatch(rest);
    if (!header) return wrong("a batch is malformed");
    if (header->next_offset() <= end) return wrong("the offsets go back");
    end = header->next_offset();
    if (end > read.last_stable_offset) return wrong("a batch lies beyond the last stable offset");
    if (FollowsUnmarked(open, *header)) return wrong("a transaction has records and no marker");
    const Bytes batch = rest.first(header->total_bytes);
    rest = rest.subspan(batch.size());
    if (!header->transactional() || filter.Drops(batch, *header)) continue;
    wal::RecordReader reader(batch, *header);
    for (std::int32_t left = header->record_count; left > 0; --left) {
      const auto next = reader.Next();
      if (!next || !*next) return wrong("a record is malformed");
      const auto& record = **next;
      if (record.offset < read.from) continue;
      PassedOver(log, where, std::exchange(judged, record.offset + 1), record.offset);
      Visible(log, where, record.offset,
              record.value ? std::optional(AsText(*record.value)) : std::nullopt);
    }
  }
  PassedOver(log, where, judged, end);
  return end;
}

void TransactionOracle::Fetched(OffsetHistory& history, std::int64_t floor, std::int64_t offset) {
  const auto witness = fmt::format("group {} has offset {}", history.group, offset);
  if (offset >= std::ssize(history.commits)) return violate_(witness + ", which was never sent");
  if (offset >= 0) {
    auto& commit = history.commits[static_cast<std::size_t>(offset)];
    commit.counts = true;
    if (commit.transaction) Committed(*commit.transaction, witness);
    if (commit.may_come_late) return;
  }
  if (offset < floor) violate_(fmt::format("{} after {} was committed", witness, floor));
}

}  // namespace kronika::sim

// TransactionOracle: what producers did in transactions, and whether readers see just that.
//
// A transaction has one fate. The answer to its EndTxn, each record that a read_committed reader
// sees or passes over, and each offset that is fetched is a witness of that fate, and all witnesses
// have to agree. Producers ask for a commit only when all their writes are acknowledged.
// 1. Nothing is visible before its commit was asked for, or at another offset than the one that was
//    acknowledged.
// 2. A reader's offsets ascend and stay below the last stable offset. Compaction may take a
//    committed record only for a later committed one of its key, and a marker after its records.
// 3. A group's offset never goes back, and counts only if its transaction commits.
// 4. An epoch is given to one producer, and no older epoch commits after that.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "broker/model/transactional.h"

namespace kronika::sim {

struct Transaction {
  std::size_t number = 0;  // values begin with it
  std::string writer;
  broker::ProducerAndEpoch producer;
  bool commit_asked = false;
  // The first witness of each fate; empty: none.
  std::string committed = {};
  std::string aborted = {};
};

struct TransactionalWrite {
  Transaction* transaction = nullptr;
  std::string key;
  std::optional<std::string> value;  // none: a deletion
};

struct TransactionalLog {
  // The offsets of a topic that is deleted and created again say nothing.
  enum Kind { kPlain, kExpiring, kCompacted, kRecreated };
  std::string topic;
  std::int32_t partition = 0;
  Kind kind = kPlain;
  std::map<std::int64_t, TransactionalWrite> acknowledged = {};
};

// Whether compaction may have taken the record at `offset`.
bool MayBeCompacted(const TransactionalLog& log, std::int64_t offset,
                    const TransactionalWrite& write);

// The offsets that were sent for one partition of a group: 0, 1, 2 and so on.
struct OffsetHistory {
  struct Commit {
    Transaction* transaction = nullptr;  // null: a plain commit
    bool counts = false;                 // it was fetched, or acknowledged as a plain commit
    bool may_come_late = false;          // a plain commit without an answer
  };
  std::string group;
  std::vector<Commit> commits = {};

  // The lowest offset that a fetch may be given from now on.
  std::int64_t Floor(bool require_stable) const;
};

// One answer to a read_committed reader.
struct CommittedRead {
  std::int32_t broker = -1;
  std::int64_t from = 0;
  std::int64_t last_stable_offset = -1;
  std::int64_t high_watermark = -1;
  Slices batches;
  std::vector<broker::AbortedFrom> aborted;
};

class TransactionOracle {
 public:
  explicit TransactionOracle(std::function<void(const std::string&)> violate)
      : violate_(std::move(violate)) {}

  // InitProducerId gave this epoch.
  void Granted(broker::ProducerAndEpoch producer, const std::string& writer);
  Transaction& Begin(const std::string& writer, broker::ProducerAndEpoch producer);
  void Acknowledged(TransactionalLog& log, std::int64_t offset, const TransactionalWrite& write);
  void CommitAsked(Transaction& transaction);
  void Committed(Transaction& transaction, const std::string& witness);
  void Aborted(Transaction& transaction, const std::string& witness);
  // Returns the offset to go on from.
  std::int64_t Shown(const TransactionalLog& log, CommittedRead read);
  // One record, which somebody who reads only what is committed was given.
  void Visible(const TransactionalLog& log, const std::string& where, std::int64_t offset,
               std::optional<std::string_view> value);
  // `floor` is that of the moment of asking.
  void Fetched(OffsetHistory& history, std::int64_t floor, std::int64_t offset);

 private:
  void Judge(const Transaction& transaction);
  void PassedOver(const TransactionalLog& log, const std::string& where, std::int64_t from,
                  std::int64_t to);

  const std::function<void(const std::string&)> violate_;
  std::deque<Transaction> transactions_;
  std::map<broker::ProducerAndEpoch, std::string> granted_;
};

}  // namespace kronika::sim

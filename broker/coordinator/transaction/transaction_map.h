// TransactionMap: what the records of one partition of __transaction_state add up to. Every replica
// has it, so a new coordinator has nothing to load.
//
// Pure. The pairs that a checkpoint stores are the records themselves.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/coordinator/transaction/records.h"

namespace kronika::broker {

class TransactionMap {
 public:
  using Ids = std::map<std::string, StoredTransaction, std::less<>>;

  // A committed record; no value removes the id. One that cannot be read changes nothing.
  Status Apply(Bytes key, std::optional<Bytes> value);
  void Clear();

  // The result is not known() if there is no such id.
  const StoredTransaction& Find(std::string_view id) const;
  const Ids& ids() const { return ids_; }
  // An estimate of the memory that the ids take.
  std::size_t bytes() const { return bytes_; }

  // As PartitionState's.
  std::map<std::string, std::optional<std::string>, std::less<>> TakeChanges();
  void ChangesLost() { changed_.merge(taken_); }
  void ForgetChanges() { changed_.clear(); }
  std::vector<std::string> Keys() const;

 private:
  Ids ids_;
  std::size_t bytes_ = 0;
  std::set<std::string> changed_;  // ids, since the last TakeChanges
  std::set<std::string> taken_;    // by it
};

}  // namespace kronika::broker

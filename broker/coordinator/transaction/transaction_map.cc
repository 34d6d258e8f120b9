#include "broker/coordinator/transaction/transaction_map.h"

#include <utility>

namespace kronika::broker {
namespace {

std::size_t MemoryOf(std::string_view id, const StoredTransaction& transaction) {
  constexpr std::size_t kEntryBytes = 224;
  constexpr std::size_t kMemoryPerRecordByte = 12;  // a partition's number is a node of a tree
  return kEntryBytes + id.size() + kMemoryPerRecordByte * transaction.partitions.RecordBytes();
}

}  // namespace

Status TransactionMap::Apply(Bytes key, std::optional<Bytes> value) {
  KRONIKA_ASSIGN(auto id, DecodeTransactionKey(key));
  KRONIKA_ASSIGN(auto transaction, value ? DecodeTransaction(*value) : StoredTransaction{});
  if (const StoredTransaction& before = Find(id); before.known()) bytes_ -= MemoryOf(id, before);
  if (value) {
    bytes_ += MemoryOf(id, transaction);
    ids_.insert_or_assign(id, std::move(transaction));
  } else {
    ids_.erase(id);
  }
  changed_.insert(std::move(id));
  return {};
}

void TransactionMap::Clear() {
  for (const auto& [id, transaction] : ids_) changed_.insert(id);
  changed_.insert(taken_.begin(), taken_.end());
  ids_.clear();
  bytes_ = 0;
}

const StoredTransaction& TransactionMap::Find(std::string_view id) const {
  static const StoredTransaction kUnknown;
  const auto found = ids_.find(id);
  return found == ids_.end() ? kUnknown : found->second;
}

std::map<std::string, std::optional<std::string>, std::less<>> TransactionMap::TakeChanges() {
  taken_ = std::exchange(changed_, {});
  std::map<std::string, std::optional<std::string>, std::less<>> out;
  for (const std::string& id : taken_) {
    auto& value = out[EncodeTransactionKey(id)];
    if (const StoredTransaction& transaction = Find(id); transaction.known())
      value = EncodeTransaction(transaction);
  }
  return out;
}

std::vector<std::string> TransactionMap::Keys() const {
  std::vector<std::string> out;
  for (const auto& [id, transaction] : ids_) out.push_back(EncodeTransactionKey(id));
  for (const auto* touched : {&changed_, &taken_}) {
    for (const std::string& id : *touched) {
      if (!ids_.contains(id)) out.push_back(EncodeTransactionKey(id));
    }
  }
  return out;
}

}  // namespace kronika::broker

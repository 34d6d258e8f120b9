// See receipt_kv.h.
#include "broker/shard/receipt_kv.h"

#include <fmt/format.h>

#include <utility>

#include "base/bytes.h"
#include "broker/model/store_keys.h"

namespace kronika::broker {
namespace {

std::string ReceiptKey(std::uint64_t number) {
  return fmt::format("{}{:016x}", kReceiptPrefix, number);
}

std::string EncodeReceipt(std::uint64_t number, std::uint64_t synced) {
  return LeWriter().Int(number).Int(synced).Take();
}

}  // namespace

Status ReceiptKv::Load() {
  KRONIKA_ASSIGN(const auto pairs, Scan(kReceiptPrefix));
  for (const auto& [key, value] : pairs) {
    LeReader in(AsBytes(value));
    const auto number = in.Int<std::uint64_t>();
    synced_ = in.Int<std::uint64_t>();
    if (!in.ok() || in.left() != 0 || key != ReceiptKey(number))
      return Fail(ErrorCode::kCorruption, "a receipt is malformed", "store");
    if (number == 0) has_origin_ = true;
    if (number > 0) receipts_.push_back(number);
  }
  if (receipts_.empty()) return {};
  Enable();
  const std::uint64_t first_missing = has_origin_ ? receipts_.front() + 1 : 1;
  if (first_missing > synced_) return {};
  return Fail(ErrorCode::kFenced,
              fmt::format("the disk has lost synced writes of the local store (write {} of {} is "
                          "missing), so this broker's replicas may lack acknowledged records",
                          first_missing, receipts_.back()),
              "store");
}

void ReceiptKv::Apply(KvBatch batch, Durability durability, Done<void> done) {
  if (is_enabled_) {
    const std::uint64_t number = receipts_.empty() ? 1 : receipts_.back() + 1;
    if (durability == Durability::kSynced) synced_ = number;
    if (!std::exchange(has_origin_, true)) batch.Put(ReceiptKey(0), EncodeReceipt(0, 0));
    for (const std::uint64_t earlier : receipts_) batch.Delete(ReceiptKey(earlier));
    batch.Put(ReceiptKey(number), EncodeReceipt(number, synced_));
    receipts_.assign(1, number);
  }
  wrapped().Apply(std::move(batch), durability, std::move(done));
}

}  // namespace kronika::broker

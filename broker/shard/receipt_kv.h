// ReceiptKv lets a start notice that the store has lost a batch although later ones are there. The
// journal cannot tell: it only knows whether the store has the last checkpoint's mark.
//
// Each batch gets a number. It adds a key with that number, its *receipt*, and deletes the receipt
// of the batch before it. The first batch also adds receipt 0, which stays. So a whole store has
// receipt 0 and one more, and a lost batch leaves its predecessor's receipt behind for good.
//
// On the broker's loop. Source: SAFETY F3; docs/internals/formats.md, "Receipts".
#pragma once

#include <cstdint>
#include <vector>

#include "base/disk/forwarding_kv.h"

namespace kronika::broker {

class ReceiptKv final : public ForwardingKv {
 public:
  // `kv` outlives the object.
  explicit ReceiptKv(Kv& kv) : ForwardingKv(kv) {}

  // Before the first batch. kFenced: there is a gap, and a sync had covered it. One that no sync
  // had covered was promised to nobody.
  Status Load();
  // Batches get receipts from now on. They do so anyway in a store that has some.
  void Enable() { is_enabled_ = true; }

  void Apply(KvBatch batch, Durability durability, Done<void> done) override;

 private:
  bool is_enabled_ = false;
  bool has_origin_ = false;              // receipt 0
  std::vector<std::uint64_t> receipts_;  // the others, ascending
  std::uint64_t synced_ = 0;             // the number of the last synced batch
};

}  // namespace kronika::broker

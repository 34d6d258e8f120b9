// See snapshot_room.h.
#include "broker/partition/snapshot_room.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr int kReadingsAfterRefusal = 15;

}  // namespace

void SnapshotRoom::OnReading(std::uint64_t room_bytes) const {
  ledger_->With([&](Ledger& ledger) {
    ledger.room_bytes = room_bytes;
    ledger.granted_bytes = ledger.waiting_bytes = 0;
    std::erase_if(ledger.granted, [](const Granted& each) { return each.bytes == 0; });
    // This reading may have been asked for before the latest writes.
    for (Granted& each : ledger.granted) {
      const Claim claim = each.claim.lock();
      ledger.granted_bytes += std::exchange(each.bytes, claim ? claim->load() : 0);
    }
    std::erase_if(ledger.waiting, [&](const auto& each) {
      return each.second.readings_since_asked >= kReadingsAfterRefusal ||
             each.second.bytes <= room_bytes;
    });
    for (auto& [group, each] : ledger.waiting) {
      ++each.readings_since_asked;
      ledger.waiting_bytes = std::max(ledger.waiting_bytes, each.bytes);
    }
  });
}

Result<SnapshotRoom::Claim> SnapshotRoom::TryClaim(GroupId group, std::uint64_t bytes) const {
  return ledger_->With([&](Ledger& ledger) -> Result<Claim> {
    if (bytes > ledger.room_bytes) {
      ledger.waiting[group] = {bytes};
      return Fail(ErrorCode::kNoSpace,
                  fmt::format("the snapshot has {} bytes, but the receiving disk has room for {}",
                              bytes, ledger.room_bytes));
    }
    ledger.waiting.erase(group);
    if (bytes == 0) return Claim();
    if (ledger.granted_bytes > ledger.room_bytes - bytes)
      return Fail(ErrorCode::kBusy, "other snapshots need the room on the receiving disk first");
    auto claim = std::make_shared<Claim::element_type>(bytes);
    ledger.granted.push_back({claim, bytes});
    ledger.granted_bytes += bytes;
    return claim;
  });
}

std::uint64_t SnapshotRoom::WaitingBytes() const {
  return ledger_->With([](const Ledger& ledger) { return ledger.waiting_bytes; });
}

}  // namespace kronika::broker

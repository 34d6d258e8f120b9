#include "broker/partition/disk_reserve.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kPeriod = std::chrono::seconds(1);
constexpr std::uint64_t kMargin = 8;  // a part of the reserve, so that it does not flap

std::string DescribeLack(const SpaceInfo& space, std::string_view limit, std::uint64_t reserve) {
  if (!space.shortage.empty()) return "the data directory's disk " + space.shortage;
  return fmt::format("{} bytes free, less than {} ({})", space.free_bytes, limit, reserve);
}

}  // namespace

raft::DiskRoom DiskState::room() const {
  if (!space_) return raft::DiskRoom::kUnsaid;
  if (nearly_full_) return raft::DiskRoom::kNearlyFull;
  return low_ ? raft::DiskRoom::kLow : raft::DiskRoom::kEnough;
}

std::uint64_t DiskState::usable_bytes() const {
  if (!space_ || low_) return 0;
  if (reserve_bytes_ == 0) return space_->writable_bytes();
  return std::max(space_->writable_bytes(), reserve_bytes_ + 1) - reserve_bytes_;
}

bool DiskState::ShouldDropUploaded() const {
  if (!space_) return false;
  const std::uint64_t size =
      space_->total_bytes - std::min(space_->total_bytes, space_->reserved_bytes);
  return RunsShort() || usable_bytes() < size / 5;
}

// File systems refuse writes some time before they report no free byte.
bool DiskState::IsExhausted() const {
  constexpr std::uint64_t kUnusableBytesMax = 64 << 20;
  return space_ &&
         space_->writable_bytes() <= std::min(kUnusableBytesMax, space_->total_bytes / 64);
}

DiskState DiskState::Sum(const std::vector<DiskState>& disks) {
  DiskState out;
  if (std::ranges::any_of(disks, [](const DiskState& disk) { return !disk.space_; })) return out;
  SpaceInfo& sum = out.space_.emplace();
  for (const DiskState& disk : disks) {
    sum.total_bytes += disk.space_->total_bytes;
    sum.reserved_bytes += disk.space_->reserved_bytes;
    sum.free_bytes += disk.space_->free_bytes;
    out.reserve_bytes_ +=
        disk.space_->free_bytes - std::min(disk.space_->free_bytes, disk.usable_bytes());
  }
  out.low_ = std::ranges::all_of(disks, &DiskState::low);
  return out;
}

void DiskReserve::Ask() {
  files_.Space(scope_.Guard([this](Result<SpaceInfo> space) {
    if (space) {
      space_ = *space;
      OnAnswer(*space);
      if (told_) told_(space->writable_bytes());
    }
    scope_.RunAfterPeriod(kPeriod, [this] { Ask(); });
  }));
}

void DiskReserve::OnAnswer(const SpaceInfo& space) {
  const std::uint64_t free_bytes = space.writable_bytes();
  snapshot_room_.OnReading(free_bytes - std::min(free_bytes, reserve_bytes_ / 8 * 5));
  const auto below = [&](std::uint64_t mark, bool was) {
    return free_bytes < mark + (was ? reserve_bytes_ / kMargin : 0);
  };
  const bool low = below(reserve_bytes_, low_);
  const bool nearly_full = below(reserve_bytes_ / 2, nearly_full_);
  const char* place = prefix_.empty() ? "broker" : "disk";
  if (std::exchange(nearly_full_, nearly_full) != nearly_full) {
    if (nearly_full) {
      log_.Error(
          "{}disk space is critically low: {}; followers on this {} stop replicating until you "
          "free space in the data directory",
          prefix_, DescribeLack(space, "half of disk_reserve_bytes", reserve_bytes_), place);
    } else {
      log_.Info(
          "{}disk space has recovered to {} bytes free; followers on this {} are replicating again",
          prefix_, free_bytes, place);
    }
  }
  if (std::exchange(low_, low) == low) return;
  if (low) {
    log_.Error(
        "{}disk space is low: {}; produce requests are rejected until you free space in the data "
        "directory",
        prefix_, DescribeLack(space, "disk_reserve_bytes", reserve_bytes_));
  } else {
    log_.Info("{}disk space has recovered to {} bytes free; accepting produce requests again",
              prefix_, free_bytes);
  }
}

}  // namespace kronika::broker

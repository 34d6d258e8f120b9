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
  const auto below = [&](std::uint64_t mark, bool was) {
    return free_bytes < mark + (was ? reserve_bytes_ / kMargin : 0);
  };
  const bool low = below(reserve_bytes_, low_);
  const bool nearly_full = below(reserve_bytes_ / 2, nearly_full_);
  if (std::exchange(nearly_full_, nearly_full) != nearly_full) {
    if (nearly_full) {
      log_.Error(
          "disk space is critically low: {}; followers on this broker stop replicating until you "
          "free space in the data directory",
          DescribeLack(space, "half of disk_reserve_bytes", reserve_bytes_));
    } else {
      log_.Info(
          "disk space has recovered to {} bytes free; followers on this broker are replicating "
          "again",
          free_bytes);
    }
  }
  if (std::exchange(low_, low) == low) return;
  if (low) {
    log_.Error(
        "disk space is low: {}; produce requests are rejected until you free space in the data "
        "directory",
        DescribeLack(space, "disk_reserve_bytes", reserve_bytes_));
  } else {
    log_.Info("disk space has recovered to {} bytes free; accepting produce requests again",
              free_bytes);
  }
}

}  // namespace kronika::broker

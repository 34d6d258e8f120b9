// See schedule.h.
#include "metadata/balance/schedule.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "metadata/configs/live_configs.h"
#include "metadata/controller/moves.h"

namespace kronika::metadata {
namespace {

MembershipWished WishFor(const Image& image, const PlannedMove& move) {
  const PartitionPtr partition = image.FindGroup(move.group).partition;
  MembershipWished wish = MoveTo(image, *partition, move.to);
  wish.reason = move.reason;
  if (move.reason == MoveReason::kSurplus) wish.learners.clear();
  if (move.reason != MoveReason::kRepair || KRONIKA_PLANTED("absent-replica-removed")) return wish;
  for (const raft::ReplicaId voter : partition->members.voters) {
    const bool given_up = partition->members.ReplicaOf(voter.broker) != voter;  // lost or damaged
    if (!given_up && std::ranges::contains(move.from, voter.broker) &&
        !std::ranges::contains(move.to, voter.broker))
      wish.learners.push_back(voter);
  }
  return wish;
}

// A move that takes a replica off an absent broker needs nothing of that one.
bool GoesOn(const ControllerView& view, const PlannedMove& move) {
  const GroupMembers* members = view.image.FindMembers(move.group);
  if (!members || !members->wish) return false;
  const auto is_live = [&](BrokerId id) { return std::ranges::contains(view.live, id); };
  const auto live_voters =
      static_cast<std::size_t>(std::ranges::count_if(BrokersOf(members->voters), is_live));
  return 2 * live_voters > members->voters.size() &&
         std::ranges::all_of(members->wish->voters, [&](raft::ReplicaId voter) {
           return is_live(voter.broker) || std::ranges::contains(members->voters, voter);
         });
}

bool MeetsLargeCopy(const std::vector<const PlannedMove*>& running, const PlannedMove& move) {
  constexpr std::uint64_t kSideBySideBytesMax = std::uint64_t{16} << 20;
  const auto copies_to = [](const PlannedMove& each, BrokerId id) {
    return each.bytes > 0 && std::ranges::contains(each.to, id) &&
           !std::ranges::contains(each.from, id);
  };
  return std::ranges::any_of(move.to, [&](BrokerId id) {
    std::uint64_t bytes = 0;
    for (const PlannedMove* other : running) bytes += copies_to(*other, id) ? other->bytes : 0;
    return copies_to(move, id) && bytes >= kSideBySideBytesMax;
  });
}

}  // namespace

MoveSchedule::MoveSchedule(std::shared_ptr<const BalancePlan> plan)
    : plan_(std::move(plan)), left_(std::span(plan_->moves).first(plan_->ready)) {
  for (const PlannedMove& move : plan_->under_way) {
    if (move.stuck) continue;
    if (running_.size() < kWatchedMax || move.reason == MoveReason::kRepair)
      running_.push_back(&move);
  }
}

MoveSchedule::Fit MoveSchedule::FitOf(const Image& image, const PlannedMove& move) const {
  if (std::ranges::count(running_, move.group, &PlannedMove::group) > 0) return Fit::kLater;
  const PartitionRef place = image.FindGroup(move.group);
  if (!place || place.topic->hidden) return Fit::kNever;
  const auto& wish = place.partition->members.wish;
  if (BrokersOf(wish ? wish->voters : place.partition->members.voters) != move.from)
    return Fit::kNever;
  if (move.cancels)
    return wish && wish->reason == move.reason && !place.partition->pinned ? Fit::kNow
                                                                           : Fit::kNever;
  const auto is_barred = [&](BrokerId id) {
    return !std::ranges::contains(move.from, id) && IsCordoned(image, id);
  };
  if (std::ranges::any_of(move.to, is_barred)) return Fit::kNever;
  if (move.reason == MoveReason::kRepair) return Fit::kNow;
  const bool pinned = place.partition->pinned && move.reason != MoveReason::kSurplus;
  return wish || pinned ? Fit::kNever : Fit::kNow;
}

bool MoveSchedule::HasPlaceFor(const PlannedMove& move) const {
  if (move.cancels) return true;
  if (move.reason > MoveReason::kFactor && MeetsLargeCopy(running_, move)) return false;
  if (move.reason != MoveReason::kRepair) return running_.size() < kAtOnceMax;
  return std::cmp_less(std::ranges::count(running_, move.reason, &PlannedMove::reason), kAtOnceMax);
}

Records MoveSchedule::Next(const ControllerView& view) {
  std::erase_if(running_, [&](const PlannedMove* move) { return !GoesOn(view, *move); });
  Records out;
  while (!left_.empty() && HasPlaceFor(left_.front())) {
    const auto step = left_.first(left_.front().with_next ? 2 : 1);
    const Fit fit = std::max(FitOf(view.image, step.front()), FitOf(view.image, step.back()));
    if (fit == Fit::kNever) left_ = {};
    if (fit != Fit::kNow) break;
    for (const PlannedMove& move : step) {
      out.emplace_back(WishFor(view.image, move));
      running_.push_back(&move);
    }
    left_ = left_.subspan(step.size());
  }
  return out;
}

}  // namespace kronika::metadata

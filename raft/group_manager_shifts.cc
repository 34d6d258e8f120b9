// The tick of groups that are awake, and how they share it when they are too many.
//
// A lost broker wakes every group with a replica there. Without a bound their beats and pre-votes
// are made faster than a peer answers them, every timer runs out, and the overload feeds itself.
//
// 1. One tick is for `ticked_groups_max` groups at most. More of them are ticked in shifts, so
//    their beats and their timeouts slow down together. Messages are stepped at once, as ever.
// 2. The ticks that a group misses count against brokers that are gone, and against nobody else.
// 3. The metadata group gets every tick.
#include <algorithm>

#include "base/planted.h"
#include "raft/group_manager.h"

namespace kronika::raft {
namespace {

// Of election timeouts. A peer needs more than one to wake 100,000 groups.
constexpr int kGoneAfter = 3;
// Groups with neighbouring ids beat in the same shift; the others spread over all shifts.
constexpr std::uint64_t kGroupsThatBeatTogether = 256;

}  // namespace

std::size_t GroupManager::shifts() const {
  if (awake_.empty() || KRONIKA_PLANTED("one-tick-for-all")) return 1;
  return (awake_.size() - 1) / options_.ticked_groups_max + 1;
}

bool GroupManager::VisitShift(GroupId& from, const std::function<void(Group&)>& visit) {
  const std::size_t count = shifts();
  auto at = count == 1 ? awake_.begin() : awake_.lower_bound(from);
  for (std::size_t left = (awake_.size() + count - 1) / count; left > 0 && at != awake_.end();
       --left) {
    visit(*(at++)->second);
  }
  from = at == awake_.end() ? GroupId{} : at->first;
  return at == awake_.end();
}

void GroupManager::TickAwake(std::uint64_t ticks) {
  const auto tick = [&](Group& group) {
    for (std::uint64_t i = 1; i <= ticks; ++i) group.Tick(ticks_ + i);
  };
  if (shifts() == 1) {
    for (auto& [id, group] : awake_) tick(*group);
    return;
  }
  if (Group* metadata = Find(kMetadataGroup)) tick(*metadata);
  if (ticks > 0) TickShift(static_cast<int>(shifts() * ticks) - 1);
}

void GroupManager::TickShift(int missed) {
  const Duration patience = options_.tick * options_.raft.election_timeout_ticks * kGoneAfter;
  std::vector<BrokerId> gone;
  for (const auto& [id, link] : peers_) {
    if (!HeardWithin(id, patience) && !KRONIKA_PLANTED("shifts-miss-nobody")) gone.push_back(id);
  }
  const auto beat = static_cast<std::uint64_t>(options_.raft.heartbeat_ticks);
  const bool last = VisitShift(next_shift_, [&](Group& group) {
    if (group.id() == kMetadataGroup) return;
    for (const BrokerId broker : gone) group.AwakeNode().Miss(broker, missed);
    const std::uint64_t number = rounds_ + group.id().value / kGroupsThatBeatTogether;
    group.Tick(number);
    if ((number + 1) % beat == 0) SleepIfRested(group);
  });
  if (last) ++rounds_;
}

}  // namespace kronika::raft

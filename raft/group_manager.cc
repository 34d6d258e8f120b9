#include "raft/group_manager.h"

#include <utility>

#include "base/check.h"

namespace kronika::raft {

GroupManager::GroupManager(const ManagerEnvironment& environment, BrokerId self,
                           ManagerOptions options)
    : loop_(environment.loop),
      store_(environment.store),
      rng_(environment.rng),
      options_(options),
      stalls_(environment, options_),
      peers_(environment, self, options_, hooks_,
             [this](PeerLink& link, const SuperFrame& frame) {
               router_.messages().OnFrameLost(link, frame);
             }),
      turns_(environment, {options_, hooks_, groups_, peers_, quiescence_, router_, ticker_}),
      router_(environment,
              {options_, hooks_, groups_, admission_, holds_, peers_, quiescence_, turns_}) {}

GroupManager::~GroupManager() {
  Stop();
}

void GroupManager::Start(std::function<void(const Error&)> store_failed) {
  CheckOnLoop(loop_);
  hooks_.store_failed = std::move(store_failed);
  router_.Start();
  ticker_.Start(std::bind_front(&GroupManager::OnTicks, this));
}

void GroupManager::Halt() {
  CheckOnLoop(loop_);
  if (std::exchange(halted_, true)) return;
  turns_.Halt();
  router_.Halt();
  holds_.Halt();
  ticker_.Stop();
  peers_.Halt();
}

void GroupManager::Stop() {
  Halt();
  quiescence_.Clear();
  std::exchange(groups_, {});  // whom a closing group answers may look for another
}

void GroupManager::AddPeer(BrokerId peer) {
  CheckOnLoop(loop_);
  if (peers_.Add(peer) && hooks_.peers_changed) hooks_.peers_changed(peer, true);
}

void GroupManager::RemovePeer(BrokerId peer) {
  CheckOnLoop(loop_);
  router_.RemovePeer(peer);
}

Group& GroupManager::AddGroup(GroupSpec spec, std::unique_ptr<StateMachine> state_machine) {
  CheckOnLoop(loop_);
  const GroupId id = spec.id;
  KRONIKA_CHECK(Find(id) == nullptr, "a broker has one replica of a group");
  const bool starts = !spec.has_backlog;
  GroupEnvironment environment{loop_, store_, admission_, turns_, rng_, options_.raft};
  auto group = std::make_shared<Group>(environment, std::move(spec), std::move(state_machine));
  groups_.Add(group);
  quiescence_.Add(*group);
  holds_.ApplyTo(*group);
  if (hooks_.group_added) hooks_.group_added(id);
  if (starts) group->Start();
  return *group;
}

void GroupManager::RemoveGroup(GroupId id, Done<void> done) {
  CloseGroup(id);
  store_.Append({.group = id, .removed = true}, std::move(done));
}

void GroupManager::CloseGroup(GroupId id) {
  CheckOnLoop(loop_);
  Group* found = Find(id);
  if (found == nullptr) return;
  const auto group = found->shared_from_this();  // its completions may still be on their way
  quiescence_.Remove(*group);
  groups_.Remove(id);
  router_.OnGroupGone(*group);
}

void GroupManager::ForEach(const std::function<void(Group&)>& visit) {
  CheckOnLoop(loop_);
  for (const auto& [id, group] : groups_) visit(*group);
}

void GroupManager::OnTicks(std::uint64_t ticks, bool stood_still) {
  peers_.UpdateClock();
  if (StepDownWhileStalled(ticks)) ticks = 0;
  if (stood_still) quiescence_.OnStandstill();
  quiescence_.Tick(ticks);
  router_.OnTicks(ticks);
  if (options_.shard != 0 && quiescence_.awake() == 0 && !halted_) ticker_.SetSlowed(true);
  turns_.ScheduleTurnEnd();
}

bool GroupManager::StepDownWhileStalled(std::uint64_t ticks) {
  if (!stalls_.Tick(ticks)) {
    stepped_down_at_.reset();
    return false;
  }
  const LeadershipCounters& counters = turns_.leaderships_gained();
  const std::uint64_t gained = counters.by_election + counters.by_transfer;
  if (std::exchange(stepped_down_at_, gained) == gained) return true;
  for (const auto& [id, group] : groups_) {
    if (!group->active() || group->node().role() != Role::kLeader) continue;
    group->AwakeNode().StepDown();
    turns_.MarkDirty(*group);
  }
  return true;
}

}  // namespace kronika::raft

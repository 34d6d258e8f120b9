#include "broker/replicas/replica_repairs.h"

#include <algorithm>
#include <utility>

#include "broker/model/display_name.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

constexpr Duration kRepairPeriod = std::chrono::seconds(1);
// A copy that takes longer does not hold up the next one.
constexpr Duration kRepairTimeout = std::chrono::minutes(10);

}  // namespace

void ReplicaRepairs::Start() {
  scope_.RunAfterPeriod(kRepairPeriod, [this] { Look(); });
}

void ReplicaRepairs::Look() {
  Start();
  if (asking_) return;
  asking_ = true;
  ask_fenced_(scope_.Guard(
      [this, image = environment_.image()](const Result<std::vector<GroupId>>& fenced) {
        asking_ = false;
        if (fenced) OnFenced(*image, *fenced);
      }));
}

void ReplicaRepairs::OnFenced(const metadata::Image& image, const std::vector<GroupId>& fenced) {
  if (StillUnderWay(image, fenced)) return;
  for (const GroupId group : fenced) {
    const raft::ReplicaId damaged = replacer_.FindReplaceable(image, group);
    const BrokerId leader = replacer_.FindOtherLeader(group);
    if (!damaged.valid() || Exhausted(group, image.FindMembers(group)->wish.has_value())) continue;
    if (leader == kNoBroker) {
      Wait(group,
           "the partition has no leader. If this persists, a majority of its replicas are corrupt "
           "or missing: stop the broker, then restore any files that were moved, or copy the "
           "corrupt segment from another broker (\"Damage\" in docs/operate/check.md). As a last "
           "resort, see `kronika cluster recover --dry-run`");
      continue;
    }
    return AskLeader({group, damaged, environment_.loop.Now()}, leader);
  }
}

bool ReplicaRepairs::StillUnderWay(const metadata::Image& image,
                                   const std::vector<GroupId>& fenced) {
  if (!under_way_) return false;
  const Repair& repair = *under_way_;
  const auto* members = image.FindMembers(repair.group);
  const raft::ReplicaId now = members ? members->ReplicaOf(environment_.self) : raft::ReplicaId{};
  const bool again =
      now != repair.damaged && std::ranges::find(fenced, repair.group) != fenced.end();
  const bool late = environment_.loop.Now() - repair.begun > kRepairTimeout;
  if (now.valid() && !again && !late && (now == repair.damaged || members->wish)) return true;
  if (now.valid() && !again && !late) {
    ++completed_;
    environment_.log.Info("{}: the fenced replica was rebuilt and has rejoined the quorum",
                          DisplayName(image, repair.group));
  }
  under_way_.reset();
  return false;
}

// A crash fences all replicas that were just being added, which says nothing of the disk.
bool ReplicaRepairs::Exhausted(GroupId group, bool is_being_added) {
  const Instant now = environment_.loop.Now();
  while (!last_hour_.empty() && now - last_hour_.front() > std::chrono::hours(1))
    last_hour_.pop_front();
  const bool often =
      repairs_[group] >= kPerReplicaMax || (!is_being_added && last_hour_.size() >= kPerHourMax);
  if (!often) return false;
  if (told_.emplace(group, "").second) {
    environment_.log.Error(
        "{}: this replica stays fenced: replicas on this broker needed rebuilding too often, so "
        "the disk is probably failing. Replace the disk, then run: {}",
        DisplayName(*environment_.image(), group), metadata::ReplaceCommand(environment_.self));
  }
  return true;
}

void ReplicaRepairs::AskLeader(const Repair& repair, BrokerId leader) {
  asking_ = true;
  replacer_.AskLeader(
      leader, {repair.group},
      [this, repair](const Result<std::vector<ReplicaReplacer::Spare>>& spares) {
        asking_ = false;
        if (spares && !spares->empty()) return AskController(repair, spares->front());
        if (spares)
          Wait(repair.group, "the other replicas do not have a quorum; start any offline brokers");
      });
}

void ReplicaRepairs::AskController(const Repair& repair, const ReplicaReplacer::Spare& spare) {
  const auto on_answer = [this, repair](const Status& placed) {
    asking_ = false;
    const std::string name = DisplayName(*environment_.image(), repair.group);
    if (!placed) {
      return environment_.log.Debug("{}: the controller did not assign a replacement replica: {}",
                                    name, placed.error().Describe());
    }
    ++begun_;
    ++repairs_[repair.group];
    last_hour_.push_back(environment_.loop.Now());
    under_way_ = repair;
    environment_.log.Info("{}: rebuilding the fenced replica from the other replicas", name);
  };
  asking_ = true;
  if (!replacer_.Replace(spare, repair.damaged, on_answer)) asking_ = false;
}

void ReplicaRepairs::Wait(GroupId group, const std::string& why) {
  if (!told_.emplace(group, why).second) return;
  environment_.log.Warn("{}: cannot rebuild the fenced replica yet: {}",
                        DisplayName(*environment_.image(), group), why);
}

}  // namespace kronika::broker

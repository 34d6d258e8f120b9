#include "broker/replicas/replica_repairs.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/contains.h"
#include "broker/controller/testimony.h"
#include "broker/model/display_name.h"
#include "broker/rpc/operations.h"
#include "broker/rpc/peer_calls.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {
namespace {

constexpr Duration kRepairPeriod = std::chrono::seconds(1);
constexpr Duration kRepairAnswerMax = std::chrono::seconds(2);
constexpr Duration kDecisionMax = std::chrono::seconds(5);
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
  environment_.ask_fenced(scope_.Guard(
      [this, image = environment_.image()](const Result<std::vector<GroupId>>& fenced) {
        asking_ = false;
        if (fenced) OnFenced(*image, *fenced);
      }));
}

void ReplicaRepairs::OnFenced(const metadata::Image& image, const std::vector<GroupId>& fenced) {
  if (StillUnderWay(image, fenced)) return;
  for (const GroupId group : fenced) {
    const raft::ReplicaId damaged = Repairable(image, group, environment_.self);
    const raft::LeaderState* state = environment_.leaders.Find(group);
    if (!damaged.valid() || Exhausted(group, image.FindMembers(group)->wish.has_value())) continue;
    if (!state || state->leader == kNoBroker || state->leader == environment_.self) {
      Wait(group,
           "the partition has no leader. If this persists, a majority of its replicas are corrupt "
           "or missing: stop the broker, then restore any files that were moved, or copy the "
           "corrupt segment from another broker (\"Damage\" in docs/operate/check.md). As a last "
           "resort, see `kronika cluster recover --dry-run`");
      continue;
    }
    return AskLeader({group, damaged, environment_.loop.Now()}, state->leader);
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

raft::ReplicaId ReplicaRepairs::Repairable(const metadata::Image& image, GroupId group,
                                           BrokerId self) {
  const auto* members = image.FindMembers(group);
  if (members == nullptr) return {};
  const raft::ReplicaId own = members->ReplicaOf(self);
  const bool is_awaited =
      members->wish && Contains(members->wish->voters, own) && !Contains(members->voters, own);
  return !members->wish || is_awaited ? own : raft::ReplicaId();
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

// Its word is newer than whatever is known here.
void ReplicaRepairs::AskLeader(const Repair& repair, BrokerId leader) {
  asking_ = true;
  rpc::Testify::Send(
      environment_.calls, leader, environment_.self, kRepairAnswerMax,
      scope_.Guard([this, repair](const Result<Testimony>& said) {
        asking_ = false;
        const bool safe =
            said && std::ranges::find(said->led_without, repair.group) != said->led_without.end();
        if (safe) return AskController(repair);
        if (said)
          return Wait(repair.group,
                      "the other replicas do not have a quorum; start any offline brokers");
        if (said.error().code == ErrorCode::kUnsupported)
          Wait(repair.group, "the partition leader runs an older release; upgrade it");
      }));
}

void ReplicaRepairs::AskController(const Repair& repair) {
  if (!environment_.gate.Check()) return;
  asking_ = true;
  const op::ReplaceReplica::Request request{repair.group, repair.damaged};
  environment_.controller.Ask(
      CallKind::kReplaceReplica, Slice::CopyOf(EncodePayload(request)),
      environment_.loop.Now() + kDecisionMax, scope_.Guard([this, repair](Result<Slice> answer) {
        asking_ = false;
        if (!answer) {
          return environment_.log.Debug(
              "{}: the controller did not assign a replacement replica: {}",
              DisplayName(*environment_.image(), repair.group), answer.error().Describe());
        }
        ++begun_;
        ++repairs_[repair.group];
        last_hour_.push_back(environment_.loop.Now());
        under_way_ = repair;
        environment_.log.Info("{}: rebuilding the fenced replica from the other replicas",
                              DisplayName(*environment_.image(), repair.group));
      }));
}

void ReplicaRepairs::Wait(GroupId group, const std::string& why) {
  if (!told_.emplace(group, why).second) return;
  environment_.log.Warn("{}: cannot rebuild the fenced replica yet: {}",
                        DisplayName(*environment_.image(), group), why);
}

}  // namespace kronika::broker

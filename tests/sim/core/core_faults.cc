#include "tests/sim/core/core_faults.h"

namespace kronika::sim {

void CoreFaults::Start(bool with_stops) {
  group_.After(100, "request", {}, [this] { NextRequest(); });
  group_.After(400, "fault", {}, [this] { NextFault(); });
  if (with_stops) group_.After(700, "stop of one", {}, [this] { NextStop(); });
}

void CoreFaults::NextFault() {
  if (!storm_) return;
  if (rng_.Chance(0.4)) CheckpointOne();
  switch (rng_.Below(12)) {
    case 0:
    case 1:
      CrashOne();
      break;
    case 2:
      PauseOne();
      break;
    case 3:
    case 4:
      CutSome();
      break;
    case 5:
      SlowDisk();
      break;
    case 6:
      RefuseForAWhile();
      break;
    case 7:
      ResetStream();
      break;
    case 8:
      Transfer();
      break;
    case 9:
    case 10:
      ChangeMembership();
      break;
    default:
      CheckpointOne();
      break;
  }
  group_.After(20 + static_cast<std::int64_t>(
                        rng_.Below(static_cast<std::uint64_t>(group_.weather().fault_ms_max))),
               "fault", {}, [this] { NextFault(); });
}

void CoreFaults::CrashOne() {
  const Id id = group_.AnyHost();
  CoreReplica& replica = *group_.At(id).replica;
  if (!replica.alive()) return;
  group_.Note("crash " + id.Describe(), false);
  group_.Count("crashes");
  group_.Crash(id, rng_.Below(replica.writes_pending() + 1));
  const auto delay = static_cast<std::int64_t>(rng_.Chance(0.3) ? 5 : 50 + rng_.Below(4000));
  group_.After(delay, "restart", id, [this, id] { group_.Restart(id); });
}

// As the daemon stops: it stands aside, hands over what it leads, and ends with everything written.
void CoreFaults::StopOne() {
  const Id id = rng_.Chance(0.5) ? group_.AnyLeader() : group_.AnyHost();
  raft::Node* node = id.valid() ? group_.NodeOf(id) : nullptr;
  Host* host = node == nullptr ? nullptr : &group_.At(id);
  if (host == nullptr || host->paused_until > group_.now_ms() || host->leads_up_to) return;
  group_.Note("stop " + id.Describe(), false);
  group_.Count("stops");
  host->leads_up_to = node->role() == raft::Role::kLeader ? node->term() : Term{};
  node->StandAside();
  HandOver(id);
  group_.After(static_cast<std::int64_t>(50 + rng_.Below(2000)), "stop", id,
               [this, id] { group_.Stop(id); });
}

void CoreFaults::NextStop() {
  if (!storm_) return;
  StopOne();
  group_.After(500 + static_cast<std::int64_t>(rng_.Below(4000)), "stop of one", {},
               [this] { NextStop(); });
}

void CoreFaults::HandOver(Id id) {
  raft::Node* node = group_.NodeOf(id);
  if (node->role() == raft::Role::kLeader) {
    const std::vector<Id> voters = node->status().membership.voters;
    const auto result = node->TransferLeadership(voters[rng_.Below(voters.size())]);
    if (result) group_.Count("hand-overs");
  }
  group_.Settle(id);
  group_.After(100, "hand over", id, [this, id] { HandOver(id); });
}

void CoreFaults::PauseOne() {
  const Id id = group_.AnyHost();
  Host& host = group_.At(id);
  const auto gap = static_cast<std::int64_t>(100 + rng_.Below(3000));
  host.paused_until = group_.now_ms() + gap;
  group_.Note("pause " + id.Describe() + " for " + std::to_string(gap), false);
  group_.Count("pauses");
  group_.After(gap, "resume", id, [this, id, gap] {
    raft::Node* node = group_.NodeOf(id);
    // A client that asks before the replica has read what happened meanwhile.
    if (node != nullptr && rng_.Chance(0.5)) group_.Read(id);
    if (node != nullptr && gap > group_.options().election_timeout_ticks * 50) node->ResetLeases();
    group_.Settle(id);
  });
}

void CoreFaults::CutSome() {
  const std::uint64_t kind = rng_.Below(3);
  std::set<Link> cut;
  const Id one = group_.AnyHost();
  for (const auto& [id, host] : group_.hosts()) {
    for (const auto& [other, peer] : group_.hosts()) {
      if (id == other) continue;
      const bool apart = (kind == 0 && rng_.Chance(0.3)) || (kind == 1 && id == one) ||
                         (kind == 2 && (id.broker.value % 2 != other.broker.value % 2));
      if (apart) cut.insert({id, other});
    }
  }
  group_.Count("cuts");
  group_.Note("cut, kind " + std::to_string(kind), false);
  for (const Link& link : cut) group_.Cut(link);
  group_.After(static_cast<std::int64_t>(100 + rng_.Below(3000)), "heal", {}, [this, cut] {
    if (!storm_) return;  // all cuts of the storm are gone, those of the calm stay
    for (const Link& link : cut) group_.HealLink(link);
    group_.Note("cut healed", false);
  });
}

void CoreFaults::SlowDisk() {
  group_.At(group_.AnyHost()).disk_slow_until =
      group_.now_ms() + static_cast<std::int64_t>(500 + rng_.Below(3000));
  group_.Count("slow disks");
}

void CoreFaults::RefuseForAWhile() {
  group_.At(group_.AnyHost()).refuse_until =
      group_.now_ms() + static_cast<std::int64_t>(100 + rng_.Below(1500));
  group_.Count("busy periods");
}

void CoreFaults::ResetStream() {
  const Id id = group_.AnyHost();
  const Id peer = group_.AnyHost();
  raft::Node* node = group_.NodeOf(id);
  if (node == nullptr || group_.At(id).paused_until > group_.now_ms()) return;
  group_.Count("streams reset");
  node->ResetProgress(peer.broker);
  node->OnPeerSilent(peer.broker);
  group_.Settle(id);
}

void CoreFaults::Transfer() {
  const Id leader = group_.AnyLeader();
  if (!leader.valid()) return;
  group_.Count("transfers");
  IgnoreError(group_.NodeOf(leader)->TransferLeadership(group_.AnyHost()),
              "a refusal is an outcome, too");
  group_.Settle(leader);
}

void CoreFaults::AddLearners(raft::Membership& target) {
  const std::uint64_t count = rng_.Chance(0.3) ? 3 : 1;
  const Incarnation incarnation{target.metadata_index + 1};
  const auto first = static_cast<std::int32_t>(rng_.Below(6));
  for (std::uint64_t i = 0; i < count && group_.hosts().size() + i < 10; ++i) {
    target.learners.push_back({BrokerId{(first + static_cast<std::int32_t>(i)) % 6}, incarnation});
  }
}

// Wishes for one replica more, one less, or another incarnation: as learners first, then as voters.
void CoreFaults::ChangeMembership() {
  const Id leader = group_.AnyLeader();
  if (!leader.valid()) return;
  const raft::Membership now = group_.NodeOf(leader)->status().membership;
  raft::Membership target{.voters = now.voters, .learners = now.learners};
  target.metadata_index = ++metadata_index_;
  // Now and then an image that fell behind wishes what was wished before.
  if (rng_.Chance(0.1) && metadata_index_ > 2) target.metadata_index -= 2;
  if (rng_.Chance(0.4) && target.voters.size() > 1) {
    target.voters.erase(target.voters.begin() +
                        static_cast<std::ptrdiff_t>(rng_.Below(target.voters.size())));
  }
  if (!target.learners.empty()) {
    if (rng_.Chance(0.3)) target.voters.clear();
    target.voters.insert(target.voters.end(), target.learners.begin(), target.learners.end());
    target.learners.clear();
  } else {
    AddLearners(target);
  }
  const auto result = group_.NodeOf(leader)->ProposeMembership(target, group_.now_ms());
  if (result) {
    group_.Note(leader.Describe() + " wishes " + target.Describe(), false);
    group_.Count("configuration changes");
    for (const Id& id : target.learners) {
      if (!group_.hosts().contains(id)) group_.AddReplica(id, {});
    }
  }
  group_.Settle(leader);
}

void CoreFaults::CheckpointOne() {
  const Id id = group_.AnyHost();
  Host& host = group_.At(id);
  if (!host.replica->alive() || host.paused_until > group_.now_ms()) return;
  host.replica->Checkpoint();
  const raft::NodeStatus status = host.replica->node().status();
  if (rng_.Chance(0.7))
    host.replica->Release(status.applied - rng_.Below(status.applied.value + 1));
  group_.Count("checkpoints");
  group_.Settle(id);
}

void CoreFaults::NextRequest() {
  if (!storm_) return;
  const Id id = rng_.Chance(0.2) ? group_.AnyHost() : group_.AnyLeader();
  raft::Node* node = id.valid() ? group_.NodeOf(id) : nullptr;
  if (node != nullptr && group_.At(id).paused_until <= group_.now_ms()) {
    if (rng_.Chance(0.2)) {
      group_.Read(id);
    } else {
      for (std::uint64_t count = 1 + rng_.Below(4); count > 0; --count) {
        const std::string payload(1 + rng_.Below(40), static_cast<char>('a' + rng_.Below(26)));
        const auto result =
            node->Propose(raft::EntryType::kData, Slice::CopyOf(payload), group_.now_ms());
        group_.Count(result ? "proposals" : "proposals refused");
      }
    }
    group_.Settle(id);
  }
  group_.After(10 + static_cast<std::int64_t>(rng_.Below(80)), "request", {},
               [this] { NextRequest(); });
}

}  // namespace kronika::sim

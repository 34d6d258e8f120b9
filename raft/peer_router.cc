#include "raft/peer_router.h"

#include <utility>

#include "base/steps.h"
#include "raft/group_walk.h"

namespace kronika::raft {
namespace {

constexpr int kDigestTicks = 100;          // a part of all leader states again, every 5 s
constexpr std::size_t kDigestsOfAll = 12;  // and so all of them every minute
constexpr int kJournalTicks = 5;           // how far the journal is, if that is news

}  // namespace

PeerRouter::PeerRouter(const ManagerEnvironment& environment, const Parts& parts)
    : loop_(environment.loop),
      transport_(environment.transport),
      rng_(environment.rng),
      options_(parts.options),
      hooks_(parts.hooks),
      groups_(parts.groups),
      admission_(parts.admission),
      holds_(parts.holds),
      peers_(parts.peers),
      quiescence_(parts.quiescence),
      scheduler_(parts.scheduler),
      calls_(loop_, rng_.Next(), std::bind_front(&PeerRouter::SendCall, this)),
      snapshots_(environment, groups_, peers_, admission_, scheduler_),
      messages_(environment, hooks_, groups_, peers_, snapshots_) {}

void PeerRouter::Start() {
  transport_.SetHandlers(
      [this](BrokerId from, Lane lane, Frame frame) { OnFrame(from, lane, frame); },
      [this](PeerState state) { OnPeer(state); });
}

void PeerRouter::RemovePeer(BrokerId peer) {
  quiescence_.WakeWith(peer);
  if (!peers_.Remove(peer)) return;
  calls_.OnPeerLost(peer);
  snapshots_.OnPeerLost(peer);
  transport_.Forget(peer);
  if (hooks_.peer_lost) hooks_.peer_lost(peer);
  if (hooks_.peers_changed) hooks_.peers_changed(peer, false);
}

void PeerRouter::OnGroupGone(const Group& group) {
  const GroupId id = group.id();
  for (PeerLink* link : peers_.links()) {
    link->beats_out.Forget(id);
    link->beats_in.Forget(id);
  }
  leader_states_.Withdraw(id, group.self().broker);
  snapshots_.OnGroupGone(id);
}

bool PeerRouter::SendCall(BrokerId to, std::optional<Call> call, std::optional<CallAnswer> answer) {
  PeerLink* link = peers_.Link(to);
  if (!link || !link->up(Lane::kData)) return false;
  SuperFrame& frame = link->Open(Lane::kData);
  std::size_t bytes = call ? call->payload.size() : answer->result ? answer->result->size() : 64;
  if (call) frame.calls.push_back(std::move(*call));
  if (answer) frame.call_answers.push_back(std::move(*answer));
  link->Filled(Lane::kData, bytes);
  scheduler_.ScheduleTurnEnd();
  return true;
}

void PeerRouter::OnTicks(std::uint64_t ticks) {
  const auto beat = static_cast<std::uint64_t>(options_.raft.heartbeat_ticks);
  const std::uint64_t now = quiescence_.ticks();
  for (PeerLink* link : peers_.links()) {
    if (now % kJournalTicks < ticks) link->TellJournal();
    if (now % beat < ticks) link->BeatForSleepers();
    // The partitions' beats take other links, but the main loops judge each other by this one.
    const bool has_further_links = options_.shards > 0 || peers_.HasOtherLinks(link->peer(), 0);
    if (now % beat < ticks && link->id() == kMainLink && has_further_links)
      link->Open(Lane::kLiveness).journal = Life{};
  }
  if (now % kDigestTicks >= ticks || options_.shard != 0) return;
  const auto part = leader_states_.LedPart(kDigestsOfAll);
  const bool asks = leader_states_.Forgot();
  for (PeerLink* link : peers_.links()) {
    if (link->id() != kMainLink) continue;
    link->AddLeaders(std::exchange(link->leaders_lost, false) ? leader_states_.Led() : part);
    if (asks) link->Open(Lane::kLiveness).leaders_wanted = true;
  }
}

void PeerRouter::Flush() {
  const auto changes = leader_states_.TakeChanges();
  for (PeerLink* link : peers_.links()) {
    if (link->id() == kMainLink) link->AddLeaders(changes);
  }
  peers_.Flush(admission_.disk_room());
}

void PeerRouter::OnPeer(PeerState state) {
  CheckOnLoop(loop_);
  if (halted_) return;
  // Another lane of the main link may be of a new process, while the old one's links still stand.
  const bool names_links = state.up && (state.link != kMainLink || state.lane == Lane::kLiveness);
  if (names_links && peers_.HasOtherLinks(state.peer, state.further_links))
    ChangeLinks(state.peer, state.further_links);
  PeerLink* link = peers_.Link(state.peer, state.link);
  if (!link) {
    // This shard has yet to learn of the peer, and would never hear of the lane again.
    if (state.up && state.link != kMainLink) transport_.Reset(state.peer, state.link, state.lane);
    return;
  }
  if (state.lane == Lane::kLiveness) quiescence_.WakeWith(state.peer, link);
  link->SetUp(state.lane, state.up);
  if (state.damaged) peers_.CountDamage(*link);
  switch (state.lane) {
    case Lane::kLiveness:
      OnLivenessChanged(*link);
      break;
    case Lane::kData:
      if (!state.up && state.link == kMainLink) calls_.OnPeerLost(state.peer);
      ResetProgress(state.peer, state.link);
      break;
    case Lane::kCatchUp:
      if (!state.up) snapshots_.OnLinkLost(*link);
      // An install that found the lane down waits for a second try: this is its moment.
      if (state.up) ResetProgress(state.peer, state.link);
      break;
  }
  scheduler_.ScheduleTurnEnd();
}

// The peer has come with another number of shards, so groups change their links.
void PeerRouter::ChangeLinks(BrokerId peer, std::size_t further_links) {
  quiescence_.WakeWith(peer);
  peers_.SetFurtherLinks(peer, further_links);
  snapshots_.OnPeerLost(peer);
  ResetProgress(peer, std::nullopt);
  ReportLiveness(peer, std::nullopt);
}

bool PeerRouter::IsOnLink(const Group& group, BrokerId peer, std::optional<LinkId> link) const {
  if (!HasReplicaOn(group, peer)) return false;
  const PeerLink* own = peers_.Link(peer, group);
  return !link || own == nullptr || own->id() == *link;
}

void PeerRouter::ResetProgress(BrokerId peer, std::optional<LinkId> link) {
  const auto reset = [=, this](Group& group) {
    if (!group.active() || group.node().role() != Role::kLeader || !IsOnLink(group, peer, link))
      return;
    group.AwakeNode().ResetProgress(peer);
    scheduler_.MarkDirty(group);
  };
  RunInSteps(
      scope_, "handling a change of an inter-broker connection",
      [this, reset, walk = GroupWalk()]() mutable { return halted_ || walk.Step(groups_, reset); });
}

void PeerRouter::OnLivenessChanged(PeerLink& link) {
  const bool up = link.up(Lane::kLiveness);
  link.beats_out.Reset();
  link.beats_in.Reset();
  link.sleep_out.Begin(0);
  link.sleep_in.End();
  if (up) link.sleep_in.Begin(rng_.Next() | 1);
  if (up && link.id() == kMainLink) {
    link.Open(Lane::kLiveness).leaders = leader_states_.Led();
    link.Open(Lane::kLiveness).leaders_wanted = true;
  }
  link.disk_room = DiskRoom::kUnsaid;
  if (!up && hooks_.peer_lost && &link == peers_.Link(link.peer())) hooks_.peer_lost(link.peer());
  ReportLiveness(link.peer(), link.id());
}

void PeerRouter::ReportLiveness(BrokerId peer, std::optional<LinkId> link) {
  const auto entry = liveness_walks_.insert(peer);
  const auto report = [=, this](Group& group) {
    if (IsOnLink(group, peer, link)) ReportLiveness(group, peer);
  };
  RunInSteps(scope_, "handling a broker going online or offline",
             [this, entry, report, walk = GroupWalk()]() mutable {
               const bool done = halted_ || walk.Step(groups_, report);
               if (done) liveness_walks_.erase(entry);
               return done;
             });
}

void PeerRouter::ReportLiveness(Group& group, BrokerId peer) {
  const int rank = peers_.ElectionRank(group);
  group.AwakeNode().SetElectionRank(rank);
  if (!group.active()) return;
  if (!peers_.IsLiveFor(group, peer)) {
    group.AwakeNode().OnPeerSilent(peer);
  } else if (!group.status().leader.valid() && rank == 0 &&
             group.status().membership.IsVoter(group.self())) {
    group.Campaign();  // a group without a leader has a new voter to ask
  }
  scheduler_.MarkDirty(group);
}

// Another broker's walk may be ahead of the one here. A group that has not heard of its leader's
// loss would refuse the pre-vote, and stay without a leader until a timer runs out.
void PeerRouter::ReportLossesBeforePreVotes(const SuperFrame& frame) {
  if (liveness_walks_.empty()) return;
  for (const GroupMessage& each : frame.messages) {
    Group* group = each.message.type == MessageType::kPreVote ? groups_.Find(each.group) : nullptr;
    if (group == nullptr) continue;
    const BrokerId leader = group->status().leader.broker;
    if (liveness_walks_.contains(leader) && !peers_.IsLiveFor(*group, leader))
      ReportLiveness(*group, leader);
  }
}

void PeerRouter::OnFrame(BrokerId from, Lane lane, const Frame& frame) {
  CheckOnLoop(loop_);
  PeerLink* link = peers_.Link(from, frame.link);
  if (!link || halted_ || holds_.frozen()) return;
  auto decoded = peers_.Receive(*link, lane, frame);
  if (!decoded) return;
  const DiskRoom room = decoded->disk_room;
  // One lane only: on another an older word may come later.
  if (const DiskRoom before = link->disk_room; lane == Lane::kLiveness && before != room) {
    link->disk_room = room;
    // Leaders judge anew who is in sync. The worst of all links counts for each.
    const bool is_first_word = room == DiskRoom::kEnough && before == DiskRoom::kUnsaid;
    quiescence_.WakeWith(from, is_first_word ? link : nullptr);
    if (hooks_.peer_disk) hooks_.peer_disk(from, room);
  }
  if (hooks_.peer_durable && decoded->journal)
    hooks_.peer_durable(from, decoded->journal_shard, *decoded->journal);
  ReportLossesBeforePreVotes(*decoded);
  messages_.OnFrame(*link, *decoded);
  quiescence_.OnFrame(*link, *decoded);
  for (const auto& state : decoded->leaders) leader_states_.Learn(state);
  if (decoded->leaders_wanted) link->AddLeaders(leader_states_.Led());
  snapshots_.OnFrame(*link, *decoded);
  for (const auto& call : decoded->calls) calls_.OnCall(from, call);
  for (auto& answer : decoded->call_answers) calls_.OnAnswer(from, std::move(answer));
  scheduler_.ScheduleTurnEnd();
}

}  // namespace kronika::raft

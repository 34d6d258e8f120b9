#include "raft/group_manager.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/check.h"
#include "base/steps.h"
#include "raft/group_walk.h"

namespace kronika::raft {
namespace {

constexpr int kDirtyRoundsMax = 8;  // then the loop gets a turn, so that liveness is never starved
constexpr std::size_t kGroupsPrefetchedTogether = 32;
// The groups that are awake share the memory of so many tails. What a follower lacks beyond its
// part is read from the journal.
constexpr std::size_t kWholeTailsMax = 256;
constexpr int kDigestTicks = 100;          // a part of all leader states again, every 5 s
constexpr std::size_t kDigestsOfAll = 12;  // and so all of them every minute
constexpr int kJournalTicks = 5;           // how far the journal is, if that is news

}  // namespace

GroupManager::GroupManager(const ManagerEnvironment& environment, BrokerId self,
                           ManagerOptions options)
    : loop_(environment.loop),
      transport_(environment.transport),
      store_(environment.store),
      rng_(environment.rng),
      log_(environment.log),
      options_(options),
      stalls_(environment, options_),
      peers_(
          environment, self, options_, hooks_,
          [this](PeerLink& link, const SuperFrame& frame) { messages_.OnFrameLost(link, frame); }),
      calls_(loop_, rng_.Next(),
             [this](BrokerId to, std::optional<Call> call, std::optional<CallAnswer> answer) {
               PeerLink* link = peers_.Link(to);
               if (!link || !link->up(Lane::kData)) return false;
               SuperFrame& frame = link->Open(Lane::kData);
               std::size_t bytes = call             ? call->payload.size()
                                   : answer->result ? answer->result->size()
                                                    : 64;
               if (call) frame.calls.push_back(std::move(*call));
               if (answer) frame.call_answers.push_back(std::move(*answer));
               link->Filled(Lane::kData, bytes);
               ScheduleTurnEnd();
               return true;
             }),
      snapshots_(environment, groups_, peers_, admission_, *this),
      messages_(environment, hooks_, groups_, peers_, snapshots_) {}

GroupManager::~GroupManager() {
  Stop();
}

void GroupManager::Start(StoreFailedHandler store_failed) {
  store_failed_ = std::move(store_failed);
  transport_.SetHandlers(
      [this](BrokerId from, Lane lane, Frame frame) { OnFrame(from, lane, frame); },
      [this](PeerState state) { OnPeer(state); });
  ticker_.Start(std::bind_front(&GroupManager::OnTicks, this));
}

void GroupManager::Halt() {
  if (std::exchange(stopped_, true)) return;
  ticker_.Stop();
  peers_.Halt();
}

void GroupManager::Stop() {
  Halt();
  quiescence_.Clear();
  inactive_.clear();
  std::exchange(groups_, {});  // whom a closing group answers may look for another
}

void GroupManager::AddPeer(BrokerId peer) {
  if (peers_.Add(peer) && hooks_.peers_changed) hooks_.peers_changed(peer, true);
}

void GroupManager::RemovePeer(BrokerId peer) {
  quiescence_.WakeWith(peer);
  if (!peers_.Remove(peer)) return;
  calls_.OnPeerLost(peer);
  snapshots_.OnPeerLost(peer);
  transport_.Forget(peer);
  if (hooks_.peer_lost) hooks_.peer_lost(peer);
  if (hooks_.peers_changed) hooks_.peers_changed(peer, false);
}

Group& GroupManager::AddGroup(GroupSpec spec, std::unique_ptr<StateMachine> state_machine) {
  GroupId id = spec.id;
  KRONIKA_CHECK(Find(id) == nullptr, "a broker has one replica of a group");
  const bool starts = !spec.has_backlog;
  GroupEnvironment environment{loop_, store_, admission_, *this, rng_, options_.raft};
  auto group = std::make_shared<Group>(environment, std::move(spec), std::move(state_machine));
  groups_.Add(group);
  quiescence_.Add(*group);
  if (stands_aside_) group->StandAside();
  if (draws_identities_) group->DrawIdentities();
  group->Hold(SilenceFor(id));
  inactive_.insert(id);
  if (hooks_.group_added) hooks_.group_added(id);
  if (starts) group->Start();
  return *group;
}

void GroupManager::RemoveGroup(GroupId id, Done<void> done) {
  CloseGroup(id);
  store_.Append({.group = id, .removed = true}, std::move(done));
}

void GroupManager::CloseGroup(GroupId id) {
  Group* found = Find(id);
  if (found == nullptr) return;
  const auto group = found->shared_from_this();  // its completions may still be on their way
  quiescence_.Remove(*group);
  inactive_.erase(id);
  groups_.Remove(id);
  for (PeerLink* link : peers_.links()) {
    link->beats_out.Forget(id);
    link->beats_in.Forget(id);
  }
  leader_states_.Withdraw(id, group->self().broker);
  snapshots_.OnGroupGone(id);
}

void GroupManager::ForEach(const std::function<void(Group&)>& visit) {
  for (const auto& [id, group] : groups_) visit(*group);
}

void GroupManager::ForEachInSteps(std::string_view name, std::function<void(Group&)> visit) {
  RunInSteps(scope_, name, [this, walk = GroupWalk(), visit = std::move(visit)]() mutable {
    return stopped_ || walk.Step(*this, visit);
  });
}

void GroupManager::StandAside() {
  stands_aside_ = true;
  for (const auto& [id, group] : groups_) group->StandAside();
}

void GroupManager::DrawIdentities() {
  if (std::exchange(draws_identities_, true)) return;
  for (const auto& [id, group] : groups_) group->DrawIdentities();
}

Silence GroupManager::SilenceFor(GroupId group) const {
  if (frozen_) return Silence::kAll;
  return group == kMetadataGroup ? metadata_silence_ : partition_silence_;
}

void GroupManager::ReleasePartitions() {
  if (std::exchange(partition_silence_, Silence::kNone) == Silence::kNone || frozen_) return;
  ForEachInSteps("reactivating partitions", [this](Group& group) {
    if (group.id() != kMetadataGroup && group.silent() && !frozen_) group.Release();
  });
}

void GroupManager::ReleaseVotes() {
  metadata_silence_ = Silence::kNone;
  if (Group* group = Find(kMetadataGroup); group && !frozen_) group->Release();
}

void GroupManager::Freeze() {
  if (std::exchange(frozen_, true)) return;
  for (const auto& [id, group] : groups_) group->Freeze();
  peers_.ResetStreams();
}

void GroupManager::Thaw() {
  if (!std::exchange(frozen_, false)) return;
  peers_.ResetStreams();  // of one whose hello was taken just before the freeze, frames are missing
  for (const auto& [id, group] : groups_) {
    const Silence silence = SilenceFor(id);
    silence == Silence::kNone ? group->Release() : group->Hold(silence);
  }
}

void GroupManager::OnTicks(std::uint64_t ticks, bool stood_still) {
  peers_.UpdateClock();
  if (StepDownWhileStalled(ticks)) ticks = 0;
  if (stood_still) quiescence_.OnStandstill();
  quiescence_.Tick(ticks);
  TellAll(ticks);
  if (options_.shard != 0 && quiescence_.awake() == 0 && !stopped_) ticker_.SetSlowed(true);
  ScheduleTurnEnd();
}

// What is due every so many ticks, `ticks` of which have just passed.
void GroupManager::TellAll(std::uint64_t ticks) {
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

bool GroupManager::StepDownWhileStalled(std::uint64_t ticks) {
  if (!stalls_.Tick(ticks)) {
    may_lead_ = true;
    return false;
  }
  if (!std::exchange(may_lead_, false)) return true;
  for (const auto& [id, group] : groups_) {
    if (!group->active() || group->node().role() != Role::kLeader) continue;
    group->AwakeNode().StepDown();
    MarkDirty(*group);
  }
  return true;
}

void GroupManager::MarkDirty(Group& group) {
  Wake(group);
  if (group.MarkQueued()) dirty_.push_back(group.id());
  ScheduleTurnEnd();
}

void GroupManager::ScheduleTurnEnd() {
  if (turn_end_scheduled_ || stopped_) return;
  turn_end_scheduled_ = true;
  scope_.Post([this] { EndTurn(); });
}

void GroupManager::ProcessDirty() {
  std::size_t left = options_.processed_groups_max;
  std::size_t prefetched = 0;  // at the front of the queue
  for (int round = 0; round < kDirtyRoundsMax; ++round) {
    for (std::size_t due = dirty_.size(); due > 0 && left > 0 && !stopped_; --due, --left) {
      if (prefetched == 0) {
        prefetched = std::min({due, left, kGroupsPrefetchedTogether});
        groups_.Prefetch(std::span(dirty_.begin(), prefetched));
      }
      --prefetched;
      Group* group = Find(dirty_.front());
      dirty_.pop_front();
      if (group) group->shared_from_this()->Process();  // its state machine may close it
    }
  }
  // Its elections and commits wait behind no partitions.
  if (left > 0 || stopped_) return;
  if (Group* metadata = Find(kMetadataGroup)) metadata->shared_from_this()->Process();
}

void GroupManager::EndTurn() {
  turn_end_scheduled_ = false;
  if (is_at_rest() && quiescence_.awake() > 0 && !stopped_) {
    ticker_.SetSlowed(false);
    if (hooks_.rest_ended) hooks_.rest_ended();
  }
  ProcessDirty();
  const auto changes = leader_states_.TakeChanges();
  for (PeerLink* link : peers_.links()) {
    if (link->id() == kMainLink) link->AddLeaders(changes);
  }
  peers_.Flush(admission_.disk_room());
  if (!dirty_.empty()) ScheduleTurnEnd();
}

void GroupManager::OnPeer(PeerState state) {
  if (stopped_) return;
  // Another lane of the main link may be of a new process, while the old one's links still stand.
  const bool names_links = state.up && (state.link != kMainLink || state.lane == Lane::kLiveness);
  if (names_links && peers_.HasOtherLinks(state.peer, state.further_links))
    ChangeLinks(state.peer, state.further_links);
  PeerLink* link = peers_.Link(state.peer, state.link);
  if (!link) {
    // This shard has yet to learn of the peer, and would never be told of the lane again.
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
  ScheduleTurnEnd();
}

// The peer has come with another number of shards, so groups change their links.
void GroupManager::ChangeLinks(BrokerId peer, std::size_t further_links) {
  quiescence_.WakeWith(peer);
  peers_.SetFurtherLinks(peer, further_links);
  snapshots_.OnPeerLost(peer);
  ResetProgress(peer, std::nullopt);
  TellLiveness(peer, std::nullopt);
}

bool GroupManager::IsOnLink(const Group& group, BrokerId peer, std::optional<LinkId> link) const {
  if (!HasReplicaOn(group, peer)) return false;
  const PeerLink* own = peers_.Link(peer, group);
  return !link || own == nullptr || own->id() == *link;
}

void GroupManager::ResetProgress(BrokerId peer, std::optional<LinkId> link) {
  ForEachInSteps("handling a change of an inter-broker connection", [=, this](Group& group) {
    if (!group.active() || group.node().role() != Role::kLeader || !IsOnLink(group, peer, link))
      return;
    group.AwakeNode().ResetProgress(peer);
    MarkDirty(group);
  });
}

void GroupManager::OnLivenessChanged(PeerLink& link) {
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
  TellLiveness(link.peer(), link.id());
}

void GroupManager::TellLiveness(BrokerId peer, std::optional<LinkId> link) {
  const auto entry = liveness_walks_.insert(peer);
  const auto tell = [=, this](Group& group) {
    if (IsOnLink(group, peer, link)) TellLiveness(group, peer);
  };
  RunInSteps(scope_, "handling a broker going online or offline",
             [this, entry, tell, walk = GroupWalk()]() mutable {
               const bool done = stopped_ || walk.Step(*this, tell);
               if (done) liveness_walks_.erase(entry);
               return done;
             });
}

void GroupManager::TellLiveness(Group& group, BrokerId peer) {
  const int rank = peers_.ElectionRank(group);
  group.AwakeNode().SetElectionRank(rank);
  if (!group.active()) return;
  if (!peers_.IsLiveFor(group, peer)) {
    group.AwakeNode().OnPeerSilent(peer);
  } else if (!group.status().leader.valid() && rank == 0 &&
             group.status().membership.IsVoter(group.self())) {
    group.Campaign();  // a group without a leader has a new voter to ask
  }
  MarkDirty(group);
}

// Another broker's walk may be ahead of the one here. A group that has not heard of its leader's
// loss would refuse the pre-vote, and stay without a leader until a timer runs out.
void GroupManager::TellLossesBeforePreVotes(const SuperFrame& frame) {
  if (liveness_walks_.empty()) return;
  for (const GroupMessage& each : frame.messages) {
    Group* group = each.message.type == MessageType::kPreVote ? Find(each.group) : nullptr;
    if (group == nullptr) continue;
    const BrokerId leader = group->status().leader.broker;
    if (liveness_walks_.contains(leader) && !peers_.IsLiveFor(*group, leader))
      TellLiveness(*group, leader);
  }
}

void GroupManager::OnFrame(BrokerId from, Lane lane, const Frame& frame) {
  PeerLink* link = peers_.Link(from, frame.link);
  if (!link || stopped_ || frozen_) return;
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
  TellLossesBeforePreVotes(*decoded);
  messages_.OnFrame(*link, *decoded);
  quiescence_.OnFrame(*link, *decoded);
  for (const auto& state : decoded->leaders) leader_states_.Learn(state);
  if (decoded->leaders_wanted) link->AddLeaders(leader_states_.Led());
  snapshots_.OnFrame(*link, *decoded);
  for (const auto& call : decoded->calls) calls_.OnCall(from, call);
  for (auto& answer : decoded->call_answers) calls_.OnAnswer(from, std::move(answer));
  ScheduleTurnEnd();
}

void GroupManager::StatusChanged(Group& group) {
  if (group.active() && Find(group.id()) == &group) inactive_.erase(group.id());
  group.AwakeNode().SetElectionRank(peers_.ElectionRank(group));
}

void GroupManager::LeadershipGained(const Group& group) {
  may_lead_ = true;
  ++(group.status().by_transfer ? leaderships_gained_.by_transfer
                                : leaderships_gained_.by_election);
}

void GroupManager::StoreFailed(const Error& error) {
  if (store_failed_) store_failed_(error);
}

// Of two voters that differ neither knows who has the majority, so neither gives way.
void GroupManager::Diverged(const Divergence& divergence) {
  if (divergence.peer_leads && hooks_.diverged) return hooks_.diverged(divergence);
  if (!divergence_told_.Next(loop_.Now())) return;
  log_.Error(
      "{}: the log of broker {} diverges from this broker's at Raft index {}, so neither will vote "
      "for the other. See \"An older copy was let in\" in docs/operate/recover.md",
      hooks_.NameOf(divergence.group), divergence.peer.value, divergence.from.value);
}

std::size_t GroupManager::TailBytes() const {
  return kWholeTailsMax * options_.raft.tail_bytes_max /
         std::max<std::size_t>(quiescence_.awake(), 1);
}

}  // namespace kronika::raft

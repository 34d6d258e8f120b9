#include "raft/group_manager.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/planted.h"
#include "base/steps.h"
#include "raft/core/membership.h"
#include "raft/group_walk.h"

namespace kronika::raft {
namespace {

constexpr int kDirtyRoundsMax = 8;  // then the loop gets a turn, so that liveness is never starved
constexpr Duration kClockHeard = std::chrono::seconds(2);
// Of all groups that are awake. What a follower lacks beyond its part is read from the journal.
constexpr std::size_t kTailBytesMax = 256 << 20;

Lane LaneOf(MessageType type) {
  switch (type) {
    case MessageType::kAppend:
    case MessageType::kAppendResponse:
    case MessageType::kInstallDone:
      return Lane::kData;
    case MessageType::kPreVote:
    case MessageType::kPreVoteResponse:
    case MessageType::kVote:
    case MessageType::kVoteResponse:
    case MessageType::kHeartbeat:
    case MessageType::kHeartbeatResponse:
    case MessageType::kTimeoutNow:
      return Lane::kLiveness;
  }
  std::unreachable();
}

std::size_t PayloadBytes(const Message& message) {
  std::size_t out = 32;
  for (const auto& entry : message.entries) out += entry.payload.size() + 24;
  return out;
}

}  // namespace

GroupManager::GroupManager(const ManagerEnvironment& environment, BrokerId self,
                           ManagerOptions options)
    : loop_(environment.loop),
      transport_(environment.transport),
      store_(environment.store),
      rng_(environment.rng),
      log_(environment.log),
      self_(self),
      options_(options),
      calls_(loop_, rng_.Next(),
             [this](BrokerId to, std::optional<Call> call, std::optional<CallAnswer> answer) {
               PeerLink* link = Link(to);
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
      install_sender_(loop_, log_, rng_.Next(), install_counters_, SenderHooks()),
      install_receiver_(install_counters_, ReceiverHooks()) {}

GroupManager::~GroupManager() {
  Stop();
}

void GroupManager::Start(StoreFailedHandler store_failed) {
  store_failed_ = std::move(store_failed);
  transport_.SetHandlers(
      [this](BrokerId from, Lane lane, Frame frame) { OnFrame(from, lane, std::move(frame)); },
      [this](PeerState state) { OnPeer(state); });
  last_tick_ = loop_.Now();
  tick_timer_ = loop_.RunAfter(options_.tick, [this] { OnTick(); });
}

void GroupManager::Halt() {
  if (std::exchange(stopped_, true)) return;
  loop_.Cancel(tick_timer_);
  loop_.Cancel(flush_timer_);
}

void GroupManager::Stop() {
  Halt();
  awake_.clear();
  inactive_.clear();
  std::exchange(groups_, {});  // whom a closing group answers may look for another
}

void GroupManager::AddPeer(BrokerId peer) {
  if (peer == self_ || peers_.contains(peer)) return;
  auto link = std::make_unique<PeerLink>(peer, transport_);
  link->journal = [this] { return journal_ ? journal_() : Life{}; };
  link->lost = [this, peer](const SuperFrame& frame) { OnFrameLost(peer, frame); };
  peers_.emplace(peer, std::move(link));
}

void GroupManager::RemovePeer(BrokerId peer) {
  WakeWith(peer);
  if (peers_.erase(peer) == 0) return;
  calls_.OnPeerLost(peer);
  EndInstallsWith(peer);
  transport_.Forget(peer);
  if (peer_lost_) peer_lost_(peer);
}

Group& GroupManager::AddGroup(GroupSpec spec, std::unique_ptr<StateMachine> state_machine) {
  GroupId id = spec.id;
  KRONIKA_CHECK(!groups_.contains(id), "a broker has one replica of a group");
  GroupEnvironment environment{loop_, store_, admission_, *this, rng_, options_.raft};
  auto group = std::make_shared<Group>(environment, std::move(spec), std::move(state_machine));
  groups_.emplace(id, group);
  awake_.emplace(id, group.get());
  if (stands_aside_) group->StandAside();
  if (draws_identities_) group->DrawIdentities();
  group->Hold(SilenceFor(id));
  inactive_.insert(id);
  if (added_) added_(id);
  group->Start();
  return *group;
}

void GroupManager::RemoveGroup(GroupId id, Done<void> done) {
  CloseGroup(id);
  store_.Append({.group = id, .removed = true}, std::move(done));
}

void GroupManager::CloseGroup(GroupId id) {
  auto found = groups_.find(id);
  if (found == groups_.end()) return;
  auto group = found->second;  // its completions may still be on their way
  Wake(*group);
  awake_.erase(id);
  inactive_.erase(id);
  groups_.erase(found);
  for (auto& [peer, link] : peers_) {
    link->beats_out.Forget(id);
    link->beats_in.Forget(id);
  }
  leader_states_.Withdraw(id);
  install_receiver_.OnGroupGone(id);
  install_sender_.OnGroupGone(id);
}

Group* GroupManager::Find(GroupId id) {
  auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second.get();
}

Group* GroupManager::After(std::optional<GroupId> id) {
  const auto next = id ? groups_.upper_bound(*id) : groups_.begin();
  return next == groups_.end() ? nullptr : next->second.get();
}

void GroupManager::ForEach(const std::function<void(Group&)>& visit) {
  for (auto& [id, group] : groups_) visit(*group);
}

void GroupManager::ForEachInSteps(std::string_view name, std::function<void(Group&)> visit) {
  RunInSteps(scope_, name, [this, walk = GroupWalk(), visit = std::move(visit)]() mutable {
    return stopped_ || walk.Step(*this, visit);
  });
}

void GroupManager::StandAside() {
  stands_aside_ = true;
  for (auto& [id, group] : groups_) group->StandAside();
}

void GroupManager::DrawIdentities() {
  if (std::exchange(draws_identities_, true)) return;
  for (auto& [id, group] : groups_) group->DrawIdentities();
}

void GroupManager::SetMetadataIndex(std::uint64_t index) {
  metadata_index_ = index;
}

bool GroupManager::IsLive(BrokerId peer) const {
  if (peer == self_) return true;
  auto found = peers_.find(peer);
  return found != peers_.end() && found->second->up(Lane::kLiveness);
}

bool GroupManager::TakesCalls(BrokerId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && IsLive(peer) && found->second->up(Lane::kData);
}

bool GroupManager::HeardWithin(BrokerId peer, Duration duration) const {
  auto found = peers_.find(peer);
  if (found == peers_.end()) return false;
  const PeerLink& link = *found->second;
  return link.up(Lane::kLiveness) && link.heard && loop_.Now() - link.last_liveness < duration;
}

PeerLink* GroupManager::Link(BrokerId peer) {
  auto found = peers_.find(peer);
  return found == peers_.end() ? nullptr : found->second.get();
}

DiskRoom GroupManager::RoomOf(BrokerId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? DiskRoom::kUnsaid : found->second->disk_room;
}

std::optional<std::size_t> GroupManager::EntryBytesMaxOf(BrokerId broker) const {
  if (broker == self_) return store_.EntryBytesMax();
  return peer_entry_bytes_max_ ? peer_entry_bytes_max_(broker) : std::nullopt;
}

std::vector<PeerSnapshot> GroupManager::Peers() const {
  std::vector<PeerSnapshot> out;
  for (const auto& [id, link] : peers_) {
    PeerSnapshot peer{.id = id,
                      .connected = link->up(Lane::kLiveness),
                      .counters = link->counters,
                      .reach = transport_.Reach(id)};
    if (peer.connected) peer.reach.problem.clear();
    peer.clock_ahead_ms = link->clock_offset_ms - clock_.OffsetOf(loop_.WallNowMs());
    if (link->heard) {
      auto age = loop_.Now() - link->last_liveness;
      peer.last_beat_ms = std::chrono::duration_cast<std::chrono::milliseconds>(age).count();
    }
    out.push_back(peer);
  }
  return out;
}

// ---- The turn: tick, dirty list, frames.

Duration GroupManager::Standstill() const {
  const Duration gap = loop_.Now() - last_tick_;
  return gap > options_.tick * options_.raft.election_timeout_ticks ? gap - options_.tick
                                                                    : Duration::zero();
}

Duration GroupManager::StoodStill() const {
  return KRONIKA_PLANTED("standstill-told-by-the-tick") ? stood_still_
                                                        : stood_still_ + Standstill();
}

void GroupManager::OnTick() {
  Instant now = loop_.Now();
  auto gap = now - last_tick_;
  const bool long_gap = Standstill() > Duration::zero();
  stood_still_ += Standstill();
  last_tick_ = now;
  tick_timer_ = loop_.RunAfter(options_.tick, [this] { OnTick(); });
  const std::uint64_t aged = gap >= 2 * options_.tick ? 2 : 1;
  LookAtClocks();
  const std::uint64_t ticks = StepDownWhileDiskHangs() ? 0 : aged;
  if (long_gap) {
    WakeAll();
    for (auto& [id, group] : awake_) group->AwakeNode().ResetLeases();
  }
  WakeForSilence(ticks);
  TickAwake(ticks);
  ticks_ += ticks;
  TellAll(ticks);
  ScheduleTurnEnd();
}

void GroupManager::LookAtClocks() {
  std::vector<std::int64_t> offsets_ms;
  for (const auto& [id, link] : peers_) {
    if (HeardWithin(id, kClockHeard)) offsets_ms.push_back(link->clock_offset_ms);
  }
  clock_.Look(std::move(offsets_ms));
}

bool GroupManager::StepDownWhileDiskHangs() {
  const auto since = store_.WriteSince();
  const bool hangs = since && loop_.Now() - *since > options_.write_patience;
  if (hangs == disk_hangs_ || KRONIKA_PLANTED("beats-over-a-hanging-disk")) return disk_hangs_;
  disk_hangs_ = hangs;
  if (!hangs) {
    log_.Info("the journal's write is done: this broker may lead again");
    return false;
  }
  log_.Warn("a write of the journal hangs for {} ms: this broker leads nothing until it is done",
            std::chrono::duration_cast<std::chrono::milliseconds>(loop_.Now() - *since).count());
  for (auto& [id, group] : groups_) {
    if (!group->active() || group->node().role() != Role::kLeader) continue;
    group->AwakeNode().StepDown();
    MarkDirty(*group);
  }
  return true;
}

void GroupManager::MarkDirty(Group& group) {
  Wake(group);
  if (group.MarkQueued()) dirty_.push_back(group.weak_from_this());
  ScheduleTurnEnd();
}

void GroupManager::ScheduleTurnEnd() {
  if (turn_end_scheduled_ || stopped_) return;
  turn_end_scheduled_ = true;
  scope_.Post([this] { EndTurn(); });
}

void GroupManager::ProcessDirty() {
  std::size_t left = options_.processed_groups_max;
  for (int round = 0; round < kDirtyRoundsMax; ++round) {
    for (std::size_t due = dirty_.size(); due > 0 && left > 0 && !stopped_; --due, --left) {
      const auto group = dirty_.front().lock();
      dirty_.pop_front();
      if (group) group->Process();
    }
  }
  // Its elections and commits wait behind no partitions.
  if (left > 0 || stopped_) return;
  if (const auto found = groups_.find(kMetadataGroup); found != groups_.end())
    std::shared_ptr(found->second)->Process();
}

void GroupManager::EndTurn() {
  turn_end_scheduled_ = false;
  ProcessDirty();
  auto changes = leader_states_.TakeChanges();
  for (auto& [id, link] : peers_) {
    auto& leaders = link->Open(Lane::kLiveness).leaders;
    leaders.insert(leaders.end(), changes.begin(), changes.end());
    link->metadata_index = metadata_index_;
    link->generation = generation_;
    link->wall_clock_ms = loop_.WallNowMs();
    const DiskRoom room = admission_.disk_room();
    // Each frame says it: one leaves now, whatever else there is to say.
    if (std::exchange(link->disk_room_here, room) != room)
      link->Open(Lane::kLiveness).journal = Life{};
  }
  FlushLinks();
  if (!dirty_.empty()) ScheduleTurnEnd();
}

// Links tell when they want to be asked again; one timer serves the earliest.
void GroupManager::FlushLinks() {
  std::optional<Instant> next;
  for (auto& [id, link] : peers_) {
    if (auto due = link->Flush(loop_.Now())) next = std::min(next.value_or(*due), *due);
  }
  if (!next || (flush_at_ && *flush_at_ <= *next)) return;
  if (flush_at_) loop_.Cancel(flush_timer_);
  flush_at_ = next;
  flush_timer_ = loop_.RunAt(*next, [this] {
    flush_at_.reset();
    FlushLinks();
  });
}

// ---- What groups ask for.

void GroupManager::Send(Group& group, Message message) {
  PeerLink* link = Link(message.to.broker);
  if (!link) return;  // the placement names a broker that is not known here yet
  if (message.type == MessageType::kHeartbeat) {
    link->Add(BeatGroup{group.id(), message.from.incarnation, message.to.incarnation, message.term,
                        message.commit, message.read_context, message.identity});
    return;
  }
  // The beat's own answer stands for a response that says nothing new (see TakeBeat).
  if (message.type == MessageType::kHeartbeatResponse &&
      link->beats_in.Repeats(group.id(), message))
    return;
  Lane lane = LaneOf(message.type);
  if (!link->up(lane)) return;  // a new stream resets every progress on it
  if (NeedsInstall(group, message)) {
    return group.Step({.type = MessageType::kAppendResponse,
                       .from = message.to,
                       .to = message.from,
                       .term = message.term,
                       .too_large = true});
  }
  std::size_t bytes = PayloadBytes(message);
  if (message.type == MessageType::kAppend && !message.entries.empty() &&
      IsMoving(group, message.to) &&
      move_limit_.Take(message.to.broker, bytes, loop_.Now()) > Duration::zero())
    return AnswerBusy(group.id(), message);
  GroupMessage out{group.id(), group.generation(), std::move(message)};
  if (lane == Lane::kData) return link->Add(std::move(out), bytes);
  link->Open(lane).messages.push_back(std::move(out));
  link->Filled(lane, bytes);
}

void GroupManager::StatusChanged(Group& group) {
  if (group.active() && Find(group.id()) == &group) inactive_.erase(group.id());
  group.AwakeNode().SetElectionRank(Rank(group));
}

void GroupManager::LeadershipGained(const Group& group) {
  ++(group.status().by_transfer ? leaderships_gained_.by_transfer
                                : leaderships_gained_.by_election);
}

void GroupManager::StoreFailed(const Error& error) {
  if (store_failed_) store_failed_(error);
}

std::size_t GroupManager::TailBytes() const {
  return kTailBytesMax / std::max<std::size_t>(awake_.size(), 1);
}

int GroupManager::Rank(const Group& group) const {
  const NodeStatus& status = group.status();
  int rank = 0;
  for (ReplicaId voter : status.membership.voters) {
    if (voter == group.self()) break;
    if (IsLive(voter.broker) && voter != status.leader) ++rank;
  }
  return rank;
}

}  // namespace kronika::raft

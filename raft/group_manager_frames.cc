// What other brokers say, and are told now and then: streams that come and go, and the parts of
// their frames. See group_manager.h.
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "raft/core/membership.h"
#include "raft/group_manager.h"

namespace kronika::raft {
namespace {

constexpr int kDigestTicks = 100;          // a part of all leader states again, every 5 s
constexpr std::size_t kDigestsOfAll = 12;  // and so all of them every minute
constexpr int kJournalTicks = 5;           // how far the journal is, if that is news
constexpr Duration kDamageToldAfter = std::chrono::minutes(1);

}  // namespace

// What is due every so many ticks, `ticks` of which have just passed.
void GroupManager::TellAll(std::uint64_t ticks) {
  const auto beat = static_cast<std::uint64_t>(options_.raft.heartbeat_ticks);
  if ((ticks_ + 1) % beat < ticks && shifts() == 1) LetSleep();
  for (auto& [id, link] : peers_) {
    if (ticks_ % kJournalTicks < ticks) link->TellJournal();
    if (ticks_ % beat < ticks) link->BeatForSleepers();
  }
  if (ticks_ % kDigestTicks >= ticks) return;
  const auto part = leader_states_.LedPart(kDigestsOfAll);
  const bool asks = leader_states_.Forgot();
  for (auto& [id, link] : peers_) {
    SuperFrame& frame = link->Open(Lane::kLiveness);
    const auto led = std::exchange(link->leaders_lost, false) ? leader_states_.Led() : part;
    frame.leaders.insert(frame.leaders.end(), led.begin(), led.end());
    frame.leaders_wanted = frame.leaders_wanted || asks;
  }
}

void GroupManager::OnPeer(PeerState state) {
  PeerLink* link = Link(state.peer);
  if (!link || stopped_) return;
  if (state.lane == Lane::kLiveness) WakeWith(state.peer);
  link->SetUp(state.lane, state.up);
  if (state.damaged) CountDamage(*link);
  switch (state.lane) {
    case Lane::kLiveness:
      link->beats_out.Reset();
      link->beats_in.Reset();
      link->sleep_out.Begin(0);
      link->sleep_in.End();
      if (state.up) {
        link->sleep_in.Begin(rng_.Next() | 1);
        link->Open(Lane::kLiveness).leaders = leader_states_.Led();
        link->Open(Lane::kLiveness).leaders_wanted = true;
      }
      OnLivenessChanged(*link);
      break;
    case Lane::kData:
      if (!state.up) calls_.OnPeerLost(state.peer);
      ResetProgress(state.peer);
      break;
    case Lane::kCatchUp:
      if (!state.up) EndInstallsWith(state.peer);
      // An install that found the lane down waits for a second try: this is its moment.
      if (state.up) ResetProgress(state.peer);
      break;
  }
  ScheduleTurnEnd();
}

void GroupManager::ResetProgress(BrokerId peer) {
  ForEachInSteps("a peer's stream that came or went", [this, peer](Group& group) {
    if (!group.active() || group.node().role() != Role::kLeader || !HasReplicaOn(group, peer))
      return;
    group.AwakeNode().ResetProgress(peer);
    MarkDirty(group);
  });
}

// One line for the first and one a minute for what follows: a bad link damages frame after frame.
void GroupManager::CountDamage(PeerLink& link) {
  ++link.counters.damaged;
  if (link.damage_told && loop_.Now() - *link.damage_told < kDamageToldAfter) return;
  link.damage_told = loop_.Now();
  log_.Error(
      "{} of {} frames of broker {} did not match their checksum: the network or a machine's "
      "memory "
      "alters bytes; nothing of them was used, they are sent again",
      link.counters.damaged, link.counters.damaged + link.counters.frames_in, link.peer().value);
}

void GroupManager::OnLivenessChanged(PeerLink& link) {
  link.disk_room = DiskRoom::kUnsaid;
  if (!link.up(Lane::kLiveness) && peer_lost_) peer_lost_(link.peer());
  ForEachInSteps("a peer that came or went", [this, peer = link.peer()](Group& group) {
    if (!HasReplicaOn(group, peer)) return;
    int rank = Rank(group);
    group.AwakeNode().SetElectionRank(rank);
    if (!group.active()) return;
    if (!IsLive(peer)) {
      group.AwakeNode().OnPeerSilent(peer);
    } else if (!group.status().leader.valid() && rank == 0 &&
               group.status().membership.IsVoter(group.self())) {
      group.Campaign();  // a group without a leader has a new voter to ask
    }
    MarkDirty(group);
  });
}

// A broker without metadata is of no generation yet.
bool GroupManager::IsOfAnotherGeneration(const SuperFrame& frame) const {
  return frame.generation != generation_ && frame.metadata_index != 0 && metadata_index_ != 0 &&
         !KRONIKA_PLANTED("frames-of-any-generation");
}

void GroupManager::OnFrame(BrokerId from, Lane lane, Frame frame) {
  PeerLink* link = Link(from);
  if (!link || stopped_ || frozen_) return;
  ++link->counters.frames_in;
  if (lane == Lane::kLiveness) {
    link->last_liveness = loop_.Now();
    link->heard = true;
  }
  auto decoded = Decode(frame, from, self_);
  if (!decoded) {
    ++link->counters.undecodable;
    log_.Error("a frame of broker {} was refused: {}", from.value, decoded.error().Describe());
    return transport_.Reset(from, lane);
  }
  if (IsOfAnotherGeneration(*decoded)) {
    log_.Error("a frame of broker {} was refused: it is of generation {}, this broker of {}",
               from.value, decoded->generation.value, generation_.value);
    return transport_.Reset(from, lane);
  }
  // One lane only: on another an older word may come later.
  if (lane == Lane::kLiveness) {
    TakeDiskRoom(*link, decoded->disk_room);
    link->clock_offset_ms = clock_.OffsetOf(decoded->wall_clock_ms);
  }
  if (peer_wrote_ && decoded->journal) peer_wrote_(from, *decoded->journal);
  TakeBeats(*link, *decoded);
  TakeMessages(*link, *decoded);
  TakeSleep(*link, *decoded);
  for (const auto& state : decoded->leaders) leader_states_.Learn(state);
  if (decoded->leaders_wanted) {
    auto led = leader_states_.Led();
    auto& leaders = link->Open(Lane::kLiveness).leaders;
    leaders.insert(leaders.end(), led.begin(), led.end());
  }
  for (auto& chunk : decoded->install_chunks) install_receiver_.OnChunk(from, std::move(chunk));
  for (const auto& answer : decoded->install_answers) install_sender_.OnAnswer(from, answer);
  for (const auto& call : decoded->calls) calls_.OnCall(from, call);
  for (auto& answer : decoded->call_answers) calls_.OnAnswer(from, std::move(answer));
  ScheduleTurnEnd();
}

void GroupManager::TakeDiskRoom(PeerLink& link, DiskRoom room) {
  if (std::exchange(link.disk_room, room) == room) return;
  WakeWith(link.peer());  // leaders judge anew who is in sync
  if (peer_disk_) peer_disk_(link.peer(), room);
}

void GroupManager::TakeMessages(PeerLink& link, SuperFrame& frame) {
  for (auto& message : frame.messages) TakeMessage(link, frame, message);
  for (const auto& refusal : frame.not_yet) TakeNotYet(link, refusal);
}

void GroupManager::TakeMessage(PeerLink& link, const SuperFrame& frame, GroupMessage& message) {
  const Message& inner = message.message;
  if (inner.type == MessageType::kAppendResponse) link.OnAppendAnswered();
  Group* group = Find(message.group);
  if (group && group->self().incarnation == inner.to.incarnation &&
      group->generation() == message.generation) {
    if (inner.type == MessageType::kHeartbeatResponse) {
      link.beats_out.Remember(message.group, inner);
      if (group->asleep()) return;  // to a beat from before
    }
    TellTooLarge(link, message);
    return group->Step(std::move(message.message));
  }
  std::uint64_t needs = std::max(inner.to.incarnation.value, inner.from.incarnation.value);
  if (needs > metadata_index_ || frame.metadata_index > metadata_index_) {
    ++link.counters.not_yet;
    link.Open(Lane::kData)
        .not_yet.push_back(
            {message.group, inner.from.incarnation, inner.to.incarnation, inner.type, inner.term});
  } else if ((group && group->self().incarnation > inner.to.incarnation) || !placed_here_ ||
             (!placed_here_(message.group, inner.to.incarnation) &&
              !KRONIKA_PLANTED("every-absent-replica-expected"))) {
    ++link.counters.stale;
  } else {
    ++link.counters.misdirected;
    log_.Error("broker {} sent {} for group {}, which has no such replica here", link.peer().value,
               inner.Describe(), message.group.value);
  }
}

// The replica refuses it and falls behind until the batch is committed without it, which may be
// never: somebody has to know why.
void GroupManager::TellTooLarge(const PeerLink& link, const GroupMessage& message) {
  const auto& entries = message.message.entries;
  const std::size_t most = store_.EntryBytesMax();
  const auto large = std::ranges::find_if(
      entries, [&](const Entry& entry) { return entry.payload.size() > most; });
  if (large == entries.end() || !too_large_told_.Next(loop_.Now())) return;
  log_.Error(
      "group {}: broker {} sent a batch of {} bytes, and the journal here takes {} at most: this "
      "replica falls behind until its leader installs it anew, or journal_file_bytes or "
      "journal_files are raised",
      message.group.value, link.peer().value, large->payload.size(), most);
}

void GroupManager::TakeNotYet(PeerLink& link, const NotYet& refusal) {
  Group* group = Find(refusal.group);
  if (!group || group->self().incarnation != refusal.from || refusal.type != MessageType::kAppend)
    return;
  group->Step({.type = MessageType::kAppendResponse,
               .from = {link.peer(), refusal.to},
               .to = group->self(),
               .term = refusal.term,
               .reject = true,
               .busy = true});
}

void GroupManager::TakeBeats(PeerLink& link, const SuperFrame& frame) {
  if (frame.beat) {
    auto answer = link.beats_in.Receive(*frame.beat, [&](const BeatGroup& beat) {
      return TakeBeat(link, beat, frame.metadata_index);
    });
    link.Open(Lane::kLiveness).beat_answers.push_back(std::move(answer));
  }
  for (const auto& answer : frame.beat_answers) {
    link.beats_out.OnAnswer(answer, [&](const BeatGroup& beat) { ConfirmBeat(link, beat); });
  }
}

// A beat stands if the replica follows it. A replica in a newer term answers for itself, which
// deposes the sender.
bool GroupManager::TakeBeat(PeerLink& link, const BeatGroup& beat,
                            std::uint64_t sender_metadata_index) {
  Group* group = Find(beat.group);
  if (!group || !group->active() || group->silent() || group->self().incarnation != beat.to) {
    std::uint64_t needs = std::max({beat.to.value, beat.from.value, sender_metadata_index});
    bool known_here = needs <= metadata_index_;
    if (!known_here) ++link.counters.not_yet;
    return false;
  }
  bool stands = group->node().term() <= beat.term;  // status() is of the last turn
  group->Step({.type = MessageType::kHeartbeat,
               .from = {link.peer(), beat.from},
               .to = group->self(),
               .term = beat.term,
               .commit = beat.commit,
               .read_context = beat.read_context,
               .identity = beat.identity});
  return stands && !group->silent();
}

void GroupManager::ConfirmBeat(PeerLink& link, const BeatGroup& beat) {
  Group* group = Find(beat.group);
  if (!group || group->self().incarnation != beat.from || group->asleep()) return;
  if (auto response = link.beats_out.ConfirmedResponse(beat)) group->Step(std::move(*response));
}

// The transport's queue was full.
void GroupManager::OnFrameLost(BrokerId peer, const SuperFrame& frame) {
  PeerLink& link = *Link(peer);
  if (frame.sleep_answer) link.sleep_in.Restore(*frame.sleep_answer);
  link.leaders_lost = link.leaders_lost || !frame.leaders.empty();
  for (const auto& item : frame.messages) {
    if (item.message.type == MessageType::kAppend) AnswerBusy(item.group, item.message);
  }
}

// Entries do not leave now: whoever sent them probes again after a pause, as after a follower's
// "busy". Later, not now: a group may be in the middle of handing out its messages.
void GroupManager::AnswerBusy(GroupId group, const Message& append) {
  Message refusal{.type = MessageType::kAppendResponse,
                  .from = append.to,
                  .to = append.from,
                  .term = append.term,
                  .log_index = append.log_index,
                  .reject = true,
                  .busy = true};
  scope_.Post([this, group, refusal = std::move(refusal)]() mutable {
    if (Group* found = Find(group); found && found->self() == refusal.to)
      found->Step(std::move(refusal));
  });
}

}  // namespace kronika::raft

#include "raft/message_router.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace kronika::raft {
namespace {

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

void MessageRouter::Send(Group& group, Message message) {
  PeerLink* link = peers_.Link(message.to.broker, group);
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
  if (snapshots_.NeedsSnapshot(group, message)) {
    return group.Step({.type = MessageType::kAppendResponse,
                       .from = message.to,
                       .to = message.from,
                       .term = message.term,
                       .too_large = true});
  }
  std::size_t bytes = PayloadBytes(message);
  if (message.type == MessageType::kAppend && !message.entries.empty() &&
      SnapshotRouter::IsMoving(group, message.to) &&
      !snapshots_.AdmitAppend(group, message.to, bytes, scope_.Now()))
    return AnswerBusy(group.id(), message);
  GroupMessage out{group.id(), group.generation(), std::move(message)};
  if (lane == Lane::kData) return link->Add(std::move(out), bytes);
  link->Open(lane).messages.push_back(std::move(out));
  link->Filled(lane, bytes);
}

void MessageRouter::OnFrame(PeerLink& link, SuperFrame& frame) {
  groups_.Prefetch(std::views::transform(frame.messages, &GroupMessage::group));
  if (frame.beat) {
    groups_.Prefetch(std::views::transform(frame.beat->full, &BeatGroup::group));
    groups_.Prefetch(frame.beat->unchanged);
    auto answer = link.beats_in.Receive(*frame.beat, [&](const BeatGroup& beat) {
      return TakeBeat(link, beat, frame.metadata_index);
    });
    link.Open(Lane::kLiveness).beat_answers.push_back(std::move(answer));
  }
  for (const auto& answer : frame.beat_answers) {
    link.beats_out.OnAnswer(answer, [&](const BeatGroup& beat) { ConfirmBeat(link, beat); });
  }
  for (auto& message : frame.messages) TakeMessage(link, frame, message);
  for (const auto& refusal : frame.not_yet) TakeNotYet(link, refusal);
}

void MessageRouter::TakeMessage(PeerLink& link, const SuperFrame& frame, GroupMessage& message) {
  const Message& inner = message.message;
  if (inner.type == MessageType::kAppendResponse) link.OnAppendAnswered();
  Group* group = groups_.Find(message.group);
  if (group && group->self().incarnation == inner.to.incarnation &&
      group->generation() == message.generation) {
    if (inner.type == MessageType::kHeartbeatResponse) {
      link.beats_out.Remember(message.group, inner);
      if (group->asleep()) return;  // to a beat from before
    }
    LogTooLarge(link, message);
    return group->Step(std::move(message.message));
  }
  std::uint64_t needs = std::max(inner.to.incarnation.value, inner.from.incarnation.value);
  if (needs > peers_.metadata_index() || frame.metadata_index > peers_.metadata_index()) {
    ++link.counters.not_yet;
    link.Open(Lane::kData)
        .not_yet.push_back(
            {message.group, inner.from.incarnation, inner.to.incarnation, inner.type, inner.term});
  } else if ((group && group->self().incarnation > inner.to.incarnation) || !hooks_.placed_here ||
             !hooks_.placed_here(message.group, inner.to.incarnation)) {
    ++link.counters.stale;
  } else {
    ++link.counters.misdirected;
    log_.Error(
        "{}: dropped a Raft message from broker {} because the replica assigned to this broker is "
        "missing: {}",
        hooks_.NameOf(message.group), link.peer().value, inner.Describe());
  }
}

// The replica refuses it and falls behind until the batch is committed without it, which may be
// never: somebody has to know why.
void MessageRouter::LogTooLarge(const PeerLink& link, const GroupMessage& message) {
  const auto& entries = message.message.entries;
  const std::size_t most = store_.EntryBytesMax();
  const auto large = std::ranges::find_if(
      entries, [&](const Entry& entry) { return entry.payload.size() > most; });
  if (large == entries.end() || !too_large_logged_.Next(scope_.Now())) return;
  log_.Error(
      "{}: broker {} sent a batch of {} bytes, but this broker's journal accepts at most {}; this "
      "replica falls behind until the leader sends a snapshot, or you raise journal_file_bytes or "
      "journal_files",
      hooks_.NameOf(message.group), link.peer().value, large->payload.size(), most);
}

void MessageRouter::TakeNotYet(PeerLink& link, const NotYet& refusal) {
  Group* group = groups_.Find(refusal.group);
  if (!group || group->self().incarnation != refusal.from || refusal.type != MessageType::kAppend)
    return;
  group->Step({.type = MessageType::kAppendResponse,
               .from = {link.peer(), refusal.to},
               .to = group->self(),
               .term = refusal.term,
               .reject = true,
               .busy = true});
}

// A beat stands if the replica follows it. A replica in a newer term answers for itself, which
// deposes the sender.
bool MessageRouter::TakeBeat(PeerLink& link, const BeatGroup& beat,
                             std::uint64_t sender_metadata_index) {
  Group* group = groups_.Find(beat.group);
  if (!group || !group->active() || group->silent() || group->self().incarnation != beat.to) {
    std::uint64_t needs = std::max({beat.to.value, beat.from.value, sender_metadata_index});
    bool known_here = needs <= peers_.metadata_index();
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

void MessageRouter::ConfirmBeat(PeerLink& link, const BeatGroup& beat) {
  Group* group = groups_.Find(beat.group);
  if (!group || group->self().incarnation != beat.from || group->asleep()) return;
  if (auto response = link.beats_out.ConfirmedResponse(beat)) group->Step(std::move(*response));
}

void MessageRouter::OnFrameLost(PeerLink& link, const SuperFrame& frame) {
  if (frame.sleep_answer) link.sleep_in.Restore(*frame.sleep_answer);
  link.leaders_lost = link.leaders_lost || !frame.leaders.empty();
  for (const auto& item : frame.messages) {
    if (item.message.type == MessageType::kAppend) AnswerBusy(item.group, item.message);
  }
}

// Entries do not leave now: whoever sent them probes again after a pause, as after a follower's
// "busy". Later, not now: a group may be in the middle of handing out its messages.
void MessageRouter::AnswerBusy(GroupId group, const Message& append) {
  Message refusal{.type = MessageType::kAppendResponse,
                  .from = append.to,
                  .to = append.from,
                  .term = append.term,
                  .log_index = append.log_index,
                  .reject = true,
                  .busy = true};
  scope_.Post([this, group, refusal = std::move(refusal)]() mutable {
    if (Group* found = groups_.Find(group); found && found->self() == refusal.to)
      found->Step(std::move(refusal));
  });
}

}  // namespace kronika::raft

#include "raft/core/leader.h"

#include <algorithm>

#include "raft/core/membership.h"
#include "raft/core/quorum.h"

namespace kronika::raft {

Leader::Leader(NodeState& state, TermIdentity identity, bool by_transfer)
    : state_(state), replication_(state, identity), by_transfer_(by_transfer) {
  const Log& log = state_.log;
  uncommitted_bytes_ = log.BytesOf(log.commit(), log.last());
  if (log.last() > log.start()) append_time_ms_ = log.At(log.last()).append_time_ms;
  replication_.AlignPeers();
  Append(EntryType::kNoOp, Slice::CopyOf(EncodeTermIdentity(identity)), append_time_ms_);
  MaybeLeaveJoint();
}

Index Leader::Append(EntryType type, Slice payload, std::int64_t append_time_ms,
                     std::uint32_t crc) {
  append_time_ms_ = std::max(append_time_ms_, append_time_ms);
  uncommitted_bytes_ += payload.size();
  state_.log.Append({.index = state_.log.last() + 1,
                     .term = state_.term(),
                     .type = type,
                     .crc = crc,
                     .append_time_ms = append_time_ms_,
                     .payload = std::move(payload)});
  replication_.WantSend();
  return state_.log.last();
}

Result<Index> Leader::Propose(EntryType type, Slice payload, std::int64_t append_time_ms,
                              std::uint32_t crc) {
  if (type == EntryType::kConfig || type == EntryType::kNoOp) {
    return Fail(ErrorCode::kInvalidArgument,
                "configuration and no-op entries cannot be proposed directly");
  }
  if (transfer_to_ || WaitsToLeave())
    return Fail(ErrorCode::kBusy, "the leadership is being transferred");
  const std::size_t bytes = uncommitted_bytes_;
  if (bytes > 0 && bytes + payload.size() > state_.options.uncommitted_bytes_max) {
    return Fail(ErrorCode::kBusy, "too much data is waiting to be replicated");
  }
  return Append(type, std::move(payload), append_time_ms, crc);
}

Result<Index> Leader::ProposeMembership(const Membership& target, std::int64_t append_time_ms) {
  const Membership& membership = state_.membership;
  const Log& log = state_.log;
  KRONIKA_TRY(ValidateTarget(target));
  if (target.metadata_index <= membership.metadata_index) {
    return Fail(ErrorCode::kInvalidArgument,
                "the reassignment is not newer than the current replica set");
  }
  const bool waits = log.ConfigIn(log.applied(), log.last()).has_value() || membership.joint();
  if (waits) {
    return Fail(ErrorCode::kBusy, "another change of the replica set is in progress");
  }
  if (transfer_to_) return Fail(ErrorCode::kBusy, "the leadership is being transferred");
  const std::string payload = EncodeMembership(BeginChange(membership, target));
  return Append(EntryType::kConfig, Slice::CopyOf(payload), append_time_ms);
}

void Leader::OnMembershipApplied() {
  replication_.AlignPeers();
  MaybeConfirm();  // the new quorum may need no further answer
  MaybeCommit();
  replication_.WantSend();
  if (transfer_to_ && !state_.membership.IsVoter(*transfer_to_)) transfer_to_.reset();
}

void Leader::OnApplied() {
  MaybeLeaveJoint();
  MaybeTransfer();
}

// A leader that steps down when the joint configuration ends applies its clients' entries before.
bool Leader::WaitsToLeave() const {
  const Log& log = state_.log;
  return state_.membership.joint() &&
         !std::ranges::contains(state_.membership.voters, state_.self) &&
         log.applied() < log.last() && !log.ConfigIn(log.applied(), log.last());
}

void Leader::MaybeLeaveJoint() {
  const Log& log = state_.log;
  if (!state_.membership.joint() || log.ConfigIn(log.applied(), log.last())) return;
  if (WaitsToLeave()) return;
  const std::string payload = EncodeMembership(LeaveJoint(state_.membership));
  Append(EntryType::kConfig, Slice::CopyOf(payload), append_time_ms_);
}

void Leader::HandOver() {
  replication_.SendCommit();
  ReplicaId best;
  for (const auto& [id, peer] : replication_.peers()) {
    if (!state_.membership.IsVoter(id)) continue;
    if (!best.valid() || peer.match > replication_.MatchOf(best)) best = id;
  }
  if (best.valid()) state_.Send({.type = MessageType::kTimeoutNow, .to = best});
}

Status Leader::TransferLeadership(ReplicaId to) {
  if (to == state_.self) return {};
  if (!state_.membership.IsVoter(to)) {
    return Fail(ErrorCode::kInvalidArgument,
                "leadership can be transferred only to a voting replica");
  }
  if (transfer_to_) return Fail(ErrorCode::kBusy, "the leadership is being transferred");
  transfer_to_ = to;
  transfer_ticks_ = 0;
  MaybeTransfer();
  return {};
}

// A client whose entry is not applied when the leader steps down cannot know whether it is stored.
// But the transfer may be the way out of a disk that hangs, so the wait for that is short.
void Leader::MaybeTransfer() {
  if (!transfer_to_) return;
  const bool caught_up = replication_.MatchOf(*transfer_to_) == state_.log.last();
  if (!caught_up) return;
  const bool waits = state_.log.applied() < state_.log.last() &&
                     transfer_ticks_ < state_.options.election_timeout_ticks / 2;
  if (caught_up && waits) return;
  state_.Send({.type = MessageType::kTimeoutNow, .to = *transfer_to_});
}

// Only entries of its own term are committed by counting; older ones follow with them (§5.4.2).
void Leader::MaybeCommit() {
  const Log& log = state_.log;
  if (log.commit() == log.last()) return;
  const Index index =
      QuorumIndex(state_.membership, [&](ReplicaId id) { return replication_.MatchOf(id); });
  if (index <= log.commit()) return;
  if (log.TermAt(index) != state_.term()) return;
  uncommitted_bytes_ -= log.BytesOf(log.commit(), index);
  state_.SetCommit(index);
  replication_.WantSend();
}

void Leader::OnMatchRose() {
  MaybeCommit();
  MaybeTransfer();
}

template <class Counts>
bool Leader::HasQuorumOf(Counts counts) const {
  return HasQuorum(state_.membership, [this, &counts](ReplicaId id) {
    const Progress* peer = replication_.ProgressOf(id);
    return id == state_.self || (peer != nullptr && counts(*peer));
  });
}

void Leader::MaybeConfirm() {
  if (!confirmed_) confirmed_ = HasQuorumOf([](const Progress& peer) { return peer.answered; });
}

void Leader::ResetLease() {
  confirmed_ = false;
  replication_.ForgetAnswers();
  MaybeConfirm();
}

void Leader::HandleAppendAnswer(const Message& message) {
  if (message.too_large) return replication_.HandleTooLarge(message.from);
  Progress* peer = replication_.NoteAnswer(message.from);
  if (peer == nullptr) return;
  MaybeConfirm();
  if (message.reject) return replication_.HandleRefusal(message, *peer);
  if (replication_.HandleAccepted(message, *peer)) OnMatchRose();
}

void Leader::HandleHeartbeatAnswer(const Message& message) {
  Progress* peer = replication_.NoteAnswer(message.from);
  if (peer == nullptr) return;
  MaybeConfirm();
  if (message.read_context != 0) {
    reads_.OnAnswer(message.from, message.read_context);
    ResumeReads();
  }
  if (replication_.HandleAccepted(message, *peer)) OnMatchRose();
  replication_.Probe(message.from, *peer);
}

void Leader::ResumeReads() {
  if (reads_.HasArrived() && HasAppliedOwnTerm())
    replication_.SendHeartbeats(reads_.Begin(state_.log.commit()));
  const std::vector<ReadGrant> grants = reads_.TakeConfirmed(state_.membership, state_.self);
  state_.out.reads.insert(state_.out.reads.end(), grants.begin(), grants.end());
}

bool Leader::Tick(std::optional<std::uint64_t> shared) {
  const Options& options = state_.options;
  replication_.Tick();
  if (transfer_to_ && ++transfer_ticks_ >= options.election_timeout_ticks) {
    transfer_to_.reset();
    replication_.WantSend();  // the driver reads the status only with a Ready
  }
  if (transfer_ticks_ == options.election_timeout_ticks / 2) MaybeTransfer();
  const std::uint64_t number = shared.value_or(++own_ticks_);
  if (number % static_cast<std::uint64_t>(options.heartbeat_ticks) != 0) return true;
  const std::uint64_t round = reads_.HasOpenRound() ? reads_.last_round() : 0;
  if (!options.beats_by_driver || round != 0) replication_.SendHeartbeats(round);
  // A leader without answers of its quorum for an election timeout stops acting as one (thesis
  // §6.2; SAFETY C9 says what clients see).
  return HasQuorumOf([this](const Progress& peer) { return replication_.IsActive(peer); });
}

void Leader::Pass(std::int64_t ticks, const std::function<std::int64_t(BrokerId)>& silence) {
  own_ticks_ += static_cast<std::uint64_t>(ticks);
  replication_.Pass(silence);
}

bool Leader::AtRest() const {
  return HasAppliedOwnTerm() && confirmed_ && !transfer_to_ && !reads_.HasArrived() &&
         !reads_.HasOpenRound() && !state_.membership.joint() && replication_.AtRest();
}

bool Leader::HasReady() const {
  return replication_.send_wanted() || (reads_.HasArrived() && HasAppliedOwnTerm());
}

void Leader::Flush() {
  ResumeReads();
  replication_.SendAppends();
  replication_.SendCommit();
}

void Leader::ReadStatus(NodeStatus& out) const {
  out.transfer_to = transfer_to_.value_or(ReplicaId{});
  out.by_transfer = by_transfer_;
  out.confirmed = confirmed_;
  out.serving = confirmed_ && HasAppliedOwnTerm();
  for (const ReplicaId& id : replication_.replicas()) {
    ReplicaStatus& replica = out.replicas.emplace_back(
        ReplicaStatus{.id = id, .match = replication_.MatchOf(id), .active = true});
    replica.voter = state_.membership.IsVoter(id);
    if (const Progress* peer = replication_.ProgressOf(id)) {
      replica.commit = peer->committed;
      replica.acknowledged = peer->acknowledged;
      replica.active = replication_.IsActive(*peer);
      replica.ticks_since_caught_up = static_cast<int>(state_.now_ticks - peer->caught_up_tick);
    }
  }
}

}  // namespace kronika::raft

// Leader: one term of office. It appends and commits (Raft §5.3, §5.4.2), changes the configuration
// by joint consensus (§6), grants reads, and transfers the leadership (thesis §3.10).
//
// Called by the replica's one owner, which destroys it when the replica steps down. A configuration
// takes effect when it is applied, and there is one change at a time (SAFETY A13).
#pragma once

#include "raft/core/read_index.h"
#include "raft/core/replication.h"

namespace kronika::raft {

class Leader {
 public:
  // Appends the term's no-op. `by_transfer`: its predecessor handed over.
  Leader(NodeState& state, TermIdentity identity, bool by_transfer);

  Replication& replication() { return replication_; }
  const Replication& replication() const { return replication_; }
  ReadRounds& reads() { return reads_; }
  // A quorum answered since the election and since ResetLease (SAFETY B7).
  bool confirmed() const { return confirmed_; }
  void ResetLease();

  Result<Index> Propose(EntryType type, Slice payload, std::int64_t append_time_ms,
                        std::uint32_t crc);
  Result<Index> ProposeMembership(const Membership& target, std::int64_t append_time_ms);
  void OnMembershipApplied();
  void OnApplied();
  Status TransferLeadership(ReplicaId to);
  // Lets the best other voter campaign at once. The caller then steps down.
  void HandOver();

  void HandleAppendAnswer(const Message& message);
  void HandleHeartbeatAnswer(const Message& message);
  // A match index rose, a follower's or this replica's own.
  void OnMatchRose();
  // False: no quorum answers any more, and the caller steps down.
  [[nodiscard]] bool Tick(std::optional<std::uint64_t> shared);
  void Pass(std::int64_t ticks, const std::function<std::int64_t(BrokerId)>& silence);
  bool AtRest() const;

  // Whether Flush has something to add to the next Ready.
  bool HasReady() const;
  void Flush();
  // Sets the fields that only a leader has; `out.replicas` is empty before.
  void ReadStatus(NodeStatus& out) const;

 private:
  Index Append(EntryType type, Slice payload, std::int64_t append_time_ms, std::uint32_t crc = 0);
  bool HasAppliedOwnTerm() const { return state_.log.Matches(state_.log.applied(), state_.term()); }
  // Whether this replica and the peers for which `counts` is true are a quorum.
  template <class Counts>
  bool HasQuorumOf(Counts counts) const;
  void MaybeCommit();
  void MaybeConfirm();
  bool WaitsToLeave() const;
  void MaybeLeaveJoint();
  void MaybeTransfer();
  void ResumeReads();

  NodeState& state_;
  Replication replication_;
  ReadRounds reads_;
  std::optional<ReplicaId> transfer_to_;
  std::uint64_t own_ticks_ = 0;  // since the election
  std::size_t uncommitted_bytes_ = 0;
  std::int64_t append_time_ms_ = 0;  // of the newest entry (SAFETY C11)
  int transfer_ticks_ = 0;
  const bool by_transfer_;
  bool confirmed_ = true;
};

}  // namespace kronika::raft

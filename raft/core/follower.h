// Follower: takes a leader's appends, heartbeats and snapshots into the log, and acknowledges them
// (Raft §5.3, §7). It also proves that a sender's log is of another history (divergence.cc).
//
// Called by the replica's one owner, which has made the sender of an append or a heartbeat its
// leader. Nothing is acknowledged before it is durable under the current term (SAFETY A2).
#pragma once

#include "raft/core/node_state.h"

namespace kronika::raft {

class Follower {
 public:
  explicit Follower(NodeState& state) : state_(state) {}

  // False of an append that is to be dropped: it is malformed, or its leader was deposed.
  bool Accepts(const Message& append) const;
  // With `refuse` its commit index counts, and its entries are answered with "busy".
  void HandleAppend(Message&& message, bool refuse);
  void HandleHeartbeat(const Message& message);
  // Takes the commit index that an election message carries.
  void LearnCommit(const Message& message);
  void OnWritten();
  void OnInstalled(LogStart start);
  void OnNewTerm();
  std::optional<Index> DivergenceFrom(const Message& message) const;
  std::optional<Index> DivergenceFrom(const LogStart& start) const;

 private:
  bool IsOutdated(const Message& append) const;
  Index Acknowledgeable() const;
  void SendAcknowledgement();
  void SendMatch(MessageType type, std::uint64_t read_context = 0);
  void RejectAppend(const Message& message);
  void FollowCommit(Index commit);

  NodeState& state_;
  Index matched_;                        // this log equals the current leader's up to here
  Index acknowledged_;                   // highest index acknowledged to the current leader
  TermIdentity followed_ = kNoIdentity;  // the current leader's, before its no-op is here too
  // An election told of a commit, which a leader below this term need not have (figure 8).
  Term commit_told_in_;
};

}  // namespace kronika::raft

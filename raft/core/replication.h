// Replication: a leader's Progress of every other replica, and what is sent to whom: appends,
// commit indexes, heartbeats, and requests to the log store (Raft §5.3).
//
// Called by the replica's one owner; it lasts for one term of office. It reads the log and never
// changes it.
#pragma once

#include <utility>
#include <vector>

#include "raft/core/node_state.h"
#include "raft/core/progress.h"

namespace kronika::raft {

class Replication {
 public:
  using Peer = std::pair<ReplicaId, Progress>;

  Replication(NodeState& state, TermIdentity identity) : state_(state), identity_(identity) {}

  // Ascending.
  const std::vector<Peer>& peers() const { return peers_; }
  // nullptr for this replica and for a stranger.
  const Progress* ProgressOf(ReplicaId id) const;
  // One Progress for each other replica of the configuration.
  void AlignPeers();
  // Of the leader itself it is the durable index.
  Index MatchOf(ReplicaId id) const;
  // It answered within the last election timeout.
  bool IsActive(const Progress& peer) const;

  // The log or the commit index has grown: SendAppends has work.
  void WantSend() { send_wanted_ = true; }
  bool send_wanted() const { return send_wanted_; }
  void SendAppends();
  void SendCommit();
  void SendHeartbeats(std::uint64_t read_context);

  // Notes that `from` answered, and returns its Progress; nullptr for a stranger.
  Progress* NoteAnswer(ReplicaId from);
  void ForgetAnswers();
  // True if the follower's match index rose.
  bool HandleAccepted(const Message& message, Progress& peer);
  void HandleRefusal(const Message& message, Progress& peer);
  void HandleTooLarge(ReplicaId follower);
  void Probe(ReplicaId to, Progress& peer);

  // These are the leader's parts of the calls of Node that have the same names.
  void ProvideEntries(ReplicaId to, Index first, std::vector<Entry> entries);
  void OnInstallSent(ReplicaId to, Index index);
  void ResetProgress(BrokerId broker);
  void Tick();
  void Pass(const std::function<std::int64_t(BrokerId)>& silence);
  void Miss(BrokerId broker, int ticks);
  bool AtRest() const;
  // As of AlignPeers(): the peers and this replica, ascending.
  const std::vector<ReplicaId>& replicas() const { return replicas_; }

 private:
  Progress* Find(ReplicaId id);
  void SendAppendsTo(ReplicaId to, Progress& peer);
  void SendAppend(ReplicaId to, Progress& peer, Term previous_term, std::vector<Entry> entries);
  void SendHeartbeat(ReplicaId to, const Progress& peer, std::uint64_t read_context);
  std::optional<Term> PreviousTerm(const Progress& peer) const;
  void WantEntries(ReplicaId to, Progress& peer);

  NodeState& state_;
  const TermIdentity identity_;
  std::vector<Peer> peers_;
  std::vector<ReplicaId> replicas_;
  bool send_wanted_ = false;
};

}  // namespace kronika::raft

// One sentence per type, for logs, scripts and status pages.
#include <string>

#include "raft/core/node.h"
#include "raft/core/number_text.h"

namespace kronika::raft {
namespace {

std::string List(const std::vector<ReplicaId>& replicas) {
  std::string out;
  for (const ReplicaId& id : replicas) out += (out.empty() ? "" : " ") + id.Describe();
  return out;
}

}  // namespace

std::string_view Name(Role role) {
  switch (role) {
    case Role::kFollower:
      return "follower";
    case Role::kPreCandidate:
      return "pre-candidate";
    case Role::kCandidate:
      return "candidate";
    case Role::kLeader:
      return "leader";
  }
  return "?";
}

std::string_view Name(MessageType type) {
  switch (type) {
    case MessageType::kPreVote:
      return "PreVote";
    case MessageType::kPreVoteResponse:
      return "PreVoteResponse";
    case MessageType::kVote:
      return "Vote";
    case MessageType::kVoteResponse:
      return "VoteResponse";
    case MessageType::kAppend:
      return "Append";
    case MessageType::kAppendResponse:
      return "AppendResponse";
    case MessageType::kHeartbeat:
      return "Heartbeat";
    case MessageType::kHeartbeatResponse:
      return "HeartbeatResponse";
    case MessageType::kInstallDone:
      return "InstallDone";
    case MessageType::kTimeoutNow:
      return "TimeoutNow";
  }
  return "?";
}

std::string ReplicaId::Describe() const {
  if (!valid()) return "none";
  return std::to_string(broker.value) + "#" + std::to_string(incarnation.value);
}

std::string Membership::Describe() const {
  std::string out = "{" + List(voters);
  if (joint()) out += " | outgoing " + List(outgoing);
  if (!learners.empty()) out += " | learners " + List(learners);
  return out + " @" + std::to_string(metadata_index) + "}";
}

std::string Message::Describe() const {
  std::string out = from.Describe() + "->" + to.Describe() + " " + std::string(Name(type)) +
                    " term=" + Text(term);
  if (log_index.value != 0 || log_term.value != 0) {
    out += " log=" + Text(log_index) + "/" + Text(log_term);
  }
  if (commit.value != 0) out += " commit=" + Text(commit);
  if (hint_index.value != 0 || hint_term.value != 0) {
    out += " hint=" + Text(hint_index) + "/" + Text(hint_term);
  }
  if (reject) out += busy ? " busy" : " reject";
  if (transfer) out += " transfer";
  if (read_context != 0) out += " read=" + std::to_string(read_context);
  if (entries.empty()) return out;
  return out + " entries=" + Text(entries.front().index) + ".." + Text(entries.back().index);
}

std::string NodeStatus::Describe() const {
  std::string out = self.Describe() + " " + std::string(Name(role)) + " term=" + Text(term) +
                    " leader=" + leader.Describe() + " last=" + Text(last) +
                    " commit=" + Text(commit) + " applied=" + Text(applied) +
                    " durable=" + Text(durable) + " first=" + Text(first) +
                    " epoch=" + Text(leader_epoch) + " " + membership.Describe();
  if (serving) out += " serving";
  if (role == Role::kLeader && !confirmed) out += " unconfirmed";
  if (lost_quorum) out += " lost-quorum";
  for (const ReplicaStatus& replica : replicas) {
    out += "\n  " + replica.id.Describe() + " match=" + Text(replica.match) +
           (replica.voter ? " voter" : " learner") + (replica.active ? "" : " silent");
  }
  return out;
}

}  // namespace kronika::raft

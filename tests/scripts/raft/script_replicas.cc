#include "tests/scripts/raft/script_replicas.h"

#include <sstream>

namespace kronika::raft {
namespace {

std::string Brief(const NodeStatus& status) {
  std::string out = std::string(Name(status.role)) + " term=" + std::to_string(status.term.value);
  if (status.leader.valid() && status.role != Role::kLeader) {
    out += " leader=" + std::to_string(status.leader.broker.value);
  }
  out += " last=" + std::to_string(status.last.value) +
         " durable=" + std::to_string(status.durable.value) +
         " commit=" + std::to_string(status.commit.value) +
         " applied=" + std::to_string(status.applied.value);
  if (status.first.value != 0) out += " first=" + std::to_string(status.first.value);
  if (status.serving) out += " serving";
  if (status.lost_quorum) out += " lost-quorum";
  return out + " " + status.membership.Describe();
}

}  // namespace

void ScriptReplicas::Set(const Words& words) {
  const auto value = static_cast<std::size_t>(std::stoull(words[2]));
  if (words[1] == "append_bytes_max") {
    options_.append_bytes_max = value;
  } else if (words[1] == "inflight_messages_max") {
    options_.inflight_messages_max = value;
  } else if (words[1] == "inflight_bytes_max") {
    options_.inflight_bytes_max = value;
  } else if (words[1] == "uncommitted_bytes_max") {
    options_.uncommitted_bytes_max = value;
  } else if (words[1] == "tail_bytes_max") {
    options_.tail_bytes_max = value;
  } else if (words[1] == "election_jitter_ticks_max") {
    options_.election_jitter_ticks_max = static_cast<int>(value);
  } else if (words[1] == "beats_by_driver") {
    options_.beats_by_driver = value != 0;
  } else {
    transcript_.Say("unknown option");
  }
}

void ScriptReplicas::AddNodes(const Words& words) {
  Membership founding;
  for (int broker = 1; broker <= std::stoi(words[1]); ++broker) {
    founding.voters.push_back(ParseId(std::to_string(broker)));
  }
  for (const ReplicaId& id : std::vector<ReplicaId>(founding.voters)) Add(id, founding);
}

void ScriptReplicas::AddEmpty(const Words& words) {
  Add(ParseId(words[1]), {});
}

void ScriptReplicas::Crash(const Words& words) {
  for (const ReplicaId& id : Ids(words[1])) {
    if (!replicas_.at(id)->alive()) continue;
    replicas_.at(id)->Crash(static_cast<std::size_t>(Count(words[2], 0)));
  }
}

void ScriptReplicas::Restart(const Words& words) {
  for (const ReplicaId& id : Ids(words[1])) {
    if (!replicas_.at(id)->alive()) replicas_.at(id)->Restart();
  }
}

void ScriptReplicas::Status(const Words& words) {
  for (const ReplicaId& id : Ids(words[1].empty() ? "*" : words[1])) {
    if (replicas_.at(id)->alive()) transcript_.Say(replicas_.at(id)->node().status().Describe());
  }
}

void ScriptReplicas::ShowLog(const Words& words) {
  const NodeStatus status = At(ParseId(words[1])).node().status();
  std::string out = status.self.Describe() + " terms:";
  for (Index i = status.first + 1; i <= status.last; ++i) {
    out += " " + std::to_string(i.value) + "/" +
           std::to_string(At(ParseId(words[1])).node().TermAt(i).value_or(Term{}).value);
  }
  transcript_.Say(out);
}

// How many ticks ago the others were caught up, as this leader sees it.
void ScriptReplicas::CaughtUp(const Words& words) {
  const NodeStatus status = At(ParseId(words[1])).node().status();
  for (const ReplicaStatus& replica : status.replicas) {
    if (replica.id == status.self) continue;
    transcript_.Say(replica.id.Describe() + " caught up " +
                    std::to_string(replica.ticks_since_caught_up) + " ticks ago");
  }
}

// Whether the named replicas have applied the same, and how far.
void ScriptReplicas::Same(const Words& words) {
  const std::vector<ReplicaId> ids = Ids(words[1]);
  const sim::Image first = replicas_.at(ids.front())->CurrentImage();
  for (const ReplicaId& id : ids) {
    const sim::Image image = replicas_.at(id)->CurrentImage();
    if (image.start.index != first.start.index || image.digest != first.digest) {
      return transcript_.Say("different: " + id.Describe());
    }
  }
  transcript_.Say("same up to " + std::to_string(first.start.index.value));
}

std::vector<ReplicaId> ScriptReplicas::Ids(const std::string& names) const {
  std::vector<ReplicaId> out;
  if (names == "*") {
    for (const auto& [id, replica] : replicas_) out.push_back(id);
    return out;
  }
  std::istringstream in(names);
  for (std::string name; std::getline(in, name, ',');) out.push_back(ParseId(name));
  return out;
}

sim::CoreReplica& ScriptReplicas::At(ReplicaId id) {
  return *replicas_.at(id);
}

std::vector<Link> ScriptReplicas::Links(const std::string& text) const {
  std::vector<Link> out;
  if (const auto arrow = text.find("->"); arrow != std::string::npos) {
    return {{ParseId(text.substr(0, arrow)), ParseId(text.substr(arrow + 2))}};
  }
  if (const auto dash = text.find('-'); dash != std::string::npos) {
    const ReplicaId left = ParseId(text.substr(0, dash));
    const ReplicaId right = ParseId(text.substr(dash + 1));
    return {{left, right}, {right, left}};
  }
  for (const auto& [from, replica] : replicas_) {
    for (const auto& [to, other] : replicas_) {
      const bool named = text == "*" || ParseId(text) == from || ParseId(text) == to;
      if (from != to && named) out.emplace_back(from, to);
    }
  }
  return out;
}

void ScriptReplicas::Add(ReplicaId id, Membership founding) {
  const auto seed = static_cast<std::uint64_t>(id.broker.value) * 100 + id.incarnation.value;
  replicas_[id] =
      std::make_unique<sim::CoreReplica>(id, options_, seed, std::move(founding), invariants_);
}

void ScriptReplicas::SayChanges() {
  for (const auto& [id, replica] : replicas_) {
    const std::string now = replica->alive() ? Brief(replica->node().status()) : "down";
    if (shown_[id] == now) continue;
    shown_[id] = now;
    transcript_.Say(id.Describe() + ": " + now);
  }
}

}  // namespace kronika::raft

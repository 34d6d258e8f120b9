// ScriptNetwork: the messages that wait on each link of a script, and the commands for its faults.
//
// One thread. A cut link keeps its queue; a message is lost when it is delivered over the cut.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "tests/scripts/raft/script_replicas.h"

namespace kronika::raft {

class ScriptNetwork {
 public:
  ScriptNetwork(const ScriptReplicas& replicas, Transcript& transcript)
      : replicas_(replicas), transcript_(transcript) {}

  void Drop(const Words& words);
  void Duplicate(const Words& words);
  void Defer(const Words& words);
  void Cut(const Words& words);
  void Heal(const Words& words);
  void Queue(const Words& words);

  void Send(Message message);
  std::deque<Message>& queue(const Link& link) { return links_[link]; }
  bool IsCut(const Link& link) const { return cuts_.contains(link); }

 private:
  const ScriptReplicas& replicas_;
  Transcript& transcript_;
  std::map<Link, std::deque<Message>> links_;
  std::set<Link> cuts_;
};

}  // namespace kronika::raft

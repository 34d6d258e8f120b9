#include "tests/scripts/raft/script_network.h"

#include <algorithm>

namespace kronika::raft {

void ScriptNetwork::Send(Message message) {
  const Link link{message.from, message.to};
  links_[link].push_back(std::move(message));
}

void ScriptNetwork::Drop(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) {
    for (int count = Count(words[2], 1000); count > 0 && !links_[link].empty(); --count) {
      transcript_.Say("dropped " + links_[link].front().Describe());
      links_[link].pop_front();
    }
  }
}

void ScriptNetwork::Duplicate(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) {
    if (!links_[link].empty()) links_[link].push_front(Message(links_[link].front()));
  }
}

void ScriptNetwork::Defer(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) {
    if (links_[link].empty()) continue;
    std::rotate(links_[link].begin(), links_[link].begin() + 1, links_[link].end());
  }
}

void ScriptNetwork::Cut(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) cuts_.insert(link);
}

void ScriptNetwork::Heal(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) cuts_.erase(link);
}

void ScriptNetwork::Queue(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) {
    for (const Message& message : links_[link]) transcript_.Say(message.Describe());
  }
}

}  // namespace kronika::raft

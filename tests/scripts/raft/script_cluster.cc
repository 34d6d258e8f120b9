#include "tests/scripts/raft/script_cluster.h"

#include <algorithm>
#include <sstream>

namespace kronika::raft {

ScriptCluster::ScriptCluster() {
  commands_ = {
      {"set", std::bind_front(&ScriptReplicas::Set, &replicas_)},
      {"add-nodes", std::bind_front(&ScriptReplicas::AddNodes, &replicas_)},
      {"add-empty", std::bind_front(&ScriptReplicas::AddEmpty, &replicas_)},
      {"crash", std::bind_front(&ScriptReplicas::Crash, &replicas_)},
      {"restart", std::bind_front(&ScriptReplicas::Restart, &replicas_)},
      {"hold-disk", std::bind_front(&ScriptStorage::HoldDisk, &storage_)},
      {"hold-apply", std::bind_front(&ScriptStorage::HoldApply, &storage_)},
      {"hold-reads", std::bind_front(&ScriptStorage::HoldReads, &storage_)},
      {"let", std::bind_front(&ScriptStorage::Let, &storage_)},
      {"written", std::bind_front(&ScriptStorage::Written, &storage_)},
      {"apply", std::bind_front(&ScriptStorage::ApplySome, &storage_)},
      {"checkpoint", std::bind_front(&ScriptStorage::Checkpoint, &storage_)},
      {"read-store", std::bind_front(&ScriptStorage::ReadStore, &storage_)},
      {"release", std::bind_front(&ScriptStorage::Release, &storage_)},
      {"compact", std::bind_front(&ScriptStorage::Compact, &storage_)},
      {"deliver", std::bind_front(&ScriptCluster::Deliver, this)},
      {"refuse", std::bind_front(&ScriptCluster::Refuse, this)},
      {"drop", std::bind_front(&ScriptNetwork::Drop, &network_)},
      {"duplicate", std::bind_front(&ScriptNetwork::Duplicate, &network_)},
      {"defer", std::bind_front(&ScriptNetwork::Defer, &network_)},
      {"cut", std::bind_front(&ScriptNetwork::Cut, &network_)},
      {"heal", std::bind_front(&ScriptNetwork::Heal, &network_)},
      {"queue", std::bind_front(&ScriptNetwork::Queue, &network_)},
      {"inject", std::bind_front(&ScriptCluster::Inject, this)},
      {"install", std::bind_front(&ScriptCluster::Install, this)},
      {"fail-install", std::bind_front(&ScriptCluster::FailInstall, this)},
      {"tick", std::bind_front(&ScriptCluster::Tick, this)},
      {"run", std::bind_front(&ScriptCluster::RunTicks, this)},
      {"settle", std::bind_front(&ScriptCluster::Settle, this)},
      {"campaign", std::bind_front(&ScriptCluster::Campaign, this)},
      {"propose", std::bind_front(&ScriptCluster::Propose, this)},
      {"change", std::bind_front(&ScriptCluster::Change, this)},
      {"transfer", std::bind_front(&ScriptCluster::Transfer, this)},
      {"stand-aside", std::bind_front(&ScriptCluster::StandAside, this)},
      {"read", std::bind_front(&ScriptCluster::Read, this)},
      {"rank", std::bind_front(&ScriptCluster::Rank, this)},
      {"silent", std::bind_front(&ScriptCluster::Silent, this)},
      {"reset-leases", std::bind_front(&ScriptCluster::ResetLeases, this)},
      {"reset-progress", std::bind_front(&ScriptCluster::ResetProgress, this)},
      {"status", std::bind_front(&ScriptReplicas::Status, &replicas_)},
      {"log", std::bind_front(&ScriptReplicas::ShowLog, &replicas_)},
      {"caught-up", std::bind_front(&ScriptReplicas::CaughtUp, &replicas_)},
      {"same", std::bind_front(&ScriptReplicas::Same, &replicas_)},
  };
}

std::string ScriptCluster::Run(const std::string& line) {
  std::istringstream in(line);
  Words words;
  for (std::string word; in >> word;) words.push_back(word);
  const auto command = words.empty() ? commands_.end() : commands_.find(words[0]);
  if (command == commands_.end()) return "unknown command\n";
  words.resize(std::max<std::size_t>(words.size(), 8));
  command->second(words);
  Collect();
  replicas_.SayChanges();
  return transcript_.Take();
}

// Takes what the replicas put out: messages to their links, the rest to the report.
void ScriptCluster::Collect() {
  for (const auto& [id, replica] : replicas_.all()) {
    if (!replica->alive()) continue;
    replica->Pump();
    sim::CoreReplica::Output output = replica->Take();
    for (Message& message : output.messages) network_.Send(std::move(message));
    for (const ReadGrant& read : output.reads) {
      const std::string name = id.Describe() + ": read " + std::to_string(read.context);
      transcript_.Say(
          name + (read.granted ? " granted at " + std::to_string(read.index.value) : " refused"));
      if (read.granted && read.index < reads_[read.context]) {
        transcript_.Say("VIOLATION " + name + " does not see what was committed before it");
      }
    }
    for (const ReplicaId& to : output.installs_wanted) {
      transcript_.Say(id.Describe() + ": wants an install for " + to.Describe());
      installs_.insert({id, to});
    }
    for (const Index index : output.installs_finished) {
      transcript_.Say(id.Describe() + ": install finished at " + std::to_string(index.value));
      for (auto link = installs_.begin(); link != installs_.end();) {
        if (link->second != id) {
          ++link;
          continue;
        }
        if (replicas_.At(link->first).alive()) {
          replicas_.At(link->first).node().OnInstallSent(id, index);
        }
        link = installs_.erase(link);
      }
    }
    if (violation_.empty() && !replica->violation().empty()) {
      violation_ = replica->violation();
      transcript_.Say("VIOLATION " + violation_);
    }
  }
  if (violation_.empty() && !replicas_.invariants().violation().empty()) {
    violation_ = replicas_.invariants().violation();
    transcript_.Say("VIOLATION " + violation_);
  }
}

bool ScriptCluster::DeliverFrom(const Link& link, bool refuse, bool print) {
  std::deque<Message>& queue = network_.queue(link);
  if (queue.empty()) return false;
  Message message = std::move(queue.front());
  queue.pop_front();
  const bool lost = network_.IsCut(link) || !replicas_.all().contains(link.second) ||
                    !replicas_.At(link.second).alive();
  if (print) transcript_.Say((lost ? "lost " : refuse ? "refused " : "") + message.Describe());
  if (lost) return true;
  sim::CoreReplica& to = replicas_.At(link.second);
  if (refuse) {
    to.node().Step(std::move(message), Node::Entries::kRefuse);
  } else {
    to.Deliver(std::move(message));
  }
  Collect();
  return true;
}

void ScriptCluster::MoveInstalls() {
  for (const Link& link : std::set<Link>(installs_)) {
    if (network_.IsCut(link) || !replicas_.At(link.first).alive()) continue;
    if (!replicas_.At(link.second).alive()) continue;
    if (replicas_.At(link.second).writes_pending() > 0) continue;
    replicas_.At(link.second).BeginInstall(replicas_.At(link.first).CurrentImage());
  }
}

bool ScriptCluster::SettleOnce() {
  bool moved = storage_.FinishAll();
  Collect();
  for (const Link& link : replicas_.Links("*")) {
    while (DeliverFrom(link, false, false)) moved = true;
  }
  const std::size_t installs = installs_.size();
  MoveInstalls();
  Collect();
  return moved || installs != installs_.size();
}

void ScriptCluster::Settle(const Words&) {
  int rounds = 0;
  Collect();
  while (SettleOnce()) {
    if (++rounds == 1000) return transcript_.Say("does not settle");
  }
}

void ScriptCluster::RunTicks(const Words& words) {
  for (int i = std::stoi(words[1]); i > 0; --i) {
    Tick({"tick", "*", "1"});
    Settle(words);
  }
}

void ScriptCluster::Deliver(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) {
    int count = Count(words[2], static_cast<int>(network_.queue(link).size()));
    while (count-- > 0 && DeliverFrom(link, false, true)) {
    }
  }
}

void ScriptCluster::Refuse(const Words& words) {
  for (const Link& link : replicas_.Links(words[1])) {
    while (DeliverFrom(link, true, true)) {
    }
  }
}

// inject 1->2 append|heartbeat|vote key=value ...
void ScriptCluster::Inject(const Words& words) {
  const Link link = replicas_.Links(words[1]).front();
  Message message{.from = link.first, .to = link.second};
  for (int type = 0; type <= static_cast<int>(MessageType::kTimeoutNow); ++type) {
    const auto candidate = static_cast<MessageType>(type);
    if (Name(candidate) == words[2]) message.type = candidate;
  }
  for (std::size_t i = 3; i < words.size(); ++i) {
    const auto equals = words[i].find('=');
    if (equals == std::string::npos) continue;
    const std::string key = words[i].substr(0, equals);
    const std::uint64_t value = std::stoull(words[i].substr(equals + 1));
    if (key == "term") message.term = Term{value};
    if (key == "index") message.log_index = Index{value};
    if (key == "log_term") message.log_term = Term{value};
    if (key == "commit") message.commit = Index{value};
    if (key == "hint") message.hint_index = Index{value};
    if (key == "reject") message.reject = value != 0;
    if (key == "transfer") message.transfer = value != 0;
    if (key == "entry_term") {
      message.entries.push_back({.index = message.log_index + message.entries.size() + 1,
                                 .term = Term{value},
                                 .type = EntryType::kData});
    }
  }
  network_.queue(link).push_front(std::move(message));
  DeliverFrom(link, false, true);
}

void ScriptCluster::Install(const Words& words) {
  const Link link = replicas_.Links(words[1]).front();
  replicas_.At(ParseId(words[1].substr(words[1].find("->") + 2)))
      .BeginInstall(replicas_.At(link.first).CurrentImage());
}

void ScriptCluster::FailInstall(const Words& words) {
  const Link link = replicas_.Links(words[1]).front();
  installs_.erase(link);
  replicas_.At(link.first).node().OnInstallSent(link.second, Index{});
}

void ScriptCluster::Tick(const Words& words) {
  for (const ReplicaId& id : replicas_.Ids(words[1])) {
    if (!replicas_.At(id).alive()) continue;
    for (int count = Count(words[2], 1); count > 0; --count) {
      replicas_.At(id).node().Tick();
      Collect();
    }
  }
}

void ScriptCluster::Campaign(const Words& words) {
  replicas_.At(ParseId(words[1])).node().Campaign();
}

void ScriptCluster::SayResult(const Result<Index>& result) {
  if (result) {
    transcript_.Say("index " + std::to_string(result->value));
  } else {
    transcript_.Say(std::string(Name(result.error().code)) + ": " + result.error().text);
  }
}

void ScriptCluster::Propose(const Words& words) {
  for (std::size_t i = 2; i < words.size() && !words[i].empty(); ++i) {
    SayResult(replicas_.At(ParseId(words[1]))
                  .node()
                  .Propose(EntryType::kData, Slice::CopyOf(words[i]), 0));
  }
}

// change 1 voters=1,2,4 learners=5 m=7
void ScriptCluster::Change(const Words& words) {
  Membership target;
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::string value = words[i].substr(std::min(words[i].size(), words[i].find('=') + 1));
    if (words[i].starts_with("voters=")) target.voters = replicas_.Ids(value);
    if (words[i].starts_with("learners=")) target.learners = replicas_.Ids(value);
    if (words[i].starts_with("m=")) target.metadata_index = std::stoull(value);
  }
  SayResult(replicas_.At(ParseId(words[1])).node().ProposeMembership(std::move(target), 0));
}

void ScriptCluster::Transfer(const Words& words) {
  const Status result =
      replicas_.At(ParseId(words[1])).node().TransferLeadership(ParseId(words[2]));
  if (!result) transcript_.Say(std::string(Name(result.error().code)) + ": " + result.error().text);
}

void ScriptCluster::StandAside(const Words& words) {
  replicas_.At(ParseId(words[1])).node().StandAside();
}

void ScriptCluster::Read(const Words& words) {
  const std::uint64_t context = std::stoull(words[2]);
  reads_[context] = replicas_.invariants().committed();
  replicas_.At(ParseId(words[1])).node().ReadIndex(context);
}

void ScriptCluster::Rank(const Words& words) {
  replicas_.At(ParseId(words[1])).node().SetElectionRank(std::stoi(words[2]));
}

void ScriptCluster::Silent(const Words& words) {
  replicas_.At(ParseId(words[1])).node().OnPeerSilent(ParseId(words[2]).broker);
}

void ScriptCluster::ResetLeases(const Words& words) {
  replicas_.At(ParseId(words[1])).node().ResetLeases();
}

void ScriptCluster::ResetProgress(const Words& words) {
  replicas_.At(ParseId(words[1])).node().ResetProgress(ParseId(words[2]).broker);
}

}  // namespace kronika::raft

// ScriptCluster: a cluster of Raft cores that a text script drives, one command a line (the list is
// in script_cluster.cc). It calls the nodes, and moves messages and snapshots between them.
//
// Nothing moves by itself: messages wait on their link and writes on their disk until a command
// says otherwise. Each command returns the text of what changed by it.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "tests/scripts/raft/script_network.h"
#include "tests/scripts/raft/script_storage.h"

namespace kronika::raft {

class ScriptCluster {
 public:
  ScriptCluster();

  // The text that `line` gives; ends with a newline unless empty.
  std::string Run(const std::string& line);

 private:
  void Deliver(const Words& words);
  void Refuse(const Words& words);
  void Inject(const Words& words);
  void Install(const Words& words);
  void FailInstall(const Words& words);
  void Tick(const Words& words);
  void RunTicks(const Words& words);
  void Settle(const Words& words);
  void Campaign(const Words& words);
  void Propose(const Words& words);
  void Change(const Words& words);
  void Transfer(const Words& words);
  void StandAside(const Words& words);
  void Read(const Words& words);
  void Rank(const Words& words);
  void Silent(const Words& words);
  void ResetLeases(const Words& words);
  void ResetProgress(const Words& words);

  void Collect();
  bool SettleOnce();
  bool DeliverFrom(const Link& link, bool refuse, bool print);
  void MoveInstalls();
  void SayResult(const Result<Index>& result);

  Transcript transcript_;
  ScriptReplicas replicas_{transcript_};
  ScriptNetwork network_{replicas_, transcript_};
  ScriptStorage storage_{replicas_};
  std::map<std::string, std::function<void(const Words&)>> commands_;
  std::set<Link> installs_;  // leader, follower
  // By context: what was committed anywhere when it was asked.
  std::map<std::uint64_t, Index> reads_;
  std::string violation_;
};

}  // namespace kronika::raft

// BrokerStart: reads and checks what a broker's disk holds, and hands it to the shards.
//
//   store ─▶ journals ─▶ metadata image ─▶ segments ─▶ wait for older brokers ─▶ RecoverShards()
//
// On the main loop; it exists only during the start. The order is that of SAFETY §E.
// 1. No peer is contacted before the disk has passed all checks.
// 2. Until Run() has ended, no log gets an entry and no checkpoint is taken, so the release that
//    wrote the directory can still open it (membership/migration_wait.h).
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "broker/node/broker.h"
#include "broker/node/journal_start.h"
#include "broker/node/stored_state.h"

namespace kronika::broker {

class BrokerStart {
 public:
  // All references outlive it.
  struct Environment {
    const BrokerSeams& seams;
    BrokerConfig& config;  // the start adds the directory's runs to `self`
    const Broker::Hooks& hooks;
    metadata::LifeBook& book;
    Shards& shards;
    MigrationWait& migration_wait;
    // Makes the main shard's groups and the metadata's state machine.
    std::function<metadata::StateMachine&(const StoredState&)> make_groups;
  };

  explicit BrokerStart(Environment environment) : environment_(std::move(environment)) {}

  // `done` never runs inside the call, and must not destroy this object. kFenced: this directory
  // must not be used again.
  void Run(Done<void> done);

  // These two after Run().
  StoredState& stored() { return stored_; }
  // Gives each shard its replicas. `groups` has the metadata group, unless this broker joins.
  void RecoverShards(raft::GroupManager& groups, const MainState& state, bool is_held);

 private:
  // For the result of a step: goes on with `next`, or ends the start.
  Done<void> Then(void (BrokerStart::*next)());
  void OpenJournals();
  void Replay(std::vector<wal::OpenedJournal> opened);
  void AdoptInstall();
  void CheckSegments();
  void AwaitOlderBrokers();
  void RemoveOldJournals();
  void Accept();
  void End(Status outcome);

  const Environment environment_;
  StoredState stored_{environment_.config.self};
  std::optional<JournalStart> journals_;
  metadata::StateMachine* machine_ = nullptr;
  Done<void> done_;
  Scope scope_{environment_.seams.loop};
};

}  // namespace kronika::broker

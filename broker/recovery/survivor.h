// Survivor: a broker's own part in a recovery, and in keeping generations and histories apart.
//
//   serving ──HoldFor, or a hello of a later generation──▶ held ──Begin──▶ serving, in that one
//
// On the main loop; shard_survivor.h does the work on the replicas. Source: safety rule B14;
// docs/decisions/0033.
// 1. A held broker speaks to nobody and its logs stay as they are, also across restarts. So what
//    it says of itself then is what the new generation begins with.
// 2. Begin() goes in the order: note that it has begun, partitions, metadata. The journal's record
//    of the metadata's install is the moment of the change; before it the broker stays held.
// 3. Nothing here begins a generation by itself.
// 4. A broker that finds the cluster on another history holds itself before it takes an entry of
//    that (A17, A18).
// 5. A hold refuses hellos and deletions at once, and reaches the shards by a message. HoldFor()
//    succeeds, and a survey shows the hold, only after all of them have frozen. The metadata is
//    installed only after all have made their changes durable.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/disk/kv.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"
#include "base/scope.h"
#include "broker/membership/admitted_copies.h"
#include "broker/membership/peer_guard.h"
#include "broker/model/sharded.h"
#include "broker/recovery/shard/shard_survivor.h"
#include "broker/recovery/survey.h"
#include "raft/wire/peer_hello.h"

namespace kronika::metadata {
class StateMachine;
}
namespace kronika::raft {
class GroupManager;
struct Divergence;
}  // namespace kronika::raft

namespace kronika::broker {

class Survivor {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    Log& log;
    raft::GroupManager& groups;  // of the main shard: for the metadata group and the peers
    Sharded<ShardSurvivor> shards;
    metadata::StateMachine& machine;
    PeerGuard& guard;
    const metadata::BrokerRegistered& self;
    Uuid cluster;
  };

  // `stored`: what LoadHold gave. If held() is true then, the owner starts the shards frozen.
  Survivor(const Environment& environment, std::optional<Hold> stored);

  // Empty: it is not.
  std::string WhyHeld() const;
  // Of a broker of this cluster, in the place of the guard's check. kFenced: it is of another
  // generation, or the guard refuses it; kUnavailable: this broker is held, perhaps by this hello.
  raft::HelloVerdict CheckHello(const raft::PeerHello& peer);
  // Whether the refusal of this broker's hello is one of another generation, or finds it held.
  bool TakeRefusal(BrokerId by, const raft::Refusal& why);
  // For this broker's hello.
  std::vector<raft::AdmittedDirectory> Admitted() const;
  // A leader is of another history than its replica here, whose shard has frozen.
  void OnDiverged(const raft::Divergence& found);
  // This broker is held for that, and no recovery has reached it.
  bool HasOtherHistory() const;
  // That peer is, by its last hello, which may have come before a restart.
  bool IsHeld(BrokerId peer) const { return held_peers_.contains(peer); }
  bool held() const { return hold_.has_value(); }
  // This broker is held as a copy.
  bool IsCopy() const { return hold_ && hold_->copy; }
  // That peer is held for either reason. Of a copy only hellos since this broker's start count.
  bool AwaitsOperator(BrokerId peer) const { return IsHeld(peer) || held_copies_.contains(peer); }

  // kBusy: a shard does not answer.
  void Describe(Callback<Survey> done);
  // `done` runs when the hold is durable. kInvalidArgument: `generation` is not above this broker's
  // and that of its hold; kBusy: one is beginning, or a shard does not answer.
  void HoldFor(Generation generation, Callback<void> done);
  // `first` is the image of RecoveryPlan. kInvalidArgument: it is not the generation that this
  // broker is held for, or does not fit what is here; kBusy.
  void Begin(metadata::ImagePtr first, Callback<void> done);

 private:
  struct Beginning;
  using Step = void (Survivor::*)(const std::shared_ptr<Beginning>&);
  using ShardStep = void (ShardSurvivor::*)(const ShardPlan&, Callback<void>);

  Generation generation() const;
  Survey JoinSurveys(std::vector<ShardSurvey> shards) const;
  raft::HelloVerdict CheckHistory(const raft::PeerHello& peer);
  bool WasLetIn(const raft::PeerHello& peer) const;
  // With the entries that are not known as committed: after a crash the last one never is.
  metadata::ImagePtr ImageOfLog() const;
  void NoteHeld(const raft::PeerHello& peer);
  void LoadHeldPeers();
  void HoldAsWitness(const std::string& finding);
  bool IsKnown(const raft::PeerHello& peer);
  void Store(const Hold& hold, Done<void> done);
  void Yield(Generation later);
  Status CheckFits(const metadata::Image& first) const;
  // Goes on with `next` if `work` succeeds in all shards, and the plan still fits.
  void AskShards(const std::shared_ptr<Beginning>& beginning, ShardStep work, Step next);
  void NoteBegun(const std::shared_ptr<Beginning>& beginning);
  void ForcePartitions(const std::shared_ptr<Beginning>& beginning);
  void InstallMetadata(const std::shared_ptr<Beginning>& beginning);
  void End(const std::shared_ptr<Beginning>& beginning, Status outcome);
  // Whether it has ended the hold.
  bool ReleaseIfBegun();

  Environment environment_;
  std::optional<Hold> hold_;
  std::map<BrokerId, Instant> greeted_;  // last, by brokers with metadata; also if refused
  std::set<BrokerId> held_peers_;
  std::set<BrokerId> held_copies_;
  Rarely fork_told_;
  std::set<BrokerId> forked_;  // of whose directories a peer has let in another copy
  bool begins_ = false;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker

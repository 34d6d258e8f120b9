// Survivor: a broker's own part in a recovery, and in keeping generations apart.
//
//   serving ──HoldFor, or a hello of a later generation──▶ held ──Begin──▶ serving, in that one
//
// On the broker's loop. Source: safety rule B14; docs/decisions/0033.
// 1. A held broker speaks to nobody and its logs stay as they are, also across restarts. So what
//    it says of itself then is what the new generation begins with.
// 2. Begin() goes in the order: note that it has begun, partitions, metadata. The journal's record
//    of the metadata's install is the moment of the change; before it the broker stays held.
// 3. Nothing here begins a generation by itself.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/kv.h"
#include "base/log.h"
#include "base/loop.h"
#include "broker/generation/survey.h"
#include "broker/peer_guard.h"
#include "raft/peer_hello.h"

namespace kronika::metadata {
class StateMachine;
}
namespace kronika::raft {
class GroupManager;
}

namespace kronika::broker {

class Replicas;

class Survivor {
 public:
  struct Environment {
    Loop& loop;
    Kv& kv;
    Log& log;
    raft::GroupManager& groups;
    Replicas& replicas;
    metadata::StateMachine& machine;
    PeerGuard& guard;
    const metadata::BrokerRegistered& self;
    Uuid cluster;
  };

  // `stored`: what LoadHold gave. Before any group has had a turn.
  Survivor(const Environment& environment, std::optional<Hold> stored);

  // Empty: it is not.
  std::string WhyHeld() const;
  // Of a broker of this cluster, in the place of the guard's check. kFenced: it is of another
  // generation, or the guard refuses it; kUnavailable: this broker is held, perhaps by this hello.
  Status CheckHello(const raft::PeerHello& peer);
  // Whether the refusal of this broker's hello is one of another generation, or finds it held.
  bool TakeRefusal(BrokerId by, const std::string& why);

  Survey Describe() const;
  // `done` runs when the hold is durable. kInvalidArgument: `generation` is not above this broker's
  // and that of its hold; kBusy: one is beginning.
  void HoldFor(Generation generation, Done<void> done);
  // `first` is the image of RecoveryPlan. kInvalidArgument: it is not the generation that this
  // broker is held for, or does not fit what is here; kBusy.
  void Begin(metadata::ImagePtr first, Done<void> done);

 private:
  struct Beginning;
  using Step = void (Survivor::*)(const std::shared_ptr<Beginning>&);

  Generation generation() const;
  bool Settled() const;
  void HoldIfCopyWasLetIn(const raft::PeerHello& peer);
  bool IsKnown(const raft::PeerHello& peer);
  void Store(const Hold& hold, Done<void> done);
  void Yield(Generation later);
  Status CheckFits(const metadata::Image& first) const;
  void WhenSettled(const std::shared_ptr<Beginning>& beginning, Step step);
  void ForcePartitions(const std::shared_ptr<Beginning>& beginning);
  void InstallMetadata(const std::shared_ptr<Beginning>& beginning);
  void End(const std::shared_ptr<Beginning>& beginning, Status outcome);
  void ReleaseIfBegun();

  Environment environment_;
  std::optional<Hold> hold_;
  std::map<BrokerId, Instant> greeted_;  // last, by brokers with metadata; also if refused
  bool begins_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kronika::broker

// ControllerService: the metadata group's leader at work. Takes requests of all brokers (its own
// included), decides with metadata/controller/controller.h's pure functions, proposes, and answers
// when the records are applied.
//
// On the main loop.
// 1. One decision is in flight: the next is made from the image that holds the last (else its
//    records may be void).
// 2. A request is answered once: with its outcome, or with kNotLeader when nothing of it was
//    proposed, or with kUnavailable when leadership was lost in between and the outcome is unknown.
// 3. Founding, the choice of who votes on the metadata, the end of a hidden topic, and the next
//    step of a replacement or departure have no request. ProposeNextStep() decides them after each
//    image and each change of leadership, and now and then, as brokers come and go.
// 4. A decision without records, a refusal too, is told once a quorum has confirmed this leader: a
//    deposed one decides from an old image (SAFETY C1).
// 5. A leader whose cluster needs the migration (metadata/image/migration.h) proposes nothing else,
//    and counts as the controller only when that is applied.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "base/log.h"
#include "base/loop.h"
#include "base/scope.h"
#include "broker/model/deletion_gate.h"
#include "broker/model/quorum.h"
#include "metadata/controller/brokers/liveness.h"
#include "metadata/controller/controller.h"
#include "metadata/image/format_version.h"
#include "metadata/store/state_machine.h"
#include "raft/group/group.h"

namespace kronika::broker {

struct ControllerEnvironment {
  Loop& loop;
  Log& log;
  metadata::StateMachine& machine;
  metadata::BrokerSettings settings;
  Uuid cluster;
  std::vector<metadata::FoundingVoter> founders;
  std::uint64_t entry_bytes_max = 2 << 20;
  Duration tick = std::chrono::milliseconds(50);  // of the metadata group
  metadata::Records first_records = {};           // committed together with the founding
  std::uint32_t founding_version = metadata::kFormatVersion;
  std::function<std::int64_t()> agreed_wall_ms = nullptr;  // none: the loop's clock
  metadata::ConfigMap topic_defaults = {};
  bool names_bucket = false;
  std::function<bool(BrokerId)> is_unfit = nullptr;  // none: nobody is
  DeletionGate* gate = nullptr;                      // none: no deleted topic ends by itself
  metadata::LoginMethods logins = {};
  std::function<bool(BrokerId)> runs_older_release = [](BrokerId) { return false; };
};

class ControllerService {
 public:
  // Makes the records of one decision from the newest image.
  using Decide = std::function<Result<metadata::Records>(const metadata::ControllerView& view)>;

  explicit ControllerService(ControllerEnvironment environment)
      : environment_(std::move(environment)) {}
  ~ControllerService();

  void Bind(raft::Group& group) { group_ = &group; }
  void Unbind() { group_ = nullptr; }
  bool leads() const;
  // `done` gets the index at which the decision is applied (of the image it was made from, if it
  // needed no records).
  void Submit(Decide decide, Done<Index> done);

  // kNotLeader: another broker knows.
  Result<Quorum> DescribeQuorum() const;
  // An index that holds all that was committed before the call, once a quorum has confirmed that
  // this broker leads; else kNotLeader.
  void ConfirmIndex(Callback<Index> done);
  // Good until the next image.
  metadata::ControllerView View() const;

  // From the state machine.
  void OnStatus(const raft::NodeStatus& status);
  void OnOutcome(const raft::Entry& entry, const Status& outcome);
  void OnImage();
  // The next step of the metadata group's own wish, if this broker leads it; to be called now and
  // then (SAFETY A13).
  void PursueOwnWish(int lag_ticks_max);
  void ProposeNextStep();

  void Heard(BrokerId broker) { liveness_.Heard(broker, environment_.loop.Now()); }
  // What a live broker can do, each time that it says so.
  void Can(BrokerId broker, const metadata::BrokerAbilities& abilities) {
    abilities_[broker] = abilities;
  }
  // The absent brokers whose votes go to others.
  void SetReplaced(std::vector<BrokerId> brokers) { replaced_ = std::move(brokers); }
  std::vector<BrokerId> Live() const { return liveness_.Live(environment_.loop.Now()); }

 private:
  struct Job {
    Decide decide;
    Done<Index> done;
  };
  void Next();
  void ProposeMigration();
  void AnswerWhenConfirmed(Result<Index> outcome, Done<Index> done);
  metadata::Records NextStep(const metadata::ControllerView& view) const;
  metadata::Records RemoveHiddenTopics(const metadata::ControllerView& view) const;
  void FailAll(const Error& error);

  ControllerEnvironment environment_;
  raft::Group* group_ = nullptr;
  metadata::Liveness liveness_;
  std::map<BrokerId, metadata::BrokerAbilities> abilities_;
  std::vector<BrokerId> replaced_;
  std::deque<Job> jobs_;
  Done<Index> in_flight_;
  Index in_flight_index_;
  std::map<std::uint64_t, Done<Index>> unconfirmed_;  // by number
  std::uint64_t last_unconfirmed_ = 0;
  Term led_term_;
  Instant next_token_sweep_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker

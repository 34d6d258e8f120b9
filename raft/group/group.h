// Group: one replica of one Raft group, driven: persist → send → apply, in the order of the Ready
// contract.
//
// Runs on its manager's loop, which is its shard's.
// 1. Nothing of the group leaves before its `created` record is durable (SAFETY A3).
// 2. A write and the messages beside it start together; what a write justifies comes out of the
//    core only after it is durable (SAFETY A2).
// 3. A group at rest may sleep: nobody ticks it, and its manager vouches for it and hears its peers
//    (sleep.h). Whatever is to change it wakes it first, with the ages that it would have had.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "base/loop.h"
#include "raft/core/node.h"
#include "raft/group/applied_state.h"
#include "raft/group/log_store.h"
#include "raft/group/pending_reads.h"
#include "raft/group/write_admission.h"

namespace kronika::raft {

class Group;

enum class Silence : std::uint8_t {
  kNone,
  kVotes,  // it neither votes nor runs
  kAll,    // nor acknowledges anything
};

enum class AsideFor : std::uint8_t {
  kShutdown = 1,
  kClosedLog = 2,  // as a leader it could not serve
};

struct Divergence {
  GroupId group;
  BrokerId peer = kNoBroker;
  Index from;
  bool peer_leads = false;
};

// What a group asks of the manager that owns it.
class GroupHost {
 public:
  virtual ~GroupHost() = default;
  virtual void Send(Group& group, Message message) = 0;
  // Process() is to be called before this turn ends.
  virtual void MarkDirty(Group& group) = 0;
  virtual void InstallWanted(Group& group, ReplicaId to) = 0;
  // Role, term, leader or membership changed.
  virtual void StatusChanged(Group& group) = 0;
  // This replica was elected; status().by_transfer says whether its predecessor handed over.
  virtual void LeadershipGained(const Group& group) = 0;
  // The wall clock that most brokers agree on (agreed_clock.h).
  virtual std::int64_t AgreedWallMs() const = 0;
  // Whether no live voter stands before this replica in assignment order.
  virtual bool IsFirstLive(const Group& group) const = 0;
  // The log store failed for good: the process has to end (SAFETY D-7).
  virtual void StoreFailed(const Error& error) = 0;
  // A peer's log is of another history, and nothing of it was taken. If that peer leads, a majority
  // has gone on with its history (SAFETY A17).
  virtual void Diverged(const Divergence&) {}
  // How much of what is applied a group may keep in memory for its followers.
  virtual std::size_t TailBytes() const { return SIZE_MAX; }
  // Only of hosts that let groups sleep: it is about to do something; and its ages are asked for.
  virtual void Wake(Group&) {}
  virtual void Age(Group&) {}
};

struct GroupEnvironment {
  Loop& loop;
  LogStore& store;
  WriteAdmission& admission;
  GroupHost& host;
  Rng& rng;
  Options options;
};

struct GroupSpec {
  GroupId id;
  Generation generation{1};
  ReplicaId self;
  Recovered recovered;
  std::optional<Created> created;  // this life is the first: write it before anything else
  // The log may hold records of an earlier replica of the group here, which end with that record.
  bool succeeds = false;
  // Its state machine has yet to apply a backlog up to `recovered.start`. The manager does not
  // start the group then: whoever applies the backlog does.
  bool has_backlog = false;
  // Of an earlier start, and so far only in the log store: the replica's first record, and the
  // index of an install.
  std::optional<Created> logged_creation = std::nullopt;
  Index logged_install = {};
};

class Group : public std::enable_shared_from_this<Group> {
 public:
  Group(const GroupEnvironment& environment, GroupSpec spec,
        std::unique_ptr<StateMachine> state_machine);
  ~Group();

  // Writes `created`, if this is the first life; the group is active once that is durable.
  void Start();
  bool active() const { return active_; }

  // Before Start(), or after Freeze(): how much is left out until Release().
  void Hold(Silence silence) { silence_ = aside_ ? Silence::kAll : silence; }
  void Release();
  bool silent() const { return silence_ == Silence::kAll; }
  // For the rest of this life the replica says nothing and takes nothing; its log stays as it is.
  void SetAside();
  // The same until Hold() or Release().
  void Freeze();
  // All that its log has is durable, and all that it knows as committed is applied.
  bool Settled() const;
  // As Node's; of a replica that is frozen and settled.
  void GoOnAlone(Term term, std::uint64_t number);

  void Tick(std::uint64_t shared);
  // Nothing is under way, here or, if this replica leads, anywhere.
  bool AtRest() const;
  // Asked once a heartbeat: at rest for so long that it may sleep.
  bool Rested();
  bool asleep() const { return asleep_since_.has_value(); }
  // The manager's, at tick `now`. Everybody has everything, so memory keeps no entry.
  void FallAsleep(std::uint64_t now) {
    asleep_since_ = now;
    slept_at_ = applied_.index();
    node_.Compact(slept_at_, 0);
  }
  void Age(std::uint64_t now, const std::function<std::int64_t(BrokerId)>& silence);
  void Wake() { asleep_since_.reset(), rested_ = 0; }
  void Step(Message message);
  // `crc`: as Entry's.
  Result<Index> Propose(EntryType type, Slice payload, std::uint32_t crc = 0);
  Result<Index> ProposeMembership(Membership target);
  // Runs `done` with the index that the read may be answered at, once it is applied here;
  // kNotLeader if leadership is lost before a quorum confirmed it (SAFETY C1).
  void ReadIndex(Done<Index> done);
  // With a term: as Node's CampaignAbove.
  void Campaign(std::optional<Term> above = std::nullopt);
  // As Node's. Hands over to the voter of that broker: kInvalidArgument if there is none.
  Status TransferLeadership(BrokerId to);
  // As Node's, for as long as any reason holds. Afterwards the first voter of a group without a
  // leader campaigns at once.
  void StandAside(AsideFor reason = AsideFor::kShutdown, bool holds = true);
  // True once for any number of calls until Process() runs: to be queued for it once.
  bool MarkQueued() { return !std::exchange(queued_, true); }
  void Process();

  GroupId id() const { return id_; }
  // It is the metadata group, or of an internal topic (wire/links.h).
  bool uses_main_link() const { return uses_main_link_; }
  // Before it has said anything.
  void UseMainLink() { uses_main_link_ = true; }
  Generation generation() const { return generation_; }
  ReplicaId self() const { return self_; }
  // With the ages of now.
  const Node& node() {
    if (asleep()) host_.Age(*this);
    return node_;
  }
  // For whoever is to change it and marks the group dirty.
  Node& AwakeNode() {
    if (asleep()) host_.Wake(*this);
    return node_;
  }
  std::int64_t AgreedWallMs() const { return host_.AgreedWallMs(); }
  const NodeStatus& status() const { return status_; }
  const WriteAccount& account() const { return account_; }
  auto& applied(this auto& self) { return self.applied_; }

 private:
  friend void PrefetchGroups(std::span<Group* const> groups);

  void Activate();
  void CampaignIfFirst();
  void RepeatPreVote(std::uint64_t shared);
  void ReadStatus();
  void Persist(Write write);
  void ReadForFollower(const EntriesWanted& wanted);

  // The completion of a write touches only the first four, so they lie together.
  GroupHost& host_;
  std::uint64_t written_ = 0;  // the newest durable write, until Process() reports it to the node
  std::optional<std::uint64_t> asleep_since_;  // the tick up to which its ages are told
  bool queued_ = false;
  Loop& loop_;
  LogStore& store_;
  const GroupId id_;
  bool uses_main_link_ = id_ == kMetadataGroup;
  const Generation generation_;
  const ReplicaId self_;
  const bool first_life_;
  std::uint8_t aside_for_ = 0;  // the bits of AsideFor
  const bool succeeds_;
  HardState hard_state_;  // as last handed to the log store
  Term led_term_;         // told as gained
  WriteAccount account_;
  Node node_;
  NodeStatus status_;
  AppliedState applied_;
  bool active_ = false;
  Silence silence_ = Silence::kNone;
  bool aside_ = false;
  int rested_ = 0;  // times in a row
  Index slept_at_;  // the last index when it last fell asleep
  int pre_vote_repeats_left_ = 0;
  Index proposed_control_;  // the last control entry that was proposed here
  PendingReads reads_;
};

}  // namespace kronika::raft

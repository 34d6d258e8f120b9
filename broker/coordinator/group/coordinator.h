// Coordinator: the leader's side of one partition of __consumer_offsets: it decides on the answers
// to members and on the records to write.
//
//   calls, time ─────────────▶ Coordinator ──▶ Take(): records to propose, answers, jobs
//   outcome of a proposal ───▶   (the applied map is read, never written; no I/O, clock or chance)
//
// The partition's loop. One object lives for one leadership; its owner drops it when that ends, and
// answers what is open.
// 1. Every answer rests on the applied map: a join on the written generation, a sync on written
//    assignments, a leave on the written removal, a commit on the written offset (C4).
// 2. One proposal of a group is in flight; later requests to the group wait, in order. Commits
//    that wait side by side go together: as one proposal for each transaction and 256 KiB.
// 3. A member whose time is over is removed by a record; then the others have to join again (C4).
// 4. A generation number is written before any member hears of it, so that none is used twice.
// 5. A refused proposal leaves the group as it was. A member that asked for it gets an error; a
//    step that a timer asked for is tried again.
// 6. A group has the records of one protocol at a time: a change of protocol is one proposal. Under
//    the consumer protocol, the members' requests that wait become one step (consumer_group.h).
//
// Source: Kafka's group coordinator; KIP-62, KIP-134, KIP-345, KIP-394, KIP-496, KIP-211, KIP-848.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordinator/group/classic_group.h"
#include "broker/coordinator/group/state/group_map.h"
#include "broker/coordinator/group/topic_changes.h"

namespace kronika::metadata {
class Image;
}

namespace kronika::broker {

struct DescribedGroup {
  GroupState state = GroupState::kEmpty;
  std::int32_t generation = 0;
  std::string protocol_type;
  std::string protocol;  // empty while none is agreed on
  std::vector<StoredMember> members;
  std::size_t member_count = 0;
  // Of a group of the consumer protocol, in place of `state`. Its generation is then its epoch, its
  // protocol its assignor, and its members are in the map.
  std::optional<std::string_view> consumer_state = {};

  std::string_view state_name() const { return consumer_state.value_or(Name(state)); }
};

// Since the start of the leadership.
struct CoordinatorCounters {
  std::uint64_t generations = 0;
  std::uint64_t expired_members = 0;
  std::uint64_t expired_offsets = 0;
  std::uint64_t commits = 0;

  CoordinatorCounters& operator+=(const CoordinatorCounters& other) {
    generations += other.generations;
    expired_members += other.expired_members;
    expired_offsets += other.expired_offsets;
    commits += other.commits;
    return *this;
  }
};

class Coordinator {
 public:
  static constexpr std::size_t kWaitingMax = 10'000;    // requests of one group
  static constexpr std::size_t kWakesPerTickMax = 256;  // groups; the others stay due
  // Groups that hear of new images in one call; the others do in the next ticks.
  static constexpr std::size_t kToldAtOnceMax = 64;

  // `applied` outlives it and holds everything that earlier leaders wrote: the members of all
  // groups are taken over, and their session timers begin at `now`. No image: no topics.
  Coordinator(const GroupMap& applied, const GroupOptions& options, GroupTime now,
              std::shared_ptr<const metadata::Image> image = nullptr);

  void Join(Ticket ticket, JoinCall call, GroupTime now);
  void Sync(Ticket ticket, SyncCall call, GroupTime now);
  void Heartbeat(Ticket ticket, MemberRef from, GroupTime now);
  void Leave(Ticket ticket, LeaveCall call, GroupTime now);
  void ConsumerHeartbeat(Ticket ticket, ConsumerHeartbeatCall call, GroupTime now);
  void Commit(Ticket ticket, CommitCall call, GroupTime now);
  void DeleteOffsets(Ticket ticket, DeleteOffsetsCall call, GroupTime now);
  void DeleteGroup(Ticket ticket, std::string group, GroupTime now);
  // Topics that were deleted: their offsets go.
  void ForgetTopics(const std::set<Uuid>& topics, GroupTime now);
  // Every new image, with what changed since the last: subscriptions follow its topics and rights.
  void OnImage(std::shared_ptr<const metadata::Image> image, const TopicChangesPtr& changes,
               GroupTime now);

  // A proposal is applied here (the map has it), or was refused and never will be.
  void OnApplied(std::uint64_t proposal, GroupTime now);
  void OnRefused(std::uint64_t proposal, KafkaError error, GroupTime now);
  // The work of a GroupJob has run.
  void OnJobDone(std::uint64_t job, GroupTime now);
  void Tick(GroupTime now);
  // When Tick has something to do next, on the steady clock.
  std::int64_t NextDeadline() const;

  GroupOutput Take() { return std::exchange(output_, {}); }

  // Nothing: there is no such group.
  std::optional<DescribedGroup> Describe(std::string_view group) const;
  // The same without the members.
  std::optional<DescribedGroup> Facts(std::string_view group) const;
  // For a walk in steps: the least name, not below `from`, of which there may be facts.
  std::optional<std::string> FirstGroupFrom(std::string_view from) const;
  // All that are known, by name, each with the number of its members and not the members.
  std::vector<std::pair<std::string, DescribedGroup>> List() const;
  const CoordinatorCounters& counters() const { return counters_; }

 private:
  // A walk through all groups, in steps, for offsets that have to go.
  struct Sweep {
    std::set<Uuid> topics;  // that were deleted; empty: it looks for what has expired
    std::string from = {};  // the groups before it are done
  };

  // What an image means to groups of the consumer protocol.
  struct News {
    TopicChangesPtr changes;
    bool other_mode = false;  // of rights
    bool other_acls = false;  // while they are enforced
  };

  // coordinator.cc
  ClassicGroup& Get(std::string_view name);
  void Submit(std::string_view name, GroupRequest request, GroupTime now);
  void Handle(ClassicGroup& group, GroupRequest request, GroupTime now);
  void Drain(ClassicGroup& group, GroupTime now);
  void Settle(ClassicGroup& group);
  void Propose(ClassicGroup& group, InFlight in_flight, std::vector<GroupRecord> records);
  void Answer(GroupAnswer answer) { output_.answers.push_back(std::move(answer)); }
  void AnswerError(const GroupRequest& request, KafkaError error);
  void Applied(ClassicGroup& group, InFlight done, GroupTime now);
  void Arm(ClassicGroup& group, std::int64_t deadline_ms);
  void OnDeadline(ClassicGroup& group, GroupTime now);
  std::int64_t EarliestDeadline(const ClassicGroup& group) const;
  bool Absent(const ClassicGroup& group) const;

  // coordinator_join.cc
  void HandleJoin(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);
  void JoinNew(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);
  void JoinKnown(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);
  void AddMember(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);
  void JoinAgain(ClassicGroup& group, Ticket ticket, const JoinCall& call, GroupTime now);
  void ReplaceStatic(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);
  void Replaced(ClassicGroup& group, InFlight& done, GroupTime now);
  bool Accepts(const ClassicGroup& group, const JoinCall& call) const;
  JoinAnswer CurrentAnswer(const ClassicGroup& group, const std::string& member) const;
  void Refuse(Ticket ticket, const std::string& member, KafkaError error);
  void Prepare(ClassicGroup& group, GroupTime now);
  void MaybeComplete(ClassicGroup& group, GroupTime now);
  void Complete(ClassicGroup& group, GroupTime now);
  void BeginGeneration(ClassicGroup& group, InFlight& done, GroupTime now);
  void OnJoinDeadline(ClassicGroup& group, GroupTime now);

  // coordinator_members.cc
  void HandleSync(ClassicGroup& group, Ticket ticket, SyncCall call, GroupTime now);
  void HandleHeartbeat(ClassicGroup& group, Ticket ticket, const MemberRef& from, GroupTime now);
  void HandleLeave(ClassicGroup& group, Ticket ticket, const LeaveCall& call, GroupTime now);
  void ProposeAssignments(ClassicGroup& group, const SyncCall& call, GroupTime now);
  void Assigned(ClassicGroup& group, InFlight& done, GroupTime now);
  void FailSyncs(ClassicGroup& group, KafkaError error);
  // Takes members out; `answers` leave when that is written, if it has to be.
  void Remove(ClassicGroup& group, std::vector<std::string> members,
              std::vector<GroupAnswer> answers, GroupTime now);
  void Removed(ClassicGroup& group, InFlight& done, GroupTime now);
  void Drop(ClassicGroup& group, const std::string& member, KafkaError error);
  void RemoveExpired(ClassicGroup& group, GroupTime now);

  // coordinator_consumers.cc
  void TakeOverConsumers(GroupTime now);
  void TellSomeGroups(GroupTime now);
  // False if the group has nothing to do under the consumer protocol.
  bool StepConsumers(ClassicGroup& group, GroupTime now);
  void HandleFirstHeartbeat(ClassicGroup& group, Ticket ticket, const ConsumerHeartbeatCall& call,
                            GroupTime now);
  void EndStep(ClassicGroup& group, InFlight step);
  void ProposeDowngrade(ClassicGroup& group, InFlight step);
  void StepApplied(ClassicGroup& group, InFlight& done, GroupTime now);
  void StepRefused(ClassicGroup& group, InFlight& refused, KafkaError error, GroupTime now);
  void DowngradeEmpty(ClassicGroup& group, Ticket ticket, JoinCall call, GroupTime now);

  // coordinator_offsets.cc
  void HandleCommits(ClassicGroup& group, std::vector<GroupRequest> requests, GroupTime now);
  KafkaError CheckCommit(ClassicGroup& group, const CommitCall& call, GroupTime now) const;
  void HandleDeleteOffsets(ClassicGroup& group, Ticket ticket, const DeleteOffsetsCall& call);
  void HandleDeleteGroup(ClassicGroup& group, Ticket ticket);
  void HandleForget(ClassicGroup& group, const ForgetOffsets& call, GroupTime now);
  void GoOnDeleting(ClassicGroup& group, std::vector<GroupAnswer> answers);
  void ExpireOffsets(GroupTime now);
  void StartSweep(std::set<Uuid> topics, GroupTime now);
  void StepSweep(GroupTime now);
  ForgetOffsets FindExpired(const std::string& name, GroupTime now) const;

  const GroupMap& applied_;
  const GroupOptions options_;
  std::shared_ptr<const metadata::Image> image_;
  std::map<std::string, ClassicGroup, std::less<>> groups_;  // those with soft state
  std::set<std::pair<std::int64_t, std::string>> wakes_;
  std::map<std::uint64_t, std::string> proposals_;  // in flight, with their groups
  std::uint64_t last_proposal_ = 0;
  std::map<std::uint64_t, std::string> jobs_;  // under way, with their groups
  std::uint64_t last_job_ = 0;
  std::int64_t next_expiry_ms_ = 0;
  std::deque<Sweep> sweeps_;  // the first is under way
  std::int64_t next_sweep_ms_ = 0;
  std::vector<News> telling_;  // the groups before `tell_from_` have heard these
  std::string tell_from_;
  std::int64_t next_telling_ms_ = 0;
  std::vector<News> untold_;  // for the walk after that one
  GroupOutput output_;
  CoordinatorCounters counters_;
};

}  // namespace kronika::broker

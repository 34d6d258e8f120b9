// GroupQueue: the requests of one group that wait, its proposals in flight and its timer. Through
// it the group's protocol and the OffsetManager answer and write.
//
// Pure; owned by a Group, on the partition's loop.
// 1. One proposal of a group is in flight; later requests to the group wait, in order. Commits
//    that wait side by side go together: as one proposal for each transaction and 256 KiB.
//    A classic group's heartbeats do not wait for offsets.
// 2. The answers of a proposal leave when it has an outcome.
#pragma once

#include <deque>
#include <map>
#include <utility>

#include "broker/coordinator/group/state/calls.h"
#include "broker/coordinator/group/state/group_map.h"
#include "broker/coordinator/group/state/group_options.h"
#include "metadata/image/image.h"

namespace kronika::broker {

template <class... Visitors>
struct Overloaded : Visitors... {
  using Visitors::operator()...;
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

// What all groups of a coordinator read and count.
struct GroupContext {
  const GroupMap& applied;
  const GroupOptions options;
  metadata::ImagePtr image;  // the newest
  CoordinatorCounters counters = {};
};

// What the queues of a coordinator have started, each with the name of its group.
struct GroupEffects {
  GroupOutput output;
  std::set<std::pair<std::int64_t, std::string>> timers;
  std::map<std::uint64_t, std::string> proposals;  // in flight
  std::uint64_t last_proposal = 0;
  std::map<std::uint64_t, std::string> jobs;  // under way
  std::uint64_t last_job = 0;
};

struct GroupRequest {
  Ticket ticket = 0;  // 0: nobody waits
  GroupCall call;

  // Whether the group's protocol serves it. The others concern offsets or the whole group.
  bool IsOfMembers() const;
};

// No less than its records take in a batch.
std::size_t RecordBytes(const CommitCall& call);

using Commits = std::vector<std::pair<Ticket, CommitCall>>;

// A record that is on its way, and what happens when it is applied.
struct InFlight {
  enum class Kind : std::uint8_t {
    kGeneration,  // the next generation, or an empty group
    kAssignments,
    kRemoval,      // of members
    kReplacement,  // of a static member by its successor
    kOffsets,
    kDeletion,      // of the group
    kConsumerStep,  // of a ReconcilingGroup
    kUpgrade,       // to the consumer or streams protocol
    kDowngrade,     // to the classic protocol
    kShareStep,
  };
  Kind kind = Kind::kOffsets;
  std::uint64_t proposal = 0;
  StoredGroup next = {};                  // of the classic protocol's kinds and kDowngrade
  std::vector<GroupAnswer> answers = {};  // when it is applied
  std::vector<std::string> removed = {};  // kRemoval, kReplacement: member ids
  std::optional<JoinCall> join = {};      // kReplacement; kDowngrade of an empty group
};

class GroupQueue {
 public:
  static constexpr std::size_t kWaitingMax = 10'000;

  GroupQueue(std::string name, GroupEffects& effects) : name_(std::move(name)), effects_(effects) {}

  const std::string& name() const { return name_; }
  bool busy() const { return in_flight_.has_value(); }
  bool writes_offsets() const { return in_flight_ && in_flight_->kind == InFlight::Kind::kOffsets; }
  std::deque<GroupRequest>& waiting() { return waiting_; }
  // Refuses the request if the queue is full.
  void Push(GroupRequest request);
  // The commits at the front, as many as may go together.
  Commits TakeCommits(const GroupOptions& options);

  void Answer(GroupAnswer answer) { effects_.output.answers.push_back(std::move(answer)); }
  void AnswerAll(InFlight& done) {
    for (auto& answer : done.answers) Answer(std::move(answer));
  }
  void RefuseJoin(Ticket ticket, const std::string& member, KafkaError error) {
    Answer({ticket, JoinAnswer{.error = error, .member = member}});
  }
  void Refuse(const GroupRequest& request, KafkaError error);
  // Gives `error` to those who wait for a refused proposal.
  void RefuseAll(InFlight& refused, KafkaError error);

  void Propose(InFlight in_flight, std::vector<GroupRecord> records,
               std::optional<ProducerAndEpoch> transaction = {});
  // `proposal` is in flight. The queue stays busy until the last of its proposals is taken.
  InFlight TakeInFlight(std::uint64_t proposal);
  std::uint64_t next_job() const { return effects_.last_job + 1; }
  void StartJob(GroupJob job);
  // It counts as a job.
  void StartOrder(const std::shared_ptr<ShareOrder>& order);
  // Its end will not be told.
  void ForgetJob(std::uint64_t id) { effects_.jobs.erase(id); }

  // The timer only ever moves to an earlier time.
  void Arm(std::int64_t deadline_ms);
  void Disarm() { effects_.timers.erase({std::exchange(timer_ms_, INT64_MAX), name_}); }

 private:
  const std::string name_;
  GroupEffects& effects_;
  std::optional<InFlight> in_flight_;
  std::vector<InFlight> beside_;  // more commits in flight: each transaction has its own batch
  std::deque<GroupRequest> waiting_;
  std::int64_t timer_ms_ = INT64_MAX;  // no deadline lies before it
};

}  // namespace kronika::broker

// Scheduler takes each request through the steps that it needs:
//
//   confirm the view ─▶ wait in its lane ─▶ execute ─▶ append ─▶ the view has it ─▶ reply
//          ▲                                   │          │
//          └───── a miss, or a lost race ──────┴──────────┘
//
// Called on the broker's loop; requests are executed on threads. Invariants:
// 1. Look-ups have their own thread, so neither a slow comparison nor a missing quorum delays them.
// 2. One write is under way at a time. Those of other brokers meet it at the conditional append.
// 3. A write that was made, or may have been, leaves an audit line in the caller's name.
// 4. The requests and the bytes that wait are bounded; one more is refused with 503.
#pragma once

#include <array>
#include <deque>
#include <map>

#include "broker/model/audit_log.h"
#include "services/registry/api/api.h"
#include "services/registry/follower.h"

namespace kronika::registry {

class Scheduler {
 public:
  // By Lane.
  static constexpr std::array<std::size_t, 3> kThreadsOfLane = {1, 2, 1};
  static constexpr std::size_t kThreads = kThreadsOfLane[0] + kThreadsOfLane[1] + kThreadsOfLane[2];
  // Below the timeouts of Confluent's clients, so that they learn the cause.
  static constexpr Duration kRequestTimeMax = std::chrono::seconds(10);

  struct Environment {
    Loop& loop;
    broker::AuditLog& audit;
    Follower& follower;
    Jobs jobs;
    client::ClientOptions client;
    std::function<metadata::ImagePtr()> image;
    std::size_t schema_bytes_max = 0;
    ServerVersion version;
  };
  using Respond = std::move_only_function<void(Reply)>;

  explicit Scheduler(Environment environment);

  // `respond` is called once, possibly from inside.
  void Submit(Request request, Respond respond);
  // Fails the open requests. Call it before the follower stops.
  void Stop();

  // Appends that another broker's write came before.
  std::uint64_t conflicts() const { return conflicts_; }

 private:
  using Id = std::uint64_t;
  struct Pending {
    std::shared_ptr<const Request> request;
    Respond respond;
    Instant deadline;
    bool confirmed = false;
    bool runs = false;              // it holds a place in its lane
    std::string_view outcome = {};  // for the audit line; empty: nothing was changed
    Outcome result = {};
  };
  struct Queue {
    std::deque<Id> waiting;
    std::size_t running = 0;
  };

  void Confirm(Id id);
  void Enqueue(Id id);
  void RunLane(Lane lane);
  void LeaveLane(Pending& pending);
  void Execute(Id id);
  void OnExecuted(Id id, const ViewPtr& view, Outcome outcome);
  void Append(Id id, const ViewPtr& view);
  void OnWriteFailed(Id id, const Error& why);
  void Finish(Id id);
  void FinishWith(Id id, const ApiError& error);
  void Audit(const Pending& pending) const;
  client::Moment MomentOf(Instant deadline) const;

  const Environment environment_;
  const std::shared_ptr<TopicClient> writer_;
  std::map<Id, Pending> pending_;
  std::array<Queue, kThreadsOfLane.size()> lanes_;
  std::size_t pending_bytes_ = 0;
  Id last_id_ = 0;
  std::uint64_t conflicts_ = 0;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::registry

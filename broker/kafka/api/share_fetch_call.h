// ShareFetchCall: one ShareFetch, from its acknowledgements to its answer.
//
//   acknowledge ─▶ committed ─▶ look at each partition ─▶ records, an error, no time left ─▶ answer
//                                 ▲                └─▶ wait for an opening, quorum, read or record
//                                 └───────────────────────┘
//
// The broker's loop. Its timer, or the acknowledgements that it waits for, keep it alive.
// 1. Records leave only after a quorum confirmed their leader since the request arrived. The commit
//    of the request's own acknowledgements does that (safety rule Q4).
// 2. Records are locked in the turn that makes the answer, after rights and quota, for a live
//    session (Q5).
// 3. The partitions of a session take turns at being first. For a moment the call waits for one
//    that will have records soon, or a partition that is quicker would always win.
// 4. No record is locked without memory for the answer (net/fetch_memory.h).
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/kafka/api/share_call.h"
#include "proto/kafka/share_fetch.h"

namespace kronika::broker {

inline constexpr std::int8_t kRecordLimitMode = 1;

class ShareFetchCall final : public std::enable_shared_from_this<ShareFetchCall>, private Waiter {
 public:
  ShareFetchCall(const Services& services, const RequestContext& context,
                 const kafka::ShareFetchRequest& request,
                 const std::shared_ptr<ShareSession>& session,
                 Reply<kafka::ShareFetchResponse> reply);
  // A reply that is dropped closes its connection, which must not tell this call any more.
  ~ShareFetchCall() override { Leave(); }

  void Start(ShareAcks acks);

 private:
  struct Target final : ShareWaiter {
    Target(ShareFetchCall& owner, PartitionId partition) : call(owner), id(partition) {}
    void Wake() override { call.LookSoon(); }

    ShareFetchCall& call;
    const PartitionId id;
    std::optional<ShareLeader::Mark> arrived;  // the first moment of the call at its present leader
    bool confirming = false;
    bool confirmed = false;
    bool opening = false;
    Instant find_again_at;
    ShareError error;
    AcquiredRecords records;
  };
  // One look at all targets.
  struct Round {
    const rights::Access& access;
    ShareBudget budget;
    std::int64_t expected = 0;  // records of the targets that will have them soon
    std::vector<Target*> unopened = {};
    bool has_usable = false;
    bool is_opening = false;
    bool must_answer = false;
    bool lacks_memory = false;
  };

  // Of the connection: memory for requests is short; it has ended.
  void OnAppended(std::uint64_t /*bytes*/) override { StopFetching(); }
  void OnChanged() override;

  void ConfirmAhead(const ShareAcks& acks);
  void Look();
  void LookAt(Target& target, Round& round);
  // Null: it has an error, or is not open yet.
  SharePartition* Find(Target& target, ShareLeader& leader);
  static bool IsConfirmed(Target& target, const ShareLeader& leader);
  void Confirm(Target& target, ShareLeader& leader);
  void LookSoon();
  void StopFetching();
  void AnswerWithoutRecords(const rights::Access& access);
  void Answer(std::size_t bytes);
  void End();

  const Services& services_;
  const RequestContext context_;
  const std::weak_ptr<ShareSession> session_;
  const std::string group_;
  Reply<kafka::ShareFetchResponse> reply_;
  const ShareBudget asked_;
  const Instant deadline_;
  Instant turn_ends_;  // of invariant 3; it begins when the acknowledgements are committed
  std::deque<Target> targets_;
  ShareAcks acks_;  // with their outcomes
  bool acknowledged_ = false;
  bool fetches_ = false;
  bool look_is_posted_ = false;
  bool ended_ = false;
  TimerId timer_;
};

}  // namespace kronika::broker

// ShardShareFetch: one shard's part of a ShareFetch (kafka/api/share_fetch_call.h). It has the
// request's places in the queues of that shard's partitions, and locks records there.
//
// A *round* is one attempt to fill the answer. It visits the shards one after the other and carries
// the budget along, so the request's limits hold in sum.
//
// On the shard's loop.
// 1. Records are locked only after a quorum confirmed their leader since the request arrived. The
//    commit of the request's own acknowledgements does that (safety rule Q4).
// 2. The records of the last visit can be taken back, as if they had never been handed out (Q5).
// 3. Between two visits it wakes the request at most once.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "broker/share/share_leader.h"

namespace kronika::broker {

class ShardShares;

struct ShareError {
  KafkaError code = KafkaError::kNone;
  std::string_view text = {};  // a literal
  explicit operator bool() const { return code != KafkaError::kNone; }
};

// A partition with an error, or with records.
struct ShareFinding {
  PartitionId partition;
  ShareError error;
  AcquiredRecords records = {};
};

// What a round carries from shard to shard.
struct ShareRound {
  bool fetches = true;  // false: the answer gets no records, only errors
  ShareBudget budget = {};
  bool lacks_memory = false;
  bool is_in_turn = false;    // an earlier partition that will have records soon is waited for
  std::int64_t expected = 0;  // records of the partitions that will have them soon
  bool has_usable = false;
  bool is_opening = false;
  bool must_answer = false;
  Instant retry_at = {Duration::max()};  // of the partition that is worth another visit first
};

class ShardShareFetch {
 public:
  struct Request {
    std::string group;
    Holder holder{};
    ShareBudget asked;
    std::vector<PartitionId> partitions;  // in the order in which they get records
    // Asks for another round. It must not call back inside the call.
    std::function<void()> wake;
  };
  struct Outcome {
    ShareRound round;
    std::vector<ShareFinding> findings = {};
  };

  ShardShareFetch(ShardShares& shard, Request request);

  // While the acknowledgements for these partitions are committed, the others ask their quorums.
  void ConfirmAhead(const std::set<PartitionId>& acknowledged);
  // `refusals` has an element for each partition: why the caller may not read it, or kNone.
  Outcome Visit(const ShareRound& round, const std::vector<KafkaError>& refusals);
  // The records of the last visit will not reach the member.
  void TakeBack();

 private:
  struct Target final : ShareWaiter {
    Target(ShardShareFetch& owner, PartitionId partition) : fetch(owner), id(partition) {}
    void Wake() override { fetch.Wake(); }

    ShardShareFetch& fetch;
    const PartitionId id;
    std::optional<ShareLeader::Mark> arrived;  // the first moment of the call at its present leader
    bool confirming = false;
    bool confirmed = false;
    bool opening = false;
    Instant find_again_at;
    ShareError error;
    std::vector<AcquiredRecords::Range> locked;  // by the last visit
  };

  ShareFinding VisitTarget(Target& target, KafkaError refusal, ShareRound& round);
  // Null: it has an error, or is not open yet.
  SharePartition* FindOrOpen(Target& target, ShareLeader& leader);
  AcquiredRecords Acquire(Target& target, ShareLeader& leader, SharePartition& share,
                          ShareRound& round);
  static bool IsConfirmed(Target& target, const ShareLeader& leader);
  void Confirm(Target& target, ShareLeader& leader);
  void Wake();

  ShardShares& shard_;
  const Request request_;
  bool has_woken_ = false;
  std::deque<Target> targets_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker

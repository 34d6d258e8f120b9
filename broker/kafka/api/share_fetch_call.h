// ShareFetchCall: one ShareFetch, from its acknowledgements to its answer.
//
//   acknowledge ─▶ committed ─▶ a round of the shards ─▶ records, an error, no time left ─▶ answer
//                                 ▲                └─▶ wait for an opening, quorum, read or record
//                                 └───────────────────────┘
//
// On the main loop; coordinator/share/shard/shard_share_fetch.h has each shard's part. Its timer,
// or its question to a shard, keeps it alive.
// 1. Records are locked after rights and quota, for a live session, in the round that makes the
//    answer. If that round is cut short, they are taken back before any later message of the
//    session reaches their shard (safety rule Q5).
// 2. The partitions of a session take turns at being first. For a moment the call waits for one
//    that will have records soon, or a partition that is quicker would always win.
// 3. No record is locked without memory for the answer (net/fetch_memory.h).
#pragma once

#include <cstdint>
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
  ~ShareFetchCall() override;

  void Start(ShareAcks acks);

 private:
  // The session's partitions in one shard.
  struct Part {
    ShardId shard = kMainShard;
    std::vector<PartitionId> partitions = {};
    bool has_begun = false;  // a silent shard is sent nothing, which would pile up in its mailbox
  };

  // Of the connection: memory for requests is short; it has ended.
  void OnAppended(std::uint64_t /*bytes*/) override { StopFetching(); }
  void OnChanged() override;

  void AddTarget(const PartitionId& partition);
  void BeginInShards(Holder holder, const ShareAcks& acks);
  void EndInShards();
  void BeginRound();
  void BeginRoundSoon();
  void Visit(std::size_t part, const rights::Access& access);
  void OnVisited(std::size_t part, Result<ShardShareFetch::Outcome> outcome);
  void EndRound();
  void TakeBackFrom(const Part& part) const;
  void AbandonRound();
  bool KnowsAnotherLeader(const ShareFinding& finding) const;
  void StopFetching();
  void Answer(std::size_t bytes);
  void End();

  const Services& services_;
  const Sharded<ShardShares>& shards_;
  const Lifetime::Watch broker_;
  const RequestContext context_;
  const std::weak_ptr<ShareSession> session_;
  const std::string group_;
  Reply<kafka::ShareFetchResponse> reply_;
  const ShareFetchId id_;
  const ShareBudget asked_;
  const Instant deadline_;
  Instant turn_ends_;        // of invariant 2; it begins when the acknowledgements are committed
  std::vector<Part> parts_;  // in the order of a round
  ShareAcks acks_;           // with their outcomes
  bool acknowledged_ = false;
  bool fetches_ = false;
  std::optional<ShareRound> round_;  // the one that is under way
  std::uint64_t rounds_begun_ = 0;
  std::vector<ShareFinding> findings_;  // of that round, or the last one
  bool round_is_posted_ = false;
  bool repeats_round_ = false;  // something has changed since it began
  bool ended_ = false;
  TimerId timer_;
};

}  // namespace kronika::broker

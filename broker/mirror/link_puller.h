// LinkPuller makes the requests for all partitions that this broker copies over one link. A *lane*
// holds the partitions that one broker of the source leads.
//
// On the broker's loop.
// 1. Each copy waits in the queue of its phase, or is part of one request.
// 2. The lanes share the link's rate and memory. Only a fetch's first batch may exceed them.
// 3. A lane without a backlog pauses between fetches, so that it gets many batches with each.
// 4. After a new connection, a lane keeps its turn until it gets new records, and pays only for
//    those. Otherwise a low rate could let each connection expire before it has copied anything.
// 5. A fetch may name all partitions of its lane, so it is built and its response read in steps.
// 6. A link without a rate of its own obeys the first-copy rate. Meanwhile a lane fetches its first
//    copies and its other partitions in turns: the source decides who gets the room in a response.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/mirror/partition_copy.h"

namespace kronika::broker {

class LinkPuller {
 public:
  static constexpr std::size_t kCopiesPerTurn = 1000;

  LinkPuller(Loop& loop, MirrorSource& source) : source_(source), scope_(loop) {}

  // Before the first Add(), and whenever one of them changes.
  void Configure(std::shared_ptr<const metadata::MirrorLink> link, std::size_t memory_bytes);
  // In bytes per second; empty for no limit.
  void SetFirstCopyRate(std::optional<std::uint64_t> rate);
  bool ThrottlesFirstCopy() const { return first_copy_rate_ && link_->bytes_per_second == 0; }
  // It keeps the copy until that is over.
  void Add(PartitionCopyPtr copy);
  const PartitionCopy::Taken& copied() const { return copied_; }

 private:
  using Copies = std::deque<PartitionCopyPtr>;
  // The copies that hold fetched batches, and the size of those as of each Push().
  class OfferQueue {
   public:
    void Push(PartitionCopyPtr copy);
    PartitionCopyPtr Pop();
    bool empty() const { return copies_.empty(); }
    std::size_t size() const { return copies_.size(); }
    std::size_t held_bytes() const { return held_bytes_; }

   private:
    std::deque<std::pair<PartitionCopyPtr, std::size_t>> copies_;
    std::size_t held_bytes_ = 0;
  };
  // Which partitions of its lane a fetch names.
  enum class FetchKind : std::uint8_t { kAll, kFirstCopies, kCaughtUp };
  struct Lane {
    Copies to_locate;
    Copies to_fetch;  // those that were served last come last
    OfferQueue to_offer;
    Copies asked;
    bool fetching = false;  // from the first step of a fetch to the last one of its response
    Instant asked_at;
    Duration round_trip{};  // of the last fetch
    Instant fetch_at;
    Instant caught_up_fetch_at;  // the same for fetches of the kind kCaughtUp
    Instant offer_until;         // the next fetch waits so long for `to_offer`, to include them
    bool keeps_turn = false;
    bool needs_rate = true;  // it has a backlog that the rate applies to
    FetchKind last_kind = FetchKind::kAll;
    std::size_t credit_bytes = 0;  // that its first copies have earned together

    bool busy() const { return fetching || !asked.empty(); }
  };
  struct FetchPlan {
    std::size_t bytes = 0;
    std::uint64_t rate = 0;  // that it is charged at; 0: none
    FetchKind kind = FetchKind::kAll;
  };
  struct Response;

  bool active() const { return link_->state == metadata::LinkState::kActive; }
  void Schedule(Instant when);
  void Run();
  void Enqueue(PartitionCopyPtr copy);
  // For at most kCopiesPerTurn of them.
  void RestartSome(Copies& copies, const std::string& problem);
  void EmptyPausedLane(Lane& lane);
  // None: it can be used. Otherwise its copies restart with this problem.
  std::optional<std::string> ProblemOf(const auto& response) const;
  // False, and the copies have restarted, if the response cannot be used.
  bool Accept(const auto& response, Copies& asked);
  void Describe();
  void Locate(std::int32_t broker, Lane& lane);
  // None: the lane has to wait.
  std::optional<FetchPlan> PlanFetch(const Lane& lane);
  void Fetch(std::int32_t broker, Lane& lane);
  void SendFetch(std::int32_t broker, Lane& lane, std::vector<MirrorSource::Query> queries,
                 FetchPlan plan);
  // One step each. True: it was the last.
  bool ReadResponse(Lane& lane, Response& response);
  bool RestartFetch(Lane& lane, const std::string& problem);
  void PlanPause(Lane& lane, const Response& response, std::size_t partitions);
  void EndFetch(Lane& lane);
  void Offer(Lane& lane);

  MirrorSource& source_;
  std::shared_ptr<const metadata::MirrorLink> link_;
  std::size_t memory_bytes_ = 0;
  Copies to_describe_;
  std::size_t to_reset_ = 0;  // of those, after a pause: they still have their problems
  Copies described_;          // in the request that is under way
  Instant describe_at_;
  std::map<std::int32_t, Lane> lanes_;
  std::optional<std::uint64_t> first_copy_rate_;
  Instant rate_allows_at_;
  PartitionCopy::Taken copied_;
  bool uses_source_ = false;
  std::optional<Instant> run_at_;
  TimerId timer_;
  Scope scope_;
};

}  // namespace kronika::broker

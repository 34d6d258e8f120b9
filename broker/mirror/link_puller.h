// LinkPuller makes the requests for all partitions that this broker copies over one link. A *lane*
// holds the partitions that one broker of the source leads.
//
// On the main loop. It has handles to the copies, which are in the shards (copy_steps.h). One
// request serves the partitions of all shards.
// 1. Each copy waits in the queue of its phase, or is part of one request or offer.
// 2. The lanes share the link's rate and memory. Only a fetch's first batch may exceed them.
// 3. A lane without a backlog pauses between fetches, so that it gets many batches with each.
// 4. After a new connection, a lane keeps its turn until it gets new records, and pays only for
//    those. Otherwise a low rate could let each connection expire before it has copied anything.
// 5. A fetch may name all partitions of its lane, so it is built and its response read in steps.
// 6. A link without a rate of its own obeys the first-copy rate. Meanwhile a lane fetches its first
//    copies and its other partitions in turns: the source decides who gets the room in a response.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/mirror/copy_steps.h"

namespace kronika::broker {

class LinkPuller {
 public:
  static constexpr std::size_t kCopiesPerTurn = 1000;

  LinkPuller(Loop& loop, MirrorSource& source, Sharded<ShardMirrors> shards)
      : source_(source), shards_(std::move(shards)), scope_(loop) {}

  // Before the first Add(), and whenever one of them changes.
  void Configure(std::shared_ptr<const metadata::MirrorLink> link, std::size_t memory_bytes);
  // In bytes per second; empty for no limit.
  void SetFirstCopyRate(std::optional<std::uint64_t> rate);
  bool ThrottlesFirstCopy() const { return first_copy_rate_ && link_->bytes_per_second == 0; }
  // It keeps the copy until that is over.
  void Add(RemoteCopy copy);
  const PartitionCopy::Taken& copied() const { return copied_; }

 private:
  using Copies = std::deque<RemoteCopy>;
  using Queries = std::vector<MirrorSource::Query>;
  // Which partitions of its lane a fetch names.
  enum class FetchKind : std::uint8_t { kAll, kFirstCopies, kCaughtUp };
  struct Lane {
    Copies to_locate;
    Copies to_fetch;  // those that were served last come last
    Copies to_offer;
    Copies asked;
    bool busy = false;           // from the first step of a request to the last one of its response
    bool offering = false;       // some of `to_offer` are in a step
    std::size_t held_bytes = 0;  // by `to_offer`, and by those
    Instant asked_at;
    Duration round_trip{};  // of the last fetch
    Instant fetch_at;
    Instant caught_up_fetch_at;  // the same for fetches of the kind kCaughtUp
    Instant offer_until;         // the next fetch waits so long for `to_offer`, to include them
    bool keeps_turn = false;
    bool needs_rate = true;  // it has a backlog that the rate applies to
    FetchKind last_kind = FetchKind::kAll;
    std::size_t credit_bytes = 0;  // that its first copies have earned together

    bool has_offers() const { return offering || !to_offer.empty(); }
  };
  struct FetchPlan {
    std::size_t bytes = 0;
    std::uint64_t rate = 0;  // that it is charged at; 0: none
    FetchKind kind = FetchKind::kAll;
  };
  struct Request;
  struct Response;

  bool active() const { return link_->state == metadata::LinkState::kActive; }
  void Schedule(Instant when);
  void Run();
  void Enqueue(RemoteCopy copy);
  // For a step that ends by enqueueing its copies, and then calls `then`.
  OnStepped EnqueueAll(Thunk then);
  void Restart(std::vector<RemoteCopy> copies, std::string problem, Thunk then);
  // For a link that is paused.
  void ResetSome(Copies& copies);
  void EmptyPausedLane(Lane& lane);
  // None: it can be used. Otherwise its copies restart with this problem.
  std::optional<std::string> ProblemOf(const auto& response) const;
  void Describe();
  // Moves those that are ready to `lane.asked`, and the others to their queues.
  void TakeQueries(Lane& lane, std::vector<RemoteCopy> copies,
                   std::move_only_function<void(Queries)> done);
  void Locate(std::int32_t broker, Lane& lane);
  // None: the lane has to wait.
  std::optional<FetchPlan> PlanFetch(const Lane& lane);
  void Fetch(std::int32_t broker, Lane& lane);
  void SendFetch(Lane& lane, Request request);
  // These three take kCopiesPerTurn copies, and go on in a later turn.
  void BuildFetch(Lane& lane, Request request);
  void ReadResponse(Lane& lane, Response response);
  void RestartAsked(Lane& lane, const std::string& problem);
  void PlanPause(Lane& lane, const Response& response, std::size_t partitions);
  // `busy` is a lane's, or describing_.
  void EndRequest(bool& busy);
  void Offer(Lane& lane);

  MirrorSource& source_;
  const Sharded<ShardMirrors> shards_;
  std::shared_ptr<const metadata::MirrorLink> link_;
  std::size_t memory_bytes_ = 0;
  Copies to_describe_;
  std::size_t to_reset_ = 0;  // of those, after a pause: they still have their problems
  bool describing_ = false;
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

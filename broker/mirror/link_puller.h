// LinkPuller makes the requests for all partitions that this broker copies over one link. A *lane*
// holds the partitions that one broker of the source leads.
//
// On the broker's loop.
// 1. Each copy waits in the queue of its phase, or is part of one request.
// 2. The lanes share the link's rate and memory. Only a fetch's first batch may exceed them.
// 3. A lane without a backlog pauses between fetches, so that it gets many batches with each.
// 4. After a new connection, a lane keeps its turn until it gets new records, and pays only for
//    those. Otherwise a low rate could let each connection expire before it has copied anything.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/scope.h"
#include "broker/mirror/partition_copy.h"

namespace kronika::broker {

class LinkPuller {
 public:
  LinkPuller(Loop& loop, MirrorSource& source) : source_(source), scope_(loop) {}

  // Before the first Add(), and whenever one of them changes.
  void Configure(std::shared_ptr<const metadata::MirrorLink> link, std::size_t memory_bytes);
  // It keeps the copy until that is over.
  void Add(PartitionCopyPtr copy);
  const PartitionCopy::Taken& copied() const { return copied_; }

 private:
  using Copies = std::deque<PartitionCopyPtr>;
  struct Lane {
    Copies to_locate;
    Copies to_fetch;  // those that were served last come last
    Copies to_offer;
    Copies asked;
    Instant asked_at;
    Instant fetch_at;
    Instant offer_until;  // the next fetch waits so long for `to_offer`, to include them
    bool keeps_turn = false;
  };

  bool active() const { return link_->state == metadata::LinkState::kActive; }
  void Schedule(Instant when);
  void Run();
  void Enqueue(PartitionCopyPtr copy);
  void RestartAll(Copies& copies, const std::string& problem);
  // False, and the copies have restarted, if the response cannot be used.
  bool Accept(const auto& response, Copies& asked);
  void Describe();
  void Locate(std::int32_t broker, Lane& lane);
  void Fetch(std::int32_t broker, Lane& lane);
  void OnFetched(Lane& lane, std::vector<MirrorSource::Fetched> response);
  void Offer(Lane& lane);

  MirrorSource& source_;
  std::shared_ptr<const metadata::MirrorLink> link_;
  std::size_t memory_bytes_ = 0;
  Copies to_describe_;
  Copies described_;  // in the request that is under way
  Instant describe_at_;
  std::map<std::int32_t, Lane> lanes_;
  Instant rate_allows_at_;
  PartitionCopy::Taken copied_;
  bool uses_source_ = false;
  std::optional<Instant> run_at_;
  TimerId timer_;
  Scope scope_;
};

}  // namespace kronika::broker

// Walks over what the shards have, for reports: by partition, or by Raft group. Each step asks the
// shards for about a thousand items in all, so that no turn of any loop grows with the broker.
//
// On the main loop. A walk keeps nothing in the shards, wakes no group, and is not of one instant.
// Its first step runs inside the call, and so may its end.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "base/loop.h"
#include "broker/admin/metrics/partition_walk.h"
#include "broker/model/sharded.h"
#include "broker/partition/partition.h"

namespace kronika::broker {

struct WalkOwner {
  Loop& loop;
  Lifetime::Watch watch;  // once it has ended, the walk calls nothing any more
  std::string_view name;  // as for Loop::NameTurn()
};

// Of a partition's replica on this broker; the defaults if it has none.
struct LocalReplica {
  PartitionStatus status;
  std::uint64_t log_bytes = 0;
};

// Consecutive partitions of a topic.
struct TopicPart {
  metadata::TopicPtr topic;
  SomePartitions partitions;
  // One for each partition. An error: its shard did not answer.
  std::span<const Result<LocalReplica>> replicas = {};
};

struct LocalReplicaWalk {
  Sharded<Partitions> shards;
  std::function<metadata::ImagePtr()> image;
  PartitionWalk partitions;
  // Gets the parts of one step, without topics that were deleted meanwhile. An error ends the walk.
  std::move_only_function<Status(std::span<const TopicPart>)> visit;
};

void WalkLocalReplicas(const WalkOwner& owner, LocalReplicaWalk walk, Callback<void> done);

// Runs the steps of either walk. `walk->Ask(callback)` sends the questions of a step, and
// `walk->Take(answers)` returns whether that was the last.
template <class Walk>
void RunShardWalk(const WalkOwner& owner, const std::shared_ptr<Walk>& walk, Callback<void> done) {
  if (owner.watch.ended()) return;
  owner.loop.NameTurn(owner.name);
  walk->Ask([owner, walk, done = std::move(done)](auto answers) mutable {
    if (owner.watch.ended()) return;
    owner.loop.NameTurn(owner.name);
    const Result<bool> was_last = walk->Take(std::move(answers));
    if (!was_last) return done(std::unexpected(was_last.error()));
    if (*was_last) return done({});
    owner.loop.Post([owner, walk, done = std::move(done)]() mutable {
      RunShardWalk(owner, walk, std::move(done));
    });
  });
}

// See WalkGroups(). Each step asks all shards for their groups behind the same id.
template <class Part, class Item, class Describe>
class ShardedGroupWalk {
 public:
  static constexpr std::size_t kPerStep = 1'000;
  using Visit = std::move_only_function<bool(Item)>;
  using Numbered = std::pair<GroupId, Item>;
  struct Page {
    std::vector<Numbered> items;
    std::optional<GroupId> more_after;  // none: the shard has no further group
  };

  ShardedGroupWalk(Sharded<Part> shards, Describe describe, Visit visit)
      : shards_(std::move(shards)), describe_(std::move(describe)), visit_(std::move(visit)) {}

  void Ask(std::move_only_function<void(std::vector<Result<Page>>)> done) const {
    shards_.template AskAll<Page>(
        [describe = describe_, after = after_, count = kPerStep / shards_.size()](
            Part& part, Callback<Page> answer) { answer(ReadPage(part, describe, after, count)); },
        std::move(done));
  }

  // The order is known only up to the end of the shortest page. The next step repeats the rest.
  Result<bool> Take(std::vector<Result<Page>> pages) {
    std::vector<Numbered*> items;
    after_.reset();
    for (Result<Page>& page : pages) {
      if (!page) return std::unexpected(page.error());
      if (page->more_after && (!after_ || *page->more_after < *after_)) after_ = page->more_after;
      for (Numbered& item : page->items) items.push_back(&item);
    }
    std::ranges::sort(items, {}, &Numbered::first);
    for (Numbered* item : items) {
      if (after_ && item->first > *after_) break;
      if (!visit_(std::move(item->second))) return true;
    }
    return !after_;
  }

 private:
  static Page ReadPage(Part& part, const Describe& describe, std::optional<GroupId> after,
                       std::size_t count) {
    Page out;
    for (; auto* group = part.groups().After(after); --count) {
      if (count == 0) {
        out.more_after = after;
        break;
      }
      after = group->id();
      const metadata::PartitionRef place = part.image()->FindGroup(group->id());
      if (place && place.topic->hidden) continue;
      if (std::optional<Item> item = describe(part, *group, place))
        out.items.emplace_back(group->id(), *std::move(item));
    }
    return out;
  }

  const Sharded<Part> shards_;
  const Describe describe_;
  Visit visit_;
  std::optional<GroupId> after_;
};

// Goes through the Raft groups of all shards by id, without those of hidden topics.
// `describe(Shard&, raft::Group&, place)` runs in the group's shard, and returns an optional Item.
// The metadata group has no place, nor has a group that the image does not know yet. `visit` gets
// the items here, and returns whether it wants more. The walk fails if a shard does not answer.
template <class Item, class Part, class Describe>
void WalkGroups(const WalkOwner& owner, const Sharded<Part>& shards, Describe describe,
                std::move_only_function<bool(Item)> visit, Callback<void> done) {
  RunShardWalk(owner,
               std::make_shared<ShardedGroupWalk<Part, Item, Describe>>(shards, std::move(describe),
                                                                        std::move(visit)),
               std::move(done));
}

}  // namespace kronika::broker

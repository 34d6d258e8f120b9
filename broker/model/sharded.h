// Sharded: how the main loop reaches the shards, which own the partitions' replicas. A
// Sharded<Part> stands for one object of that type in each shard.
//
// On the main loop; a network loop has one of its own for Produce and Fetch. Everything goes
// through mailboxes, and base/mailbox.h has their rules.
// 1. A shard has seen every image that the main loop had seen when it sent a message. For a network
//    loop that is not so in the simulator, and no safety rule may rest on it.
// 2. No pointer to a Partition, Replica or Group leaves a shard. So a check and the action that
//    rests on it have to be one message.
// 3. Callers treat a question that fails as a shard that did not answer, and clients then get
//    NOT_LEADER_OR_FOLLOWER. That happens while a shard is silent (shard/shards.h).
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/mailbox.h"
#include "broker/model/gathering.h"
#include "broker/model/partition_id.h"
#include "metadata/image/image.h"
#include "raft/wire/links.h"

namespace kronika::broker {

using ShardId = std::size_t;

// The shard on the main loop. It has the metadata group and the internal topics, and all other
// partitions unless there are further shards.
inline constexpr ShardId kMainShard = 0;

// `shards` does not count the main one.
inline ShardId ShardOf(const metadata::Topic& topic, const metadata::Partition& partition,
                       std::size_t shards) {
  return shards == 0 || topic.internal() ? kMainShard : raft::ShardOfGroup(partition.group, shards);
}

// `place` is what an image says of the group. If it has none, `was_in_main` decides.
ShardId ShardOf(GroupId group, const metadata::PartitionRef& place, std::size_t shards,
                bool was_in_main);

// Which shard has a partition. The answer depends on the number of shards and the group's id alone.
class ShardMap {
 public:
  // `size` includes the main shard.
  ShardMap(std::size_t size, std::function<metadata::ImagePtr()> image)
      : size_(size), image_(std::move(image)) {}

  std::size_t size() const { return size_; }
  ShardId Of(const metadata::Topic& topic, const metadata::Partition& partition) const {
    return ShardOf(topic, partition, size_ - 1);
  }
  // Also of a hidden topic. The main shard is asked about a partition that does not exist.
  ShardId Of(const PartitionId& partition) const;
  // A group that the image does not have counts as that of an ordinary partition.
  ShardId Of(GroupId group) const;

 private:
  std::size_t size_;
  std::function<metadata::ImagePtr()> image_;
};

template <class Part>
class Sharded {
 public:
  // Of no shards; only to be assigned to.
  Sharded() = default;
  // `map` outlives this handle and its copies.
  Sharded(const ShardMap& map, std::vector<Remote<Part>> parts)
      : map_(&map), parts_(std::move(parts)) {}

  const ShardMap& map() const { return *map_; }
  std::size_t size() const { return parts_.size(); }
  const Remote<Part>& operator[](ShardId shard) const { return parts_[shard]; }
  // The arguments are those of ShardMap::Of().
  template <class... Partition>
  const Remote<Part>& Of(const Partition&... partition) const {
    return parts_[map_->Of(partition...)];
  }

  // Each shard runs its own copy of `work(Part&)`.
  template <class Work>
  void SendAll(const Work& work) const {
    for (const Remote<Part>& part : parts_) part.Send(work);
  }

  // The same for what a shard can do without. It does not pile up in the mailbox of a silent one.
  template <class Work>
  void SendToRunning(const Work& work) const {
    for (const Remote<Part>& part : parts_) {
      if (!part.is_silent()) part.Send(work);
    }
  }

  // Each shard runs its own copy of `work(Part&, Callback<T>)`. The answers are ordered by shard.
  template <class T, class Work>
  void AskAll(const Work& work, std::move_only_function<void(std::vector<Result<T>>)> done) const {
    const auto answers = Gather<T>(size(), size(), std::move(done));
    for (ShardId shard = 0; shard < size(); ++shard) {
      parts_[shard].template Ask<T>(work, [answers, shard](Result<T> answer) {
        answers->Set(shard, std::move(answer));
        answers->CountPart();
      });
    }
  }

  // Runs `work(Part&, Item, Callback<T>)` for each item, in the shard that `shard_of(item)` names.
  // A shard gets one question with its items in their order, and answers when all of them are done.
  // The results are in the order of `items`. A `limit` needs a Part with a member `loop`: the shard
  // then answers after that time at the latest, with kTimedOut for the items that are late.
  template <class T, class Item, class Locate, class Work>
  void AskEach(std::vector<Item> items, const Locate& shard_of, const Work& work,
               std::move_only_function<void(std::vector<Result<T>>)> done,
               std::optional<Duration> limit = std::nullopt) const {
    if (items.empty()) return done({});
    std::map<ShardId, std::pair<std::vector<std::size_t>, std::vector<Item>>> by_shard;
    for (std::size_t i = 0; i < items.size(); ++i) {
      auto& [positions, own_items] = by_shard[shard_of(std::as_const(items[i]))];
      positions.push_back(i);
      own_items.push_back(std::move(items[i]));
    }
    using Results = std::vector<Result<T>>;
    const auto all = Gather<T>(items.size(), by_shard.size(), std::move(done));
    for (auto& [shard, share] : by_shard) {
      parts_[shard].template Ask<Results>(
          [work = work, limit, own = std::move(share.second)](Part& part,
                                                              Callback<Results> answer) mutable {
            RunEach<T>(part, std::move(own), work, limit, std::move(answer));
          },
          [all, positions = std::move(share.first)](Result<Results> results) {
            for (std::size_t i = 0; i < positions.size(); ++i) {
              all->Set(positions[i],
                       results ? std::move((*results)[i]) : std::unexpected(results.error()));
            }
            all->CountPart();
          });
    }
  }

  // The member, or the base class, that `select(Part&)` returns in each shard.
  template <class Member, class Select>
  Sharded<Member> To(const Select& select) const {
    std::vector<Remote<Member>> members;
    members.reserve(size());
    for (const Remote<Part>& part : parts_) members.push_back(part.template To<Member>(select));
    return {*map_, std::move(members)};
  }

 private:
  template <class T>
  static auto Gather(std::size_t count, std::size_t parts, Gathering<Result<T>>::Done done) {
    std::vector<Result<T>> late;
    late.reserve(count);
    while (late.size() < count) late.emplace_back(Fail(ErrorCode::kTimedOut, "timed out"));
    return std::make_shared<Gathering<Result<T>>>(std::move(late), parts, std::move(done));
  }

  template <class T, class Item, class Work>
  static void RunEach(Part& part, std::vector<Item> items, Work& work,
                      std::optional<Duration> limit, Callback<std::vector<Result<T>>> answer) {
    const auto own = Gather<T>(items.size(), items.size(), std::move(answer));
    for (std::size_t i = 0; i < items.size(); ++i) {
      work(part, std::move(items[i]), Callback<T>([own, i](Result<T> result) {
             own->Set(i, std::move(result));
             own->CountPart();
           }));
    }
    if constexpr (requires { part.loop; }) {
      if (limit) own->LimitTo(*limit, part.loop);
    }
  }

  const ShardMap* map_ = nullptr;
  std::vector<Remote<Part>> parts_;
};

}  // namespace kronika::broker

// FakeShards: shards without journals, for tests of what the main loop asks them. Each finds only
// those of the given partitions that the ShardMap assigns to it.
//
// The main shard is connected directly. Each further one has a mailbox with a delay of its own,
// which is longer for the lower ids, so that answers come in another order than their questions.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "broker/kafka/request/shard/shard_services.h"
#include "broker/model/sharded.h"

namespace kronika::broker {

class FakeShards {
 public:
  // With four further shards, a question and its answer take this long at most.
  static constexpr Duration kRoundTripMax = std::chrono::microseconds(800);

  FakeShards(Loop& loop, Partitions& partitions, std::function<metadata::ImagePtr()> image,
             std::size_t further)
      : map_(1 + further, std::move(image)) {
    for (ShardId id = 0; id < map_.size(); ++id) {
      const auto delay = [=] { return std::chrono::microseconds(100) * (1 + further - id); };
      Mailbox::Ends ends =
          id == kMainShard ? Mailbox::ConnectDirectly() : Mailbox::Connect(loop, loop, delay);
      shards_.emplace_back(*this, id, loop, partitions, std::move(ends));
    }
  }
  ~FakeShards() {
    for (const One& shard : shards_) {
      shard.ends.first->Close();
      shard.ends.second->Close();
    }
    wait_lists_.EndAll();
  }

  Sharded<ShardServices> services() {
    std::vector<Remote<ShardServices>> parts;
    parts.reserve(shards_.size());
    for (One& shard : shards_) parts.push_back(RemoteTo(*shard.ends.first, shard.services));
    return {map_, std::move(parts)};
  }
  Sharded<Partitions> partitions() {
    return services().To<Partitions>(
        [](ShardServices& shard) -> Partitions& { return shard.partitions; });
  }
  const ShardMap& map() const { return map_; }
  WaitLists& wait_lists() { return wait_lists_; }
  ShardServices& At(ShardId shard) { return shards_[shard].services; }

  TransactionConfirmer* confirmer = nullptr;
  const std::shared_ptr<EarlyRefusals> early_refusals = std::make_shared<EarlyRefusals>();

 private:
  struct One final : Partitions {
    One(FakeShards& owner, ShardId own_id, Loop& loop, Partitions& of_all, Mailbox::Ends own_ends)
        : map(owner.map_),
          id(own_id),
          all(of_all),
          ends(std::move(own_ends)),
          services(
              loop, *ends.second, *this,
              {RemoteTo(*ends.second, owner.wait_lists_),
               {*ends.second, [&owner]() -> TransactionConfirmer& { return *owner.confirmer; }},
               owner.early_refusals}) {}
    Partition* Find(const Uuid& topic, std::int32_t partition) override {
      return map.Of(PartitionId{topic, partition}) == id ? all.Find(topic, partition) : nullptr;
    }

    const ShardMap& map;
    const ShardId id;
    Partitions& all;
    const Mailbox::Ends ends;
    ShardServices services;
  };

  const ShardMap map_;
  WaitLists wait_lists_;
  std::deque<One> shards_;
};

}  // namespace kronika::broker

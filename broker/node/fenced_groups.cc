// See fenced_groups.h.
#include "broker/node/fenced_groups.h"

#include <memory>
#include <utility>

#include "broker/controller/testimony.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr Duration kFencedGroupsTimeout = std::chrono::seconds(3);

}  // namespace

void AskForFenced(const Sharded<Shard>& shards, OfflineFences offline,
                  Callback<std::vector<GroupId>> done) {
  using Groups = std::vector<GroupId>;
  shards.AskAll<Groups>(
      [offline](Shard& shard, Callback<Groups> answer) {
        Groups fenced;
        for (const auto& [group, replica] : shard.replicas().fenced()) {
          if (offline == OfflineFences::kIncluded ||
              !shard.replicas().fences().offline().contains(group))
            fenced.push_back(group);
        }
        answer(std::move(fenced));
      },
      [done = std::move(done)](const std::vector<Result<Groups>>& lists) mutable {
        done(MergeGroups(lists));
      });
}

void ServeFencedGroups(Broker& self) {
  rpc::FencedGroups::Serve(
      self.groups().calls(), [&self](BrokerId, Nothing, Callback<std::vector<GroupId>> answer) {
        AskForFenced(self.shards().all(), OfflineFences::kIncluded, std::move(answer));
      });
}

void CollectFencedGroups(Broker& self, const std::vector<BrokerId>& brokers,
                         std::function<void(FencedByBroker)> done) {
  if (brokers.empty()) return done({});
  struct Collection {
    std::size_t awaited = 0;
    std::function<void(FencedByBroker)> done;
    FencedByBroker fenced = {};
  };
  const auto all = std::make_shared<Collection>(Collection{brokers.size(), std::move(done)});
  for (const BrokerId id : brokers) {
    auto take = [all, id](Result<std::vector<GroupId>> groups) {
      // Release 0.5.0 lacks the call, and is judged by the in-sync replicas alone.
      if (groups || groups.error().code == ErrorCode::kUnsupported)
        all->fenced[id] = std::move(groups).value_or(std::vector<GroupId>());
      if (--all->awaited == 0) all->done(std::move(all->fenced));
    };
    if (id == self.config().self.broker) {
      AskForFenced(self.shards().all(), OfflineFences::kIncluded, std::move(take));
    } else {
      rpc::FencedGroups::Send(self.groups().calls(), id, {}, kFencedGroupsTimeout, std::move(take));
    }
  }
}

}  // namespace kronika::broker

// See shard_walks.h.
#include "broker/admin/metrics/shard_walks.h"

namespace kronika::broker {
namespace {

void ReadLocalReplica(Partitions& replicas, const PartitionId& id, Callback<LocalReplica> answer) {
  const Partition* here = replicas.Find(id.topic, id.number);
  answer(here != nullptr ? LocalReplica{here->Status(), here->LogBytes()} : LocalReplica{});
}

class LocalReplicaSteps {
 public:
  using Answers = std::vector<Result<LocalReplica>>;

  explicit LocalReplicaSteps(LocalReplicaWalk walk) : walk_(std::move(walk)) {}

  void Ask(std::move_only_function<void(Answers)> done) {
    std::vector<PartitionId> ids;
    const auto add = [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
      parts_.push_back({topic, partitions});
      for (const auto& partition : partitions) ids.push_back({topic->id, partition->number});
    };
    is_last_ = walk_.partitions.Step(*walk_.image(), add);
    walk_.shards.AskEach<LocalReplica>(
        std::move(ids), [this](const PartitionId& id) { return walk_.shards.map().Of(id); },
        &ReadLocalReplica, std::move(done));
  }

  Result<bool> Take(const Answers& answers) {
    std::vector<TopicPart> parts = std::exchange(parts_, {});
    std::span left(answers);
    for (TopicPart& part : parts) {
      part.replicas = left.first(part.partitions.size());
      left = left.subspan(part.partitions.size());
    }
    // A topic that was deleted since the question would seem to have lost its leaders.
    const metadata::ImagePtr image = walk_.image();
    std::erase_if(parts, [&](const TopicPart& part) { return !image->FindTopic(part.topic->id); });
    KRONIKA_TRY(walk_.visit(parts));
    return is_last_;
  }

 private:
  LocalReplicaWalk walk_;
  std::vector<TopicPart> parts_;  // that the shards are being asked about
  bool is_last_ = false;
};

}  // namespace

void WalkLocalReplicas(const WalkOwner& owner, LocalReplicaWalk walk, Callback<void> done) {
  RunShardWalk(owner, std::make_shared<LocalReplicaSteps>(std::move(walk)), std::move(done));
}

}  // namespace kronika::broker

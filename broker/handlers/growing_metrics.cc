// See growing_metrics.h. The names are an interface: they stay.
#include "broker/handlers/growing_metrics.h"

#include <map>
#include <memory>
#include <utility>

#include "base/steps.h"
#include "broker/admin/metrics/cluster_metrics.h"
#include "broker/admin/metrics/share_metrics.h"
#include "broker/admin/metrics/storage_metrics.h"
#include "broker/admin/metrics/topic_metrics.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/leadership/shard/replica_walk.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kGroups{"kronika_groups", MetricType::kGauge,
                               "Partition and metadata replicas on this broker, by Raft role."};
constexpr MetricFamily kConsumerGroups{"kronika_consumer_groups", MetricType::kGauge,
                                       "Consumer groups that this broker coordinates."};
constexpr MetricFamily kMembers{"kronika_consumer_group_members", MetricType::kGauge,
                                "Members of a consumer group that this broker coordinates."};
constexpr MetricFamily kLag{"kronika_consumer_group_lag", MetricType::kGauge,
                            "Lag of a consumer group in records, summed over partitions."};
constexpr MetricFamily kLagMax{"kronika_consumer_group_lag_max", MetricType::kGauge,
                               "Largest lag of a consumer group on one partition, in records."};
constexpr MetricFamily kLagAge{"kronika_consumer_group_lag_age_seconds", MetricType::kGauge,
                               "Age of the oldest high watermark used for the group's lag."};

using ConsumerGroups = std::vector<api::ConsumerGroupSummary>;

template <class Value>
void PerConsumerGroup(admin::MetricsText& out, const MetricFamily& family,
                      const ConsumerGroups& groups, Value&& value) {
  out.Family(family);
  for (const auto& group : groups) {
    if (const std::optional<double> sample = value(group))
      out.Sample({{"group", group.id}}, *sample);
  }
}

void CollectConsumerGroups(admin::MetricsText& out, const ConsumerGroups& groups) {
  using Group = api::ConsumerGroupSummary;
  using Sample = std::optional<double>;
  std::map<std::string, int> states;
  for (const auto& group : groups) ++states[group.state];
  out.Family(kConsumerGroups);
  for (const auto& [state, count] : states) out.Sample({{"state", state}}, count);
  PerConsumerGroup(out, kMembers, groups,
                   [](const Group& group) -> Sample { return static_cast<double>(group.members); });
  const auto if_known = [](const Group& group, double value) {
    return group.lag_age_ms < 0 ? std::nullopt : Sample(value);
  };
  PerConsumerGroup(out, kLag, groups, [&](const Group& group) {
    return if_known(group, static_cast<double>(group.lag));
  });
  PerConsumerGroup(out, kLagMax, groups, [&](const Group& group) {
    return if_known(group, static_cast<double>(group.lag_max));
  });
  PerConsumerGroup(out, kLagAge, groups, [&](const Group& group) {
    return if_known(group, static_cast<double>(group.lag_age_ms) / 1000);
  });
}

// The controller says who is alive. Without one its last word grows old, and this broker goes by
// whom it hears itself.
std::map<BrokerId, raft::DiskRoom> AliveBrokers(Broker& broker) {
  // A broker that leads anything speaks to all others every 5 s.
  constexpr Duration kSilenceMax = std::chrono::seconds(8);
  const bool has_controller = broker.ControllerId() != kNoBroker;
  const raft::GroupManager& groups = broker.groups();
  std::map<BrokerId, raft::DiskRoom> out{{broker.config().self.broker, broker.disk().room()}};
  for (const auto& peer : groups.peers().All()) {
    const bool alive = has_controller ? broker.leadership().IsLive(peer.id)
                                      : groups.peers().HeardWithin(peer.id, kSilenceMax);
    if (alive) out.emplace(peer.id, groups.peers().RoomOf(peer.id));
  }
  return out;
}

ClusterView ViewOfCluster(Broker& broker, const metadata::Image& image) {
  const BrokerId self = broker.config().self.broker;
  return {.self = self,
          .image = image,
          .leadership = broker.leadership(),
          .alive = AliveBrokers(broker),
          .topic_defaults =
              metadata::TopicDefaultsInForce(image, self, broker.config().topic_defaults)};
}

struct ReplicaMetrics {
  std::string_view role;  // a literal
  // These are empty unless it leads.
  TierTotals tiers = {};
  ShareLags share_lags = {};
};

// On the shard's loop.
std::optional<ReplicaMetrics> ReadReplicaMetrics(Shard& shard, raft::Group& group,
                                                 const metadata::PartitionRef&) {
  ReplicaMetrics out{.role = RoleOf(group.status())};
  Replica* led = group.status().serving ? shard.replicas().FindGroup(group.id()) : nullptr;
  if (led == nullptr) return out;
  out.tiers.Add(*led);
  const PartitionStatus status = led->Status();
  out.share_lags.Add(led->log().shares(), {status.log_start_offset, status.high_watermark});
  return out;
}

// One scrape: three walks, one after the other. The callback that ends a walk keeps it alive.
class GrowingMetrics : public std::enable_shared_from_this<GrowingMetrics> {
 public:
  GrowingMetrics(WalkOwner owner, Broker& broker, admin::MetricsText others,
                 std::function<void(api::Document)> done)
      : owner_(std::move(owner)),
        broker_(broker),
        out_(std::move(others)),
        done_(std::move(done)) {}

  void GatherPartitions() {
    const auto visit = [this](std::span<const TopicPart> parts) {
      const metadata::ImagePtr image = broker_.Image();
      const ClusterView view = ViewOfCluster(broker_, *image);
      for (const TopicPart& part : parts) {
        CountPartitions(view, part, counts_);
        largest_.Add(part);
      }
      return Status();
    };
    WalkLocalReplicas(owner_,
                      {broker_.shards().partitions(), [this] { return broker_.Image(); },
                       PartitionWalk(*broker_.Image()), visit},
                      [this, self = shared_from_this()](const Status&) {
                        CollectCluster(out_, ViewOfCluster(broker_, *broker_.Image()), counts_);
                        largest_.Collect(out_);
                        GatherReplicas();
                      });
  }

 private:
  void GatherReplicas() {
    const auto visit = [this](const ReplicaMetrics& replica) {
      ++roles_[replica.role];
      tiers_.Merge(replica.tiers);
      share_lags_.Merge(replica.share_lags);
      return true;
    };
    WalkGroups<ReplicaMetrics>(owner_, broker_.shards().all(), &ReadReplicaMetrics, visit,
                               [this, self = shared_from_this()](const Status& walked) {
                                 if (walked) CollectReplicaSums();
                                 GatherConsumerGroups();
                               });
  }

  void CollectReplicaSums() {
    out_.Family(kGroups);
    for (const auto& [role, count] : roles_) out_.Sample({{"role", role}}, count);
    share_lags_.Collect(out_);
    CollectStorage(out_, broker_.bucket_parts(), tiers_);
  }

  void GatherConsumerGroups() {
    auto step = [this, self = shared_from_this(), walk = ConsumerGroupWalk()]() mutable {
      if (!walk.Step(broker_.CoordinatedHere(), *broker_.Image(), broker_.watermarks(),
                     broker_.loop().Now()))
        return false;
      Finish(walk.Take());
      return true;
    };
    RunInSteps(owner_.loop, owner_.watch, owner_.name, std::move(step));
  }

  void Finish(ConsumerGroups groups) {
    const std::size_t items = groups.size();
    auto render = [out = std::move(out_), groups = std::move(groups)]() mutable {
      CollectConsumerGroups(out, groups);
      return out.Take();
    };
    done_({std::move(render), items});
  }

  const WalkOwner owner_;
  Broker& broker_;
  admin::MetricsText out_;
  const std::function<void(api::Document)> done_;
  PartitionCounts counts_;
  LargestTopics largest_;
  std::map<std::string_view, int> roles_;
  ShareLags share_lags_;
  TierTotals tiers_;
};

}  // namespace

void AddGrowingMetrics(const WalkOwner& owner, Broker& broker, admin::MetricsText others,
                       std::function<void(api::Document)> done) {
  std::make_shared<GrowingMetrics>(owner, broker, std::move(others), std::move(done))
      ->GatherPartitions();
}

}  // namespace kronika::broker

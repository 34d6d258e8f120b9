// The broker's own metrics; see broker_source.h. The names are an interface: they stay.
#include <algorithm>
#include <map>

#include "broker/admin/long_answer.h"
#include "broker/admin/metrics/cluster_metrics.h"
#include "broker/admin/metrics/scrub_metrics.h"
#include "broker/admin/metrics/share_metrics.h"
#include "broker/admin/metrics/storage_metrics.h"
#include "broker/admin/metrics/topic_metrics.h"
#include "broker/balance/balancer.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/leadership/replica_walk.h"
#include "broker/node/broker_source.h"
#include "broker/node/health_warnings.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kBuild{"kronika_build_info", MetricType::kGauge,
                              "Always 1; the labels say which program runs."};
constexpr MetricFamily kGroups{"kronika_groups", MetricType::kGauge,
                               "Raft groups with a replica here, by its role."};
constexpr MetricFamily kUnfit{"kronika_broker_unfit", MetricType::kGauge,
                              "1 while this broker is unfit for the reason."};
constexpr MetricFamily kGained{"kronika_leaderships_gained_total", MetricType::kCounter,
                               "Leaderships that replicas here gained, by how."};
constexpr MetricFamily kHandedOver{"kronika_leaderships_handed_over_total", MetricType::kCounter,
                                   "Leaderships that others took over from here, by why."};
constexpr MetricFamily kPartitionsLeft{"kronika_catch_up_partitions_left", MetricType::kGauge,
                                       "Partitions led here that the peer awaits an install of."};
constexpr MetricFamily kBytesLeft{"kronika_catch_up_bytes_left", MetricType::kGauge,
                                  "Bytes of them that are still to be sent."};
constexpr MetricFamily kSecondsLeft{"kronika_catch_up_seconds_left", MetricType::kGauge,
                                    "How long that takes; -1: unknown, or producers are faster."};
constexpr MetricFamily kConnected{"kronika_peer_connected", MetricType::kGauge,
                                  "1 while the peer's liveness stream is up."};
constexpr MetricFamily kFramesIn{"kronika_peer_frames_received_total", MetricType::kCounter,
                                 "Frames from the peer."};
constexpr MetricFamily kFramesOut{"kronika_peer_frames_sent_total", MetricType::kCounter,
                                  "Frames to the peer."};
constexpr MetricFamily kUndecodable{"kronika_peer_frames_undecodable_total", MetricType::kCounter,
                                    "Frames from the peer that contradict their format."};
constexpr MetricFamily kDamaged{"kronika_peer_frames_damaged_total", MetricType::kCounter,
                                "Frames from the peer that did not match their checksum."};
constexpr MetricFamily kMisdirected{"kronika_peer_messages_misdirected_total", MetricType::kCounter,
                                    "Messages for a replica that should be known here and is not."};
constexpr MetricFamily kNotYet{"kronika_peer_messages_not_yet_total", MetricType::kCounter,
                               "Messages that were ahead of the metadata applied here."};

constexpr MetricFamily kConsumerGroups{"kronika_consumer_groups", MetricType::kGauge,
                                       "Consumer groups that this broker coordinates."};
constexpr MetricFamily kMembers{"kronika_consumer_group_members", MetricType::kGauge,
                                "Members of a consumer group that this broker coordinates."};
constexpr MetricFamily kLag{"kronika_consumer_group_lag", MetricType::kGauge,
                            "Records behind a consumer group's committed offsets."};
constexpr MetricFamily kLagMax{"kronika_consumer_group_lag_max", MetricType::kGauge,
                               "The same, of the partition that has the most."};
constexpr MetricFamily kLagAge{"kronika_consumer_group_lag_age_seconds", MetricType::kGauge,
                               "Since the oldest high watermark in it was told."};

constexpr MetricFamily kDecisions{"kronika_transactions_total", MetricType::kCounter,
                                  "Transactions that were decided here, by outcome."};

void CollectTransactions(admin::MetricsText& out, const Transactions& transactions) {
  const TransactionGauges gauges = transactions.Gauges();
  out.Gauge("kronika_transactional_ids", gauges.ids,
            "Transactional ids that this broker coordinates.");
  out.Gauge("kronika_transactions_open", gauges.open,
            "Their transactions that are ongoing or lack markers.");
  out.Gauge("kronika_transaction_oldest_seconds", static_cast<double>(gauges.oldest_ms) / 1000,
            "Age of the oldest open transaction.");
  out.Gauge("kronika_transaction_overdue_seconds", static_cast<double>(gauges.overdue_ms) / 1000,
            "Longest time that one is open after its decision or timeout.");
  out.Gauge("kronika_transaction_markers_pending", gauges.markers_pending,
            "Markers that their partitions have not acknowledged.");
  const TransactionCounters& counters = transactions.counters();
  out.Family(kDecisions);
  out.Sample({{"outcome", "commit"}}, static_cast<double>(counters.commits));
  out.Sample({{"outcome", "abort"}}, static_cast<double>(counters.aborts - counters.timeouts));
  out.Sample({{"outcome", "timeout"}}, static_cast<double>(counters.timeouts));
  out.Counter("kronika_transaction_decisions_resumed_total", counters.resumed,
              "Decisions of earlier coordinators whose markers were sent again.");
}

using ConsumerGroups = std::vector<admin::ConsumerGroupSummary>;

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
  using Group = admin::ConsumerGroupSummary;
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

void CollectCoordinators(admin::MetricsText& out, const CoordinatorCounters& counters) {
  out.Counter("kronika_consumer_group_commits_total", counters.commits,
              "Commits of consumer groups.");
  out.Counter("kronika_consumer_group_generations_total", counters.generations,
              "Rebalances that were completed.");
  out.Counter("kronika_consumer_group_members_expired_total", counters.expired_members,
              "Members that were silent for their session timeout.");
  out.Counter("kronika_consumer_group_offsets_expired_total", counters.expired_offsets,
              "Committed offsets that nobody needed any more.");
}

template <class Value>
void PerPeer(admin::MetricsText& out, const MetricFamily& family,
             const std::vector<raft::PeerSnapshot>& peers, Value&& value) {
  out.Family(family);
  for (const auto& peer : peers) {
    out.Sample({{"peer", std::to_string(peer.id.value)}}, static_cast<double>(value(peer)));
  }
}

void CollectPeers(admin::MetricsText& out, const std::vector<raft::PeerSnapshot>& peers) {
  using Peer = raft::PeerSnapshot;
  PerPeer(out, kConnected, peers, [](const Peer& peer) { return peer.connected ? 1 : 0; });
  PerPeer(out, kFramesIn, peers, [](const Peer& peer) { return peer.counters.frames_in; });
  PerPeer(out, kFramesOut, peers, [](const Peer& peer) { return peer.counters.frames_out; });
  PerPeer(out, kUndecodable, peers, [](const Peer& peer) { return peer.counters.undecodable; });
  PerPeer(out, kDamaged, peers, [](const Peer& peer) { return peer.counters.damaged; });
  PerPeer(out, kMisdirected, peers, [](const Peer& peer) { return peer.counters.misdirected; });
  PerPeer(out, kNotYet, peers, [](const Peer& peer) { return peer.counters.not_yet; });
}

void CollectCatchUps(admin::MetricsText& out, const std::vector<raft::PeerSnapshot>& peers,
                     const std::vector<raft::CatchUp>& catch_ups) {
  using Peer = raft::PeerSnapshot;
  const auto of = [&](const Peer& peer) {
    const auto found = std::ranges::find(catch_ups, peer.id, &raft::CatchUp::broker);
    return found == catch_ups.end() ? raft::CatchUp{.seconds_left = 0} : *found;
  };
  PerPeer(out, kPartitionsLeft, peers, [&](const Peer& peer) { return of(peer).partitions; });
  PerPeer(out, kBytesLeft, peers, [&](const Peer& peer) { return of(peer).bytes_left; });
  PerPeer(out, kSecondsLeft, peers, [&](const Peer& peer) { return of(peer).seconds_left; });
}

void CollectJournal(admin::MetricsText& out, const wal::JournalStatus& journal) {
  out.Counter("kronika_journal_commits_total", journal.commits,
              "Group commits of the journal; as many syncs.");
  out.Counter("kronika_journal_bytes_written_total", journal.bytes_written,
              "Bytes written to the journal.");
  out.Counter("kronika_journal_bytes_referenced_total", journal.bytes_referenced,
              "Bytes of batches that were written once: the journal refers to their segment.");
  out.Counter("kronika_journal_segment_timeouts_total", journal.run_timeouts,
              "Times that a segment took over 1 s, so that the journal took the batches.");
  out.Counter("kronika_journal_files_recycled_total", journal.files_recycled,
              "Journal files that were freed to be written again.");
  out.Gauge("kronika_journal_files", journal.files, "Journal files.");
  out.Gauge("kronika_journal_files_free", journal.files_free,
            "Journal files that hold nothing that is needed.");
  out.Gauge("kronika_journal_bytes_unreleased", journal.bytes_unreleased,
            "Bytes of entries that only the journal holds yet.");
  out.Gauge("kronika_journal_writes_waiting", journal.writes_waiting,
            "Writes that wait for the next group commit.");
}

void CollectLeaderships(admin::MetricsText& out, const raft::LeadershipCounters& gained,
                        const TransferCounters& transfers) {
  out.Family(kGained);
  out.Sample({{"by", "election"}}, static_cast<double>(gained.by_election));
  out.Sample({{"by", "transfer"}}, static_cast<double>(gained.by_transfer));
  out.Family(kHandedOver);
  for (const auto reason :
       {TransferReason::kElection, TransferReason::kReturn, TransferReason::kStop,
        TransferReason::kDisk, TransferReason::kDrain, TransferReason::kUnfit}) {
    out.Sample({{"why", Name(reason)}},
               static_cast<double>(transfers.completed[std::to_underlying(reason)]));
  }
  out.Counter("kronika_leadership_transfers_failed_total", transfers.failed,
              "Transfers of leadership from here that were given up.");
}

void CollectFitness(admin::MetricsText& out, UnfitReasons own) {
  out.Family(kUnfit);
  for (const UnfitReason reason : kUnfitReasons)
    out.Sample({{"reason", Name(reason)}}, own.Has(reason) ? 1 : 0);
}

void CollectCompaction(admin::MetricsText& out, const CompactionCounters& counters) {
  out.Gauge("kronika_compaction_running", counters.running ? 1 : 0, "1 while a log is compacted.");
  out.Counter("kronika_compaction_passes_total", counters.passes,
              "Passes of compaction over a log that were completed.");
  out.Counter("kronika_compaction_failed_total", counters.failed,
              "Passes of compaction that were given up.");
  out.Counter("kronika_compaction_bytes_read_total", counters.bytes_read,
              "Bytes of the segments that compaction went through.");
  out.Counter("kronika_compaction_bytes_kept_total", counters.bytes_kept,
              "Bytes that it left of them.");
  out.Counter("kronika_compaction_records_removed_total", counters.records_removed,
              "Records that it took out.");
}

void CollectReplicas(admin::MetricsText& out, Broker& broker) {
  out.Gauge("kronika_replicas_fenced", broker.replicas().fenced().size(),
            "Replicas that are out of use because their data is damaged.");
  out.Counter("kronika_replicas_repaired_total", broker.repairs().completed(),
              "Damaged replicas that were copied anew and vote again.");
  if (const ScrubParts* scrub = broker.scrub()) CollectScrubber(out, *scrub);
  out.Counter("kronika_produce_duplicates_total", broker.replicas().counters().duplicates,
              "Retried batches that were answered from producer state.");
  out.Gauge("kronika_disk_low", broker.replicas().disk_low() ? 1 : 0,
            "1 while producers are refused because the disk is nearly full.");
  if (const auto& space = broker.disk().space()) {
    out.Gauge("kronika_disk_total_bytes", space->total_bytes, "Size of the data directory's disk.");
    out.Gauge("kronika_disk_free_bytes", space->free_bytes, "What is free on it for the broker.");
  }
  CollectCompaction(out, broker.replicas().compaction());
  const RetentionCounters& retention = broker.replicas().retention();
  out.Counter("kronika_retention_segments_total", retention.segments,
              "Segments that leaders here let go by retention.ms and retention.bytes.");
  out.Counter("kronika_retention_bytes_total", retention.bytes, "Their bytes, in one replica.");
}

void CollectBalancer(admin::MetricsText& out, const BalanceCounters& counters) {
  out.Counter("kronika_balance_moves_total", counters.moves, "Moves that the balancer began here.");
  out.Gauge("kronika_balance_moves_left", counters.plan.moves_left,
            "Moves of the current plan that are under way or may begin.");
  out.Gauge("kronika_balance_obstacles", counters.plan.obstacles,
            "Reasons why the current plan cannot reach its goals.");
  out.Gauge("kronika_balance_waiting", counters.plan.waits ? 1 : 0,
            "1 while the balancer is on, and has to wait.");
}

void CollectInstalls(admin::MetricsText& out, Broker& broker) {
  const raft::InstallCounters& installs = broker.groups().snapshots().installs();
  out.Counter("kronika_installs_sent_total", installs.sent,
              "Installs that a replica elsewhere took from here.");
  out.Counter("kronika_installs_sent_partial_total", installs.sent_partial,
              "Installs from here that had only what the replica lacked.");
  out.Counter("kronika_install_sent_bytes_total", installs.sent_bytes,
              "Bytes of all installs from here.");
  out.Counter("kronika_move_bytes_sent_total", broker.groups().snapshots().moved_bytes(),
              "Bytes that went from here to replicas that were being added.");
  out.Counter("kronika_installs_received_total", installs.received,
              "Installs that a replica here took.");
  out.Counter("kronika_installs_failed_total", installs.failed,
              "Installs from here that ended before their end.");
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

// Adds those whose cost grows with partitions or consumer groups to the others.
class GrowingMetrics final : public admin::LongAnswer {
 public:
  GrowingMetrics(Broker& broker, admin::MetricsText others)
      : broker_(broker), out_(std::move(others)), partition_walk_(*broker.Image()) {}

  bool Gather() override {
    const metadata::ImagePtr image = broker_.Image();
    partitions_done_ = partitions_done_ || GatherPartitions(*image);
    roles_done_ = roles_done_ || (partitions_done_ && GatherRoles(*image));
    if (!roles_done_ || !group_walk_.Step(broker_.CoordinatedHere(), *image, broker_.watermarks(),
                                          broker_.loop().Now()))
      return false;
    groups_ = group_walk_.Take();
    return true;
  }
  std::size_t items() const override { return groups_.size(); }
  admin::HttpAnswer Write() override {
    CollectConsumerGroups(out_, groups_);
    return admin::MetricsAnswer(std::move(out_));
  }

 private:
  bool GatherPartitions(const metadata::Image& image) {
    const BrokerId self = broker_.config().self.broker;
    const ClusterView view{.self = self,
                           .image = image,
                           .leadership = broker_.leadership(),
                           .replicas = broker_.replicas(),
                           .alive = AliveBrokers(broker_),
                           .topic_defaults = metadata::TopicDefaultsInForce(
                               image, self, broker_.config().topic_defaults)};
    const auto visit = [&](const metadata::TopicPtr& topic, SomePartitions partitions) {
      CountPartitions(view, *topic, partitions, counts_);
      largest_.Add(broker_.replicas(), *topic, partitions);
    };
    if (!partition_walk_.Step(image, visit)) return false;
    CollectCluster(out_, view, counts_);
    largest_.Collect(out_);
    return true;
  }
  bool GatherRoles(const metadata::Image& image) {
    const auto visit = [this](raft::Group& group, const metadata::PartitionRef&) {
      ++roles_[RoleOf(group.status())];
      Replica* led = group.status().serving ? broker_.replicas().FindGroup(group.id()) : nullptr;
      if (led == nullptr) return;
      tiers_.Add(*led);
      const PartitionStatus status = led->Status();
      share_lags_.Add(led->log().shares(), {status.log_start_offset, status.high_watermark});
    };
    if (!replica_walk_.Step(broker_.groups(), image, visit)) return false;
    out_.Family(kGroups);
    for (const auto& [role, count] : roles_) out_.Sample({{"role", role}}, count);
    share_lags_.Collect(out_);
    CollectStorage(out_, broker_.bucket_parts(), tiers_);
    return true;
  }

  Broker& broker_;
  admin::MetricsText out_;
  PartitionWalk partition_walk_;
  bool partitions_done_ = false;
  PartitionCounts counts_;
  LargestTopics largest_;
  ReplicaWalk replica_walk_;
  bool roles_done_ = false;
  std::map<std::string_view, int> roles_;
  ShareLags share_lags_;
  TierTotals tiers_;
  ConsumerGroupWalk group_walk_;
  ConsumerGroups groups_;
};

}  // namespace

admin::HttpAnswer BrokerSource::Metrics() const {
  admin::MetricsText out;
  out.Family(kBuild);
  out.Sample({{"version", version_}, {"commit", commit_}}, 1);
  out.Gauge("kronika_broker_id", id_.value, "This broker's node_id.");
  if (server_ != nullptr) server_->Collect(out);
  out.Gauge("kronika_ready", Ready().ready ? 1 : 0, "1 while clients are served.");
  if (!running()) return admin::MetricsAnswer(std::move(out));
  const admin::BrokerStatus status = Overview();
  out.Gauge("kronika_controller_id", status.controller.value,
            "The broker that leads the metadata group; -1: unknown here.");
  out.Gauge("kronika_is_controller", status.controller == id_ ? 1 : 0,
            "1 while this broker leads the metadata group.");
  out.Gauge("kronika_brokers_listed", status.brokers.size(),
            "Brokers that this one lists to clients.");
  CollectJournal(out, broker_->journal().status());
  out.Counter("kronika_checkpoints_total", status.checkpoints.completed,
              "Checkpoints that were completed.");
  out.Counter("kronika_checkpoints_given_up_total", status.checkpoints.given_up,
              "Checkpoints of which a step failed.");
  CollectReplicas(out, *broker_);
  out.Gauge("kronika_tail_cache_bytes", broker_->replicas().tail_cache_bytes(),
            "Memory of the newest records of all partitions.");
  out.Gauge("kronika_share_read_bytes", broker_->share_parts().for_partitions.window_bytes,
            "Memory of records that were read ahead for share groups.");
  CollectHealthWarnings(out, *broker_);
  CollectLeaderships(out, broker_->groups().leaderships_gained(), broker_->transfers().counters());
  CollectFitness(out, broker_->fitness().own());
  CollectInstalls(out, *broker_);
  if (const Balancer* balancer = broker_->balancer()) CollectBalancer(out, balancer->counters());
  CollectCoordinators(out, broker_->group_coordinator().counters());
  CollectTransactions(out, broker_->transactions());
  const ShareParts& shares = broker_->share_parts();
  CollectShareCounts(out, shares.for_partitions.counts, shares.sessions.size());
  const auto peers = broker_->groups().peers().All();
  CollectPeers(out, peers);
  CollectCatchUps(out, peers, status.catching_up);
  return admin::AnswerInSteps(broker_->loop(), answering_.watch(), "/metrics",
                              std::make_shared<GrowingMetrics>(*broker_, std::move(out)));
}

}  // namespace kronika::broker

// The broker's own metrics; see broker_source.h. The names are an interface: they stay.
#include <algorithm>
#include <map>

#include "broker/admin/long_answer.h"
#include "broker/admin/metrics/cluster_metrics.h"
#include "broker/admin/metrics/scrub_metrics.h"
#include "broker/admin/metrics/topic_metrics.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/leadership/replica_walk.h"
#include "broker/node/broker_source.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kBuild{"kronika_build_info", MetricType::kGauge,
                              "Always 1; the labels say which program runs."};
constexpr MetricFamily kId{"kronika_broker_id", MetricType::kGauge, "This broker's node_id."};
constexpr MetricFamily kIsController{"kronika_is_controller", MetricType::kGauge,
                                     "1 while this broker leads the metadata group."};
constexpr MetricFamily kReady{"kronika_ready", MetricType::kGauge, "1 while clients are served."};
constexpr MetricFamily kController{"kronika_controller_id", MetricType::kGauge,
                                   "The broker that leads the metadata group; -1: unknown here."};
constexpr MetricFamily kBrokers{"kronika_brokers_listed", MetricType::kGauge,
                                "Brokers that this one lists to clients."};
constexpr MetricFamily kCommits{"kronika_journal_commits_total", MetricType::kCounter,
                                "Group commits of the journal; as many syncs."};
constexpr MetricFamily kWritten{"kronika_journal_bytes_written_total", MetricType::kCounter,
                                "Bytes written to the journal."};
constexpr MetricFamily kRecycled{"kronika_journal_files_recycled_total", MetricType::kCounter,
                                 "Journal files that were freed to be written again."};
constexpr MetricFamily kFiles{"kronika_journal_files", MetricType::kGauge, "Journal files."};
constexpr MetricFamily kFilesFree{"kronika_journal_files_free", MetricType::kGauge,
                                  "Journal files that hold nothing that is needed."};
constexpr MetricFamily kUnreleased{"kronika_journal_bytes_unreleased", MetricType::kGauge,
                                   "Bytes of entries that only the journal holds yet."};
constexpr MetricFamily kWaiting{"kronika_journal_writes_waiting", MetricType::kGauge,
                                "Writes that wait for the next group commit."};
constexpr MetricFamily kCheckpoints{"kronika_checkpoints_total", MetricType::kCounter,
                                    "Checkpoints that were completed."};
constexpr MetricFamily kGivenUp{"kronika_checkpoints_given_up_total", MetricType::kCounter,
                                "Checkpoints of which a step failed."};
constexpr MetricFamily kGroups{"kronika_groups", MetricType::kGauge,
                               "Raft groups with a replica here, by its role."};
constexpr MetricFamily kFenced{"kronika_replicas_fenced", MetricType::kGauge,
                               "Replicas that are out of use because their data is damaged."};
constexpr MetricFamily kRepaired{"kronika_replicas_repaired_total", MetricType::kCounter,
                                 "Damaged replicas that were copied anew and vote again."};
constexpr MetricFamily kDuplicates{"kronika_produce_duplicates_total", MetricType::kCounter,
                                   "Retried batches that were answered from producer state."};
constexpr MetricFamily kDiskLow{"kronika_disk_low", MetricType::kGauge,
                                "1 while producers are refused because the disk is nearly full."};
constexpr MetricFamily kDiskTotal{"kronika_disk_total_bytes", MetricType::kGauge,
                                  "Size of the data directory's disk."};
constexpr MetricFamily kDiskFree{"kronika_disk_free_bytes", MetricType::kGauge,
                                 "What is free on it for the broker."};
constexpr MetricFamily kPassRuns{"kronika_compaction_running", MetricType::kGauge,
                                 "1 while a log is compacted."};
constexpr MetricFamily kPasses{"kronika_compaction_passes_total", MetricType::kCounter,
                               "Passes of compaction over a log that were completed."};
constexpr MetricFamily kPassesFailed{"kronika_compaction_failed_total", MetricType::kCounter,
                                     "Passes of compaction that were given up."};
constexpr MetricFamily kBytesCompacted{"kronika_compaction_bytes_read_total", MetricType::kCounter,
                                       "Bytes of the segments that compaction went through."};
constexpr MetricFamily kBytesKept{"kronika_compaction_bytes_kept_total", MetricType::kCounter,
                                  "Bytes that it left of them."};
constexpr MetricFamily kRecordsRemoved{"kronika_compaction_records_removed_total",
                                       MetricType::kCounter, "Records that it took out."};
constexpr MetricFamily kSegmentsExpired{
    "kronika_retention_segments_total", MetricType::kCounter,
    "Segments that leaders here let go by retention.ms and retention.bytes."};
constexpr MetricFamily kBytesExpired{"kronika_retention_bytes_total", MetricType::kCounter,
                                     "Their bytes, in one replica."};
constexpr MetricFamily kGained{"kronika_leaderships_gained_total", MetricType::kCounter,
                               "Leaderships that replicas here gained, by how."};
constexpr MetricFamily kHandedOver{"kronika_leaderships_handed_over_total", MetricType::kCounter,
                                   "Leaderships that others took over from here, by why."};
constexpr MetricFamily kNotTakenOver{"kronika_leadership_transfers_failed_total",
                                     MetricType::kCounter,
                                     "Transfers of leadership from here that were given up."};
constexpr MetricFamily kInstallsSent{"kronika_installs_sent_total", MetricType::kCounter,
                                     "Installs that a replica elsewhere took from here."};
constexpr MetricFamily kInstallsPartial{
    "kronika_installs_sent_partial_total", MetricType::kCounter,
    "Installs from here that had only what the replica lacked."};
constexpr MetricFamily kInstallBytes{"kronika_install_sent_bytes_total", MetricType::kCounter,
                                     "Bytes of all installs from here."};
constexpr MetricFamily kMoved{"kronika_move_bytes_sent_total", MetricType::kCounter,
                              "Bytes that went from here to replicas that were being added."};
constexpr MetricFamily kInstallsReceived{"kronika_installs_received_total", MetricType::kCounter,
                                         "Installs that a replica here took."};
constexpr MetricFamily kInstallsFailed{"kronika_installs_failed_total", MetricType::kCounter,
                                       "Installs from here that ended before their end."};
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
constexpr MetricFamily kOffsetCommits{"kronika_consumer_group_commits_total", MetricType::kCounter,
                                      "Commits of consumer groups."};
constexpr MetricFamily kGenerations{"kronika_consumer_group_generations_total",
                                    MetricType::kCounter, "Rebalances that were completed."};
constexpr MetricFamily kMembersExpired{"kronika_consumer_group_members_expired_total",
                                       MetricType::kCounter,
                                       "Members that were silent for their session timeout."};
constexpr MetricFamily kOffsetsExpired{"kronika_consumer_group_offsets_expired_total",
                                       MetricType::kCounter,
                                       "Committed offsets that nobody needed any more."};

constexpr MetricFamily kTransactionalIds{"kronika_transactional_ids", MetricType::kGauge,
                                         "Transactional ids that this broker coordinates."};
constexpr MetricFamily kOpenTransactions{"kronika_transactions_open", MetricType::kGauge,
                                         "Their transactions that are ongoing or lack markers."};
constexpr MetricFamily kOldest{"kronika_transaction_oldest_seconds", MetricType::kGauge,
                               "Age of the oldest open transaction."};
constexpr MetricFamily kOverdue{"kronika_transaction_overdue_seconds", MetricType::kGauge,
                                "Longest time that one is open after its decision or timeout."};
constexpr MetricFamily kMarkersPending{"kronika_transaction_markers_pending", MetricType::kGauge,
                                       "Markers that their partitions have not acknowledged."};
constexpr MetricFamily kDecisions{"kronika_transactions_total", MetricType::kCounter,
                                  "Transactions that were decided here, by outcome."};
constexpr MetricFamily kResumed{"kronika_transaction_decisions_resumed_total", MetricType::kCounter,
                                "Decisions of earlier coordinators whose markers were sent again."};

void CollectTransactions(admin::MetricsText& out, const Transactions& transactions) {
  const TransactionGauges gauges = transactions.Gauges();
  out.Single(kTransactionalIds, static_cast<double>(gauges.ids));
  out.Single(kOpenTransactions, static_cast<double>(gauges.open));
  out.Single(kOldest, static_cast<double>(gauges.oldest_ms) / 1000);
  out.Single(kOverdue, static_cast<double>(gauges.overdue_ms) / 1000);
  out.Single(kMarkersPending, static_cast<double>(gauges.markers_pending));
  const TransactionCounters& counters = transactions.counters();
  out.Family(kDecisions);
  out.Sample({{"outcome", "commit"}}, static_cast<double>(counters.commits));
  out.Sample({{"outcome", "abort"}}, static_cast<double>(counters.aborts - counters.timeouts));
  out.Sample({{"outcome", "timeout"}}, static_cast<double>(counters.timeouts));
  out.Single(kResumed, static_cast<double>(counters.resumed));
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
  out.Single(kOffsetCommits, static_cast<double>(counters.commits));
  out.Single(kGenerations, static_cast<double>(counters.generations));
  out.Single(kMembersExpired, static_cast<double>(counters.expired_members));
  out.Single(kOffsetsExpired, static_cast<double>(counters.expired_offsets));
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
  out.Single(kCommits, static_cast<double>(journal.commits));
  out.Single(kWritten, static_cast<double>(journal.bytes_written));
  out.Single(kRecycled, static_cast<double>(journal.files_recycled));
  out.Single(kFiles, static_cast<double>(journal.files));
  out.Single(kFilesFree, static_cast<double>(journal.files_free));
  out.Single(kUnreleased, static_cast<double>(journal.bytes_unreleased));
  out.Single(kWaiting, static_cast<double>(journal.writes_waiting));
}

void CollectLeaderships(admin::MetricsText& out, const raft::LeadershipCounters& gained,
                        const TransferCounters& transfers) {
  out.Family(kGained);
  out.Sample({{"by", "election"}}, static_cast<double>(gained.by_election));
  out.Sample({{"by", "transfer"}}, static_cast<double>(gained.by_transfer));
  out.Family(kHandedOver);
  for (const auto reason : {TransferReason::kElection, TransferReason::kReturn,
                            TransferReason::kStop, TransferReason::kDisk, TransferReason::kDrain}) {
    out.Sample({{"why", Name(reason)}},
               static_cast<double>(transfers.completed[std::to_underlying(reason)]));
  }
  out.Single(kNotTakenOver, static_cast<double>(transfers.failed));
}

void CollectCompaction(admin::MetricsText& out, const CompactionCounters& counters) {
  out.Single(kPassRuns, counters.running ? 1 : 0);
  out.Single(kPasses, static_cast<double>(counters.passes));
  out.Single(kPassesFailed, static_cast<double>(counters.failed));
  out.Single(kBytesCompacted, static_cast<double>(counters.bytes_read));
  out.Single(kBytesKept, static_cast<double>(counters.bytes_kept));
  out.Single(kRecordsRemoved, static_cast<double>(counters.records_removed));
}

// The controller says who is alive. Without one its last word grows old, and this broker goes by
// whom it hears itself.
std::map<BrokerId, raft::DiskRoom> AliveBrokers(Broker& broker) {
  // A broker that leads anything speaks to all others every 5 s.
  constexpr Duration kSilenceMax = std::chrono::seconds(8);
  const bool has_controller = broker.ControllerId() != kNoBroker;
  const raft::GroupManager& groups = broker.groups();
  std::map<BrokerId, raft::DiskRoom> out{{broker.config().self.broker, broker.disk().room()}};
  for (const auto& peer : groups.Peers()) {
    const bool alive = has_controller ? broker.leadership().IsLive(peer.id)
                                      : groups.HeardWithin(peer.id, kSilenceMax);
    if (alive) out.emplace(peer.id, groups.RoomOf(peer.id));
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
    };
    if (!replica_walk_.Step(broker_.groups(), image, visit)) return false;
    out_.Family(kGroups);
    for (const auto& [role, count] : roles_) out_.Sample({{"role", role}}, count);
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
  ConsumerGroupWalk group_walk_;
  ConsumerGroups groups_;
};

}  // namespace

admin::HttpAnswer BrokerSource::Metrics() const {
  admin::MetricsText out;
  out.Family(kBuild);
  out.Sample({{"version", version_}, {"commit", commit_}}, 1);
  out.Single(kId, id_.value);
  if (server_ != nullptr) server_->Collect(out);
  out.Single(kReady, Ready().ready ? 1 : 0);
  if (!running()) return admin::MetricsAnswer(std::move(out));
  const admin::BrokerStatus status = Overview();
  out.Single(kController, status.controller.value);
  out.Single(kIsController, status.controller == id_ ? 1 : 0);
  out.Single(kBrokers, static_cast<double>(status.brokers.size()));
  CollectJournal(out, broker_->journal().status());
  out.Single(kCheckpoints, static_cast<double>(status.checkpoints.completed));
  out.Single(kGivenUp, static_cast<double>(status.checkpoints.given_up));
  out.Single(kFenced, static_cast<double>(broker_->replicas().fenced().size()));
  out.Single(kRepaired, static_cast<double>(broker_->repairs().completed()));
  if (const ScrubParts* scrub = broker_->scrub()) CollectScrubber(out, *scrub);
  out.Single(kDuplicates, static_cast<double>(broker_->replicas().counters().duplicates));
  out.Single(kDiskLow, broker_->replicas().disk_low() ? 1 : 0);
  if (const auto& space = broker_->disk().space()) {
    out.Single(kDiskTotal, static_cast<double>(space->total_bytes));
    out.Single(kDiskFree, static_cast<double>(space->free_bytes));
  }
  CollectCompaction(out, broker_->replicas().compaction());
  const RetentionCounters& retention = broker_->replicas().retention();
  out.Single(kSegmentsExpired, static_cast<double>(retention.segments));
  out.Single(kBytesExpired, static_cast<double>(retention.bytes));
  CollectLeaderships(out, broker_->groups().leaderships_gained(), broker_->transfers().counters());
  const raft::InstallCounters& installs = broker_->groups().installs();
  out.Single(kInstallsSent, static_cast<double>(installs.sent));
  out.Single(kInstallsPartial, static_cast<double>(installs.sent_partial));
  out.Single(kInstallBytes, static_cast<double>(installs.sent_bytes));
  out.Single(kMoved, static_cast<double>(broker_->groups().move_limit().bytes()));
  out.Single(kInstallsReceived, static_cast<double>(installs.received));
  out.Single(kInstallsFailed, static_cast<double>(installs.failed));
  CollectCoordinators(out, broker_->group_coordinator().counters());
  CollectTransactions(out, broker_->transactions());
  const auto peers = broker_->groups().Peers();
  CollectPeers(out, peers);
  CollectCatchUps(out, peers, status.catching_up);
  return admin::AnswerInSteps(broker_->loop(), answering_.watch(), "/metrics",
                              std::make_shared<GrowingMetrics>(*broker_, std::move(out)));
}

}  // namespace kronika::broker

// The broker's own metrics; see handlers.h. The names are an interface: they stay.
#include <algorithm>

#include "broker/admin/metrics/scrub_metrics.h"
#include "broker/admin/metrics/share_metrics.h"
#include "broker/admin/metrics/validation_metrics.h"
#include "broker/coordinator/share/share_parts.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/handlers/growing_metrics.h"
#include "broker/handlers/handlers.h"
#include "broker/mirror/mirrors.h"
#include "broker/node/health_warnings.h"
#include "broker/node/repair_parts.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kBuild{"kronika_build_info", MetricType::kGauge,
                              "Always 1; the labels give the broker's version and commit."};
constexpr MetricFamily kGained{"kronika_leaderships_gained_total", MetricType::kCounter,
                               "Times that a replica on this broker became leader, by cause."};
constexpr MetricFamily kHandedOver{"kronika_leaderships_handed_over_total", MetricType::kCounter,
                                   "Leadership transfers to other brokers, by reason."};
constexpr MetricFamily kPartitionsLeft{
    "kronika_catch_up_partitions_left", MetricType::kGauge,
    "Partitions led by this broker for which the peer needs a snapshot."};
constexpr MetricFamily kBytesLeft{"kronika_catch_up_bytes_left", MetricType::kGauge,
                                  "Snapshot bytes that remain to be sent to the peer."};
constexpr MetricFamily kSecondsLeft{"kronika_catch_up_seconds_left", MetricType::kGauge,
                                    "Estimated time until the peer catches up; -1 if unknown or if "
                                    "it is not gaining on producers."};
constexpr MetricFamily kConnected{"kronika_peer_connected", MetricType::kGauge,
                                  "1 while the heartbeat connection to the peer broker is up."};
constexpr MetricFamily kFramesIn{"kronika_peer_frames_received_total", MetricType::kCounter,
                                 "Network frames received from the peer broker."};
constexpr MetricFamily kFramesOut{"kronika_peer_frames_sent_total", MetricType::kCounter,
                                  "Network frames sent to the peer broker."};
constexpr MetricFamily kUndecodable{"kronika_peer_frames_undecodable_total", MetricType::kCounter,
                                    "Frames from the peer broker that could not be decoded."};
constexpr MetricFamily kDamaged{"kronika_peer_frames_damaged_total", MetricType::kCounter,
                                "Frames from the peer that did not match their checksum."};
constexpr MetricFamily kMisdirected{
    "kronika_peer_messages_misdirected_total", MetricType::kCounter,
    "Raft messages for a replica that is assigned to this broker but missing."};
constexpr MetricFamily kNotYet{
    "kronika_peer_messages_not_yet_total", MetricType::kCounter,
    "Raft messages that arrived before this broker had the metadata for their replica."};

constexpr MetricFamily kDecisions{"kronika_transactions_total", MetricType::kCounter,
                                  "Transactions ended by this coordinator, by outcome."};

void CollectTransactions(admin::MetricsText& out, const Transactions& transactions) {
  const TransactionGauges gauges = transactions.Gauges();
  out.Gauge("kronika_transactional_ids", gauges.ids,
            "Transactional ids that this broker coordinates.");
  out.Gauge("kronika_transactions_open", gauges.open,
            "Transactions of this coordinator that are ongoing or still writing markers.");
  out.Gauge("kronika_transaction_oldest_seconds", static_cast<double>(gauges.oldest_ms) / 1000,
            "Age of the oldest open transaction.");
  out.Gauge("kronika_transaction_overdue_seconds", static_cast<double>(gauges.overdue_ms) / 1000,
            "Longest time that a transaction has stayed open after its commit, abort or timeout.");
  out.Gauge("kronika_transaction_markers_pending", gauges.markers_pending,
            "Transaction markers that partition leaders have not acknowledged yet.");
  const TransactionCounters& counters = transactions.counters();
  out.Family(kDecisions);
  out.Sample({{"outcome", "commit"}}, static_cast<double>(counters.commits));
  out.Sample({{"outcome", "abort"}}, static_cast<double>(counters.aborts - counters.timeouts));
  out.Sample({{"outcome", "timeout"}}, static_cast<double>(counters.timeouts));
  out.Counter("kronika_transaction_decisions_resumed_total", counters.resumed,
              "Commits and aborts that were resumed after a change of transaction coordinator.");
}

void CollectCoordinators(admin::MetricsText& out, const GroupCoordinator& coordinator) {
  const CoordinatorCounters counters = coordinator.counters();
  out.Gauge("kronika_consumer_group_memory_bytes", coordinator.MemoryBytes(),
            "Estimated memory used by groups and committed offsets.");
  out.Counter("kronika_consumer_group_commits_total", counters.commits,
              "Offset commits by consumer groups.");
  out.Counter("kronika_consumer_group_generations_total", counters.generations,
              "Completed consumer group rebalances.");
  out.Counter("kronika_consumer_group_members_expired_total", counters.expired_members,
              "Group members removed because their session timed out.");
  out.Counter("kronika_consumer_group_offsets_expired_total", counters.expired_offsets,
              "Committed offsets removed because they expired.");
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
              "Batched writes to the journal (write-ahead log), with one disk sync each.");
  out.Counter("kronika_journal_bytes_written_total", journal.bytes_written,
              "Bytes written to the journal (write-ahead log).");
  out.Counter("kronika_journal_bytes_referenced_total", journal.bytes_referenced,
              "Bytes written directly to segments, with only a reference in the journal.");
  out.Counter("kronika_journal_segment_timeouts_total", journal.run_timeouts,
              "Direct segment writes that took over 1 s and fell back to the journal.");
  out.Counter("kronika_journal_throttled_seconds_total",
              std::chrono::duration<double>(journal.throttled).count(),
              "Time that journal writes were delayed so that a checkpoint could keep up.");
  out.Gauge("kronika_journal_small_runs", journal.small_runs ? 1 : 0,
            "1 while small batches are written directly to segments to save disk bandwidth.");
  out.Counter("kronika_journal_files_recycled_total", journal.files_recycled,
              "Journal files freed for reuse.");
  out.Gauge("kronika_journal_files", journal.files, "Number of journal (write-ahead log) files.");
  out.Gauge("kronika_journal_files_free", journal.files_free, "Journal files available for reuse.");
  out.Gauge("kronika_journal_bytes_unreleased", journal.bytes_unreleased,
            "Bytes in the journal that a checkpoint has not released yet.");
  out.Gauge("kronika_journal_writes_waiting", journal.writes_waiting,
            "Writes waiting for the next journal sync.");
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
              "Failed leadership transfers from this broker.");
}

void CollectCompaction(admin::MetricsText& out, const CompactionCounters& counters) {
  out.Gauge("kronika_compaction_running", counters.running ? 1 : 0,
            "1 while log compaction is running.");
  out.Counter("kronika_compaction_passes_total", counters.passes,
              "Completed log compaction passes.");
  out.Counter("kronika_compaction_failed_total", counters.failed, "Failed log compaction passes.");
  out.Counter("kronika_compaction_bytes_read_total", counters.bytes_read,
              "Segment bytes read by log compaction.");
  out.Counter("kronika_compaction_bytes_kept_total", counters.bytes_kept,
              "Segment bytes retained by log compaction.");
  out.Counter("kronika_compaction_records_removed_total", counters.records_removed,
              "Records removed by log compaction.");
}

void CollectReplicas(admin::MetricsText& out, Broker& broker, const ShardMetrics& shards) {
  out.Gauge("kronika_replicas_fenced", shards.fenced_replicas,
            "Replicas taken offline because their data is corrupt or missing.");
  out.Gauge("kronika_replicas_offline", shards.offline_replicas,
            "Fenced replicas whose data directory is offline.");
  out.Counter("kronika_replicas_repaired_total", broker.repair_parts().replicas.completed(),
              "Corrupt replicas that were rebuilt from other replicas.");
  if (broker.scrub() != nullptr) CollectScrubber(out, shards.scrub);
  if (const Mirrors* mirrors = broker.mirrors())
    CollectMirrors(out, mirrors->Summaries(), broker.loop().WallNowMs());
  out.Counter("kronika_produce_duplicates_total", shards.duplicates,
              "Duplicate batches from idempotent producers that were not appended again.");
  CollectCompaction(out, shards.compaction);
  const RetentionCounters& retention = shards.retention;
  out.Counter(
      "kronika_retention_segments_total", retention.segments,
      "Segments deleted by retention.ms and retention.bytes in partitions led by this broker.");
  out.Counter("kronika_retention_bytes_total", retention.bytes,
              "Bytes deleted by retention, counted on the leader only.");
}

void CollectBalancer(admin::MetricsText& out, const BalanceCounters& counters) {
  out.Counter("kronika_balance_moves_total", counters.moves,
              "Partition reassignments started by the balancer on this broker.");
  out.Gauge("kronika_balance_moves_left", counters.plan.moves_left,
            "Reassignments in the balancer's plan that are in progress or ready to start.");
  out.Gauge("kronika_balance_obstacles", counters.plan.obstacles,
            "Problems that block the balancer's plan; see `kronika cluster balance`.");
  out.Gauge("kronika_balance_waiting", counters.plan.waits ? 1 : 0,
            "1 while the balancer is enabled but waiting; see `kronika cluster balance`.");
}

void CollectInstalls(admin::MetricsText& out, const ShardMetrics& shards) {
  const raft::InstallCounters& installs = shards.installs;
  out.Counter("kronika_installs_sent_total", installs.sent,
              "Snapshots sent successfully to replicas on other brokers.");
  out.Counter("kronika_installs_sent_partial_total", installs.sent_partial,
              "Snapshots sent that contained only the data that the replica was missing.");
  out.Counter("kronika_install_sent_bytes_total", installs.sent_bytes,
              "Snapshot bytes sent to other brokers.");
  out.Counter("kronika_move_bytes_sent_total", shards.moved_bytes,
              "Bytes sent to new replicas during partition reassignments.");
  out.Counter("kronika_installs_received_total", installs.received,
              "Snapshots received and applied by replicas on this broker.");
  out.Counter("kronika_installs_failed_total", installs.failed,
              "Failed snapshot transfers from this broker.");
}

void GetClientMetrics(Handlers& handlers,
                      const admin::ExchangeOf<admin::route::kClientMetrics>& call) {
  const Dispatcher* dispatcher = handlers.parts().server.dispatcher();
  if (dispatcher == nullptr || !handlers.broker().started())
    return call.respond(api::Document::Of(FormatClientMetrics({}).Take()));
  const InstanceTable& table = dispatcher->telemetry().table();
  auto render = [metrics = table.AllMetrics()] { return FormatClientMetrics(metrics).Take(); };
  call.respond(api::Document{std::move(render), table.totals().series});
}

void CollectStartedBroker(admin::MetricsText& out, Handlers& handlers, const ShardMetrics& shards) {
  Broker& broker = handlers.broker();
  const api::BrokerStatus status = OverviewOf(handlers);
  out.Gauge("kronika_controller_id", status.controller.value,
            "Id of the active controller, or -1 if this broker knows none.");
  out.Gauge("kronika_is_controller", status.controller == status.broker.id ? 1 : 0,
            "1 while this broker is the active controller.");
  out.Gauge("kronika_brokers_listed", status.brokers.size(),
            "Brokers listed in this broker's Metadata responses.");
  CollectJournal(out, shards.journal);
  out.Counter("kronika_checkpoints_total", shards.checkpoints.completed,
              "Completed checkpoints, which flush replica state and free journal space.");
  out.Counter("kronika_checkpoints_given_up_total", shards.checkpoints.given_up,
              "Checkpoints that were aborted because a step failed.");
  CollectReplicas(out, broker, shards);
  out.Gauge("kronika_tail_cache_bytes", shards.tail_cache_bytes,
            "Memory used to cache the newest records of all partitions.");
  out.Gauge("kronika_share_read_bytes", shards.share_read_bytes,
            "Memory used by records that were read ahead for share groups.");
  CollectSchemaValidation(out, shards.schemas);
  CollectHealthWarnings(out, broker);
  CollectLeaderships(out, shards.leaderships_gained, shards.transfers);
  CollectDiskAndFitness(out, broker);
  CollectInstalls(out, shards);
  CollectBalancer(out, broker.repair_parts().balancer.counters());
  CollectCoordinators(out, broker.group_coordinator());
  CollectTransactions(out, broker.transactions());
  CollectShareCounts(out, shards.shares, broker.share_parts().sessions.size());
  CollectPeers(out, shards.peers);
  CollectCatchUps(out, shards.peers, shards.catch_ups);
}

void AnswerWithMetrics(Handlers& handlers, const admin::ExchangeOf<admin::route::kMetrics>& call) {
  Broker& broker = handlers.broker();
  const BrokerId self = broker.config().self.broker;
  admin::MetricsText out;
  out.Family(kBuild);
  out.Sample({{"version", handlers.parts().version}, {"commit", handlers.parts().commit}}, 1);
  out.Gauge("kronika_broker_id", self.value, "This broker's node_id.");
  handlers.parts().server.Collect(out);
  out.Gauge("kronika_ready", handlers.Ready().ready ? 1 : 0,
            "1 while the broker is ready to serve clients.");
  if (!broker.started()) return call.respond(api::Document::Of(out.Take()));
  handlers.ReadShards([&handlers, call, out = std::move(out)](const ShardMetrics& shards) mutable {
    CollectStartedBroker(out, handlers, shards);
    AddGrowingMetrics(handlers.OwnerOfWalk("/metrics"), handlers.broker(), std::move(out),
                      call.respond);
  });
}

void GetMetrics(Handlers& handlers, const admin::ExchangeOf<admin::route::kMetrics>& call) {
  handlers.parts().server.GatherCounts([&handlers, call, watch = handlers.watch()] {
    if (!watch.ended()) AnswerWithMetrics(handlers, call);
  });
}

}  // namespace

void ServeMetrics(Handlers& handlers) {
  handlers.Serve(admin::route::kMetrics, Handlers::Requires::kNothing, &GetMetrics);
  handlers.Serve(admin::route::kClientMetrics, Handlers::Requires::kNothing, &GetClientMetrics);
}

}  // namespace kronika::broker

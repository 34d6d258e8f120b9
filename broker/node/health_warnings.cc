// See health_warnings.h.
#include "broker/node/health_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/plural.h"
#include "broker/balance/balancer.h"
#include "broker/bucket/bucket_parts.h"
#include "broker/mirror/mirrors.h"
#include "broker/model/delegation_secret.h"
#include "broker/node/broker.h"
#include "broker/node/repair_parts.h"
#include "broker/replicas/deletion_guard.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using WarningLines = std::vector<std::string>;

constexpr std::size_t kLinesPerKind = 3;

std::string NameOfBroker(const Broker& broker) {
  return fmt::format("broker {}", broker.config().self.broker.value);
}

// The text of the first shard that has this problem; empty if none has.
std::string ProblemOfShards(const Broker& broker, std::string ShardStatus::* problem) {
  for (const ShardStatus& status : broker.shards().statuses()) {
    if (!(status.*problem).empty()) return status.*problem;
  }
  return "";
}

// `first` is a map with the lines of at least the first kLinesPerKind of `count` partitions.
WarningLines FirstLines(const Broker& broker, const auto& first, std::size_t count,
                        std::string_view rest) {
  WarningLines out;
  for (const auto& [partition, text] : first | std::views::take(kLinesPerKind))
    out.push_back(NameOfBroker(broker) + ": " + text);
  if (count > kLinesPerKind)
    out.push_back(
        fmt::format("{}: a total of {} partitions {}", NameOfBroker(broker), count, rest));
  return out;
}

WarningLines DeletionsPaused(Broker& broker) {
  const std::string doubt = broker.deletion_guard().DescribeLastingDoubt();
  if (doubt.empty()) return {};
  return {NameOfBroker(broker) + " " + doubt};
}

WarningLines ObjectsLost(Broker& broker) {
  static_assert(TierSummary::kLossesMax >= kLinesPerKind);
  const TierSummary summary = broker.bucket_parts().summary();
  return FirstLines(broker, summary.first_losses, summary.partitions_with_losses,
                    "have objects missing from the bucket; `kronika cluster check` lists them");
}

WarningLines UploadsFailing(Broker& broker) {
  const BucketParts& parts = broker.bucket_parts();
  const auto& defaults = broker.config().topic_defaults;
  const auto by_default = defaults.find(std::string(metadata::kRemoteStorageConfig));
  const bool has_tiered = by_default != defaults.end() && by_default->second == "true";
  if (!parts.owner && !NeedsBucket(*broker.Image(), {.has_tiered = has_tiered})) return {};
  std::string why = parts.owner ? parts.owner->LastingProblem()
                                : "storage_url is not set in its node configuration file";
  if (why.empty()) why = parts.summary().upload_problem;
  if (why.empty()) return {};
  return {
      fmt::format("{} cannot upload to the bucket, so tiered records stay on local disks: {}; see "
                  "`kronika storage status`",
                  NameOfBroker(broker), why)};
}

WarningLines BucketReadsFailing(Broker& broker) {
  const std::string why = broker.bucket_parts().summary().read_problem;
  if (why.empty()) return {};
  return {fmt::format("{} cannot read from the bucket: {}; see `kronika cluster check`",
                      NameOfBroker(broker), why)};
}

// The same of a summary that each shard makes.
template <class Summary>
WarningLines FirstLinesOfShards(const Broker& broker, Summary ShardStatus::* summary,
                                std::string_view rest) {
  static_assert(Summary::kLinesMax >= kLinesPerKind);
  Summary all;
  for (const ShardStatus& status : broker.shards().statuses()) {
    const auto& [count, first] = status.*summary;
    all.count += count;
    all.first.insert(first.begin(), first.end());
  }
  return FirstLines(broker, all.first, all.count, rest);
}

WarningLines DeadLettersStuck(Broker& broker) {
  return FirstLinesOfShards(
      broker, &ShardStatus::stuck_dead_letters,
      "have undelivered dead letters; the broker's log names their share groups");
}

WarningLines CompactionFailing(Broker& broker) {
  return FirstLinesOfShards(broker, &ShardStatus::failing_compactions,
                            "cannot be compacted; the broker's log names them");
}

WarningLines MemoryOvercommitted(Broker& broker) {
  const std::string& why = broker.config().memory_warning;
  if (why.empty()) return {};
  return {NameOfBroker(broker) + " may run out of memory: " + why};
}

WarningLines ProtectiveSettingIgnored(Broker& broker) {
  const bool enforces_acls = broker.Image()->rights == metadata::RightsMode::kEnforce;
  WarningLines out;
  for (const auto& [name, why] : broker.config().lost_protections) {
    if (out.size() == kLinesPerKind) break;
    if (enforces_acls && name == "authorizer.class.name") continue;
    out.push_back(
        fmt::format("{} ignores the protective setting {}: {}", NameOfBroker(broker), name, why));
  }
  return out;
}

// The ACLs are the same on all brokers, so only the controller reports them.
WarningLines DenyIneffective(Broker& broker) {
  const metadata::ImagePtr image = broker.Image();
  const std::size_t denials = image->acls.denial_count();
  if (denials == 0 || broker.ControllerId() != broker.config().self.broker) return {};
  if (image->rights == metadata::RightsMode::kOff) {
    return {fmt::format(
        "authorization is off, so the cluster ignores {}; run `kronika rights report`, and then "
        "either `kronika rights enforce` or `kronika acl remove --deny`",
        Plural(denials, "DENY ACL"))};
  }
  WarningLines out;
  const auto& unmatchable = image->acls.unmatchable_denials();
  unmatchable.ForEach([&](const metadata::Acl& acl, const std::string& why) {
    if (out.size() == kLinesPerKind) return;
    out.push_back(fmt::format(
        "the ACL '{}' denies nothing; replace it with `kronika acl add` and `acl remove`: {}",
        Describe(acl), why));
  });
  if (unmatchable.size() > kLinesPerKind)
    out.push_back(fmt::format("a total of {} DENY ACLs deny nothing", unmatchable.size()));
  return out;
}

WarningLines OauthKeysFailing(Broker& broker) {
  const auto& problem = broker.config().oauth_keys_problem;
  const std::string why = problem ? problem() : "";
  if (why.empty()) return {};
  return {NameOfBroker(broker) + " cannot fetch its OAuth keys: " + why};
}

WarningLines KerberosFailing(Broker& broker) {
  const auto& problem = broker.config().kerberos_problem;
  const std::string why = problem ? problem() : "";
  if (why.empty()) return {};
  return {NameOfBroker(broker) + " cannot verify Kerberos tickets: " + why};
}

WarningLines TokenSecretDiffers(Broker& broker) {
  const std::size_t tokens = CountForeignTokens(*broker.Image(), broker.config().token_secret,
                                                broker.groups().AgreedWallMs());
  if (tokens == 0) return {};
  return {fmt::format(
      "{} cannot verify {}, because it has another secret or none; give all brokers the same "
      "delegation_token_secret_file, or wait for the tokens to expire if the "
      "secret was changed on purpose",
      NameOfBroker(broker), Plural(tokens, "delegation token"))};
}

WarningLines TelemetryDropped(Broker& broker) {
  const auto& loss = broker.config().telemetry_loss;
  const std::string_view why = loss ? loss() : "";
  if (why.empty()) return {};
  return {
      fmt::format("{} drops metrics of clients, because {}; ask for less with the options "
                  "--metrics, --match and --interval of `kronika client subscribe`",
                  NameOfBroker(broker), why)};
}

WarningLines SchemaRegistryFailing(Broker& broker) {
  const auto& problem = broker.config().schema_registry_problem;
  const std::string why = problem ? problem() : "";
  if (why.empty()) return {};
  return {NameOfBroker(broker) + "'s schema registry " + why};
}

WarningLines SchemaValidationFailing(Broker& broker) {
  const std::string why = ProblemOfShards(broker, &ShardStatus::schema_problem);
  if (why.empty()) return {};
  return {NameOfBroker(broker) + " cannot validate records against their schemas: " + why};
}

WarningLines ShardStalled(Broker& broker) {
  WarningLines out;
  for (ShardId shard = 1; shard <= broker.shards().further(); ++shard) {
    const Duration silence = broker.shards().SilenceOf(shard);
    if (silence == Duration::zero()) continue;
    out.push_back(fmt::format(
        "the event loop of {}'s shard {} has been stalled for {} s, so its replicas are offline; "
        "restart the broker if this lasts",
        NameOfBroker(broker), shard, silence / std::chrono::seconds(1)));
  }
  return out;
}

WarningLines JournalFull(Broker& broker) {
  WarningLines out;
  for (const auto& [shard, status] : std::views::enumerate(broker.shards().statuses())) {
    if (status.journal_problem.empty()) continue;
    const bool has_shards = broker.shards().further() > 0;
    const std::string journal = has_shards ? fmt::format("shard {}", shard) : "journal";
    out.push_back(fmt::format(
        "{}'s {} takes no writes{}: the journal is full, and {}; other brokers lead where they "
        "can; check the broker's log and disks",
        NameOfBroker(broker), journal,
        has_shards && shard == 0 ? " of groups and transactions" : "", status.journal_problem));
  }
  return out;
}

WarningLines NetworkThreadStalled(Broker& broker) {
  WarningLines out;
  const NetworkLoops& network = broker.shards().network();
  for (std::size_t i = 0; i < network.size(); ++i) {
    if (network.SilenceOf(i) == Duration::zero()) continue;
    out.push_back(fmt::format(
        "{}'s network thread {} has been stalled for {} s, so its clients get no responses until "
        "they reconnect; restart the broker if this lasts",
        NameOfBroker(broker), i + 1, network.SilenceOf(i) / std::chrono::seconds(1)));
  }
  return out;
}

WarningLines DataDirOffline(Broker& broker) {
  return broker.repair_parts().disks.DescribeOffline();
}

WarningLines DataDirLow(Broker& broker) {
  return broker.repair_parts().disks.DescribeLow();
}

WarningLines SnapshotLacksRoom(Broker& broker) {
  return broker.repair_parts().disks.DescribeWaitingSnapshots();
}

// The topics of groups and transactions are created on first use, and are blocked as well.
WarningLines CordonBlocksTopics(Broker& broker) {
  constexpr std::ptrdiff_t kUsualReplicas = 3;
  const metadata::ImagePtr image = broker.Image();
  const auto is_open = [&](BrokerId id) { return !metadata::IsCordoned(*image, id); };
  const BrokerId self = broker.config().self.broker;
  if (is_open(self) || std::ranges::count_if(image->RegisteredBrokers(), is_open) >= kUsualReplicas)
    return {};
  return {
      fmt::format("broker {0} is cordoned, which leaves too few brokers for new topics, internal "
                  "ones included; run `kronika config set --broker {0} --reset {1}`",
                  self.value, metadata::kCordonConfig)};
}

// Each speaks for itself, unless it hangs and so answers no client.
HealthWarnings BrokersUnfit(Broker& broker) {
  HealthWarnings out;
  constexpr std::uint64_t kPlentyBytes = 64 << 20;
  for (UnfitBroker& each : broker.fitness().Unfit()) {
    // A segment's write that is overdue makes a disk count as short, until it counts as hanging.
    if (each.reason == UnfitReason::kShortDisk && broker.disk().usable_bytes() >= kPlentyBytes)
      continue;
    if (each.broker != broker.config().self.broker && !broker.fitness().Of(each.broker).Hangs())
      continue;
    std::string_view condition;
    if (std::ranges::contains(kHangReasons, each.reason)) condition = "disk_hangs";
    if (each.reason == UnfitReason::kShortDisk && each.broker == broker.config().self.broker &&
        broker.fitness().shortage())
      condition = "disk_shortage";
    out.push_back(
        {.text = std::move(each.text), .condition = condition, .broker = each.broker.value});
  }
  return out;
}

template <metadata::ObstacleKind kKind>
WarningLines BalancerObstacles(Broker& broker) {
  WarningLines out;
  for (const BalanceWarning& each : broker.repair_parts().balancer.warnings()) {
    if (each.kind == kKind) out.push_back(each.text);
  }
  return out;
}

template <MirrorWarning kKind>
WarningLines MirrorWarnings(Broker& broker) {
  if (broker.mirrors() == nullptr) return {};
  WarningLines out = DescribeMirrorWarnings(broker.mirrors()->Summaries(), kKind);
  for (std::string& line : out) line.insert(0, NameOfBroker(broker) + ": ");
  return out;
}

// A switch takes seconds. One that shows here for longer has been interrupted.
WarningLines SwitchInProgress(Broker& broker) {
  const metadata::ImagePtr image = broker.Image();
  if (!image->site_switch.in_progress() || broker.ControllerId() != broker.config().self.broker)
    return {};
  return {metadata::Describe(image->site_switch) +
          "; if `kronika mirror switch` is no longer running, repeat it or add --cancel"};
}

template <WarningLines (*kFind)(Broker&)>
HealthWarnings AsWarnings(Broker& broker) {
  HealthWarnings out;
  for (std::string& line : kFind(broker)) out.push_back({.text = std::move(line)});
  return out;
}

// These make the cluster unhealthy.
template <WarningLines (*kFind)(Broker&)>
HealthWarnings AsFaults(Broker& broker) {
  HealthWarnings out = AsWarnings<kFind>(broker);
  for (HealthWarning& each : out) {
    each.condition = "stops_writes";
    each.broker = broker.config().self.broker.value;
  }
  return out;
}

// The names are an interface: they stay.
constexpr std::pair<std::string_view, HealthWarnings (*)(Broker&)> kWarningKinds[] = {
    {"objects_lost", AsWarnings<ObjectsLost>},
    {"broker_unfit", BrokersUnfit},
    {"data_dir_offline", AsWarnings<DataDirOffline>},
    {"data_dir_low", AsWarnings<DataDirLow>},
    {"snapshot_lacks_room", AsWarnings<SnapshotLacksRoom>},
    {"repair_blocked", AsWarnings<BalancerObstacles<metadata::ObstacleKind::kBlockedRepair>>},
    {"repair_throttled", AsWarnings<BalancerObstacles<metadata::ObstacleKind::kThrottledRepair>>},
    {"move_set_aside", AsWarnings<BalancerObstacles<metadata::ObstacleKind::kMoveSetAside>>},
    {"bucket_reads_failing", AsWarnings<BucketReadsFailing>},
    {"uploads_failing", AsWarnings<UploadsFailing>},
    {"dead_letters_stuck", AsWarnings<DeadLettersStuck>},
    {"compaction_failing", AsWarnings<CompactionFailing>},
    {"cordon_blocks_topics", AsWarnings<CordonBlocksTopics>},
    {"memory_overcommitted", AsWarnings<MemoryOvercommitted>},
    {"protective_setting_ignored", AsWarnings<ProtectiveSettingIgnored>},
    {"deny_ineffective", AsWarnings<DenyIneffective>},
    {"oauth_keys_failing", AsWarnings<OauthKeysFailing>},
    {"kerberos_failing", AsWarnings<KerberosFailing>},
    {"token_secret_differs", AsWarnings<TokenSecretDiffers>},
    {"schema_registry", AsWarnings<SchemaRegistryFailing>},
    {"schema_validation_failing", AsWarnings<SchemaValidationFailing>},
    {"mirror_stopped", AsWarnings<MirrorWarnings<MirrorWarning::kStopped>>},
    {"mirror_failing", AsWarnings<MirrorWarnings<MirrorWarning::kFailing>>},
    {"mirror_lost_records", AsWarnings<MirrorWarnings<MirrorWarning::kLostRecords>>},
    {"mirror_late_records", AsWarnings<MirrorWarnings<MirrorWarning::kLateRecords>>},
    {"switch_in_progress", AsWarnings<SwitchInProgress>},
    {"telemetry_dropped", AsWarnings<TelemetryDropped>},
    {"shard_stalled", AsFaults<ShardStalled>},
    {"journal_full", AsFaults<JournalFull>},
    {"network_thread_stalled", AsWarnings<NetworkThreadStalled>},
    {"deletions_paused", AsWarnings<DeletionsPaused>}};

}  // namespace

HealthWarnings FindHealthWarnings(Broker& broker) {
  HealthWarnings out;
  for (const auto& [kind, find] : kWarningKinds) {
    for (HealthWarning& each : find(broker)) out.emplace_back(std::move(each)).kind = kind;
  }
  return out;
}

void CollectHealthWarnings(admin::MetricsText& out, Broker& broker) {
  out.Family({"kronika_health_warning", admin::MetricType::kGauge,
              "1 while this broker reports a health warning, by kind."});
  for (const auto& [kind, find] : kWarningKinds)
    out.Sample({{"kind", kind}}, find(broker).empty() ? 0 : 1);
  out.Family({"kronika_deletions_paused", admin::MetricType::kGauge,
              "1 while retention and other automatic deletions stay paused, by reason."});
  const std::size_t doubt = std::to_underlying(broker.deletion_guard().lasting_doubt());
  for (std::size_t i = 0; i < kDoubtNames.size(); ++i)
    out.Sample({{"reason", kDoubtNames.at(i)}}, i == doubt ? 1 : 0);
}

void CollectDiskAndFitness(admin::MetricsText& out, Broker& broker) {
  out.Gauge("kronika_disk_low", broker.disk().low() ? 1 : 0,
            "1 while produce requests are rejected because disk space is low.");
  if (const auto& space = broker.disk().space()) {
    out.Gauge("kronika_disk_total_bytes", space->total_bytes, "Size of the data directory's disk.");
    out.Gauge("kronika_disk_free_bytes", space->free_bytes,
              "Disk space available in the data directory.");
    out.Gauge("kronika_disk_total_inodes", space->total_inodes,
              "Inodes of the data directory's disk; 0 if it has no such limit.");
    out.Gauge("kronika_disk_free_inodes", space->free_inodes,
              "Inodes available in the data directory.");
  }
  broker.repair_parts().disks.Collect(out);
  out.Family({"kronika_disk_shortage", admin::MetricType::kGauge,
              "1 while writes are waiting for room on the data directory's disk, by resource."});
  const auto& shortage = broker.fitness().shortage();
  for (const DiskResource resource : kDiskResources)
    out.Sample({{"resource", Name(resource)}}, shortage && shortage->resource == resource ? 1 : 0);
  out.Family({"kronika_broker_unfit", admin::MetricType::kGauge,
              "1 while this broker is unfit to lead partitions, by reason."});
  const UnfitReasons own = broker.fitness().own();
  for (const UnfitReason reason : kUnfitReasons)
    out.Sample({{"reason", Name(reason)}}, own.Has(reason) ? 1 : 0);
}

}  // namespace kronika::broker

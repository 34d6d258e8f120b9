// See restore.h.
#include "services/backup/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/admin/features.h"
#include "client/admin/topic_changes.h"
#include "metadata/configs/share_settings.h"
#include "metadata/configs/topic_configs.h"
#include "services/backup/cleanup_forecast.h"
#include "services/backup/load.h"
#include "services/backup/migration/copy_check.h"
#include "services/backup/parallel.h"
#include "services/backup/restore_groups.h"
#include "services/backup/restore_rights.h"
#include "services/backup/restore_schemas.h"
#include "services/backup/settings.h"
#include "services/backup/survey.h"
#include "services/backup/tenants.h"

namespace kronika::backup {
namespace {

using client::Cluster;

constexpr std::string_view kMessageBytes = "max.message.bytes";
// They end in one entry of the metadata log, all or none.
constexpr std::size_t kTopicsEndedAtOnce = 500;

// The target may be Kafka, or an older Kronika, whose versions lack some of what a backup holds.
Status CheckVersion(Cluster& cluster) {
  constexpr std::int16_t kVersionMin = 17;
  KRONIKA_ASSIGN(const auto versions, client::DescribeVersions(cluster));
  if (std::ranges::any_of(versions, [](const auto& each) { return each.runs >= kVersionMin; }))
    return {};
  return Fail(
      ErrorCode::kUnsupported,
      fmt::format("a restore needs Kronika with metadata version {} or later", kVersionMin));
}

// A restore sets max.message.bytes temporarily, so the inherited value is returned for it.
Result<ConfigMap> ConfigsInForce(Cluster& cluster, const std::string& topic) {
  KRONIKA_ASSIGN(const auto configs,
                 client::DescribeConfigs(cluster, client::ConfigOwner::Topic(topic)));
  ConfigMap out;
  for (const auto& config : configs) {
    const bool temporary = config.name == kMessageBytes && config.source == "DYNAMIC_TOPIC_CONFIG";
    if (!temporary) {
      out[config.name] = config.value;
    } else if (config.synonyms.size() > 1) {
      out[config.name] = config.synonyms[1].value.value_or("");
    }
  }
  return out;
}

// By the names that brokers have for them. None, where the user may not see them.
ConfigMap DefaultsOf(Cluster& cluster) {
  ConfigMap out;
  if (cluster.brokers().empty()) return out;
  const auto broker = client::ConfigOwner::Broker(cluster.brokers().begin()->first);
  const auto configs = client::DescribeConfigs(cluster, broker);
  if (!configs) return out;
  for (const auto& config : *configs) out[config.name] = config.value;
  return out;
}

// The topic that has the name may own the very objects that are to be restored.
std::unexpected<Error> KeptFromUploads(const std::string& topic, std::string_view why) {
  return Fail(
      ErrorCode::kAlreadyExists,
      fmt::format("{}, and a restore never overwrites a topic: choose another name with --copy "
                  "--topic OLD=NEW. Deleting the topic may delete these objects, too",
                  why),
      "topic " + topic);
}

// One topic on its way into the cluster.
class TopicRestore {
 public:
  TopicRestore(Cluster& cluster, StoredTopic& topic, Watcher& watcher)
      : cluster_(cluster), topic_(topic), watcher_(watcher) {}

  // What can be refused without reading the logs.
  Status AskCluster(bool exists, const ConfigMap& defaults) {
    if (IsTiered()) OwnWhatDiffers(defaults);
    if (!exists) return AskAboutCreation();
    KRONIKA_ASSIGN(auto configs, ConfigsInForce(cluster_, topic_.name));
    present_mark_ = configs[std::string(metadata::kRestoreConfig)];
    if (IsTiered() && configs[std::string(metadata::kRemoteStorageConfig)] != "true") DropTiering();
    if (!present_mark_.empty()) return {};
    if (!topic_.mark.empty()) return KeptFromUploads(topic_.name, "it already exists");
    return Fail(ErrorCode::kAlreadyExists,
                "it already exists, and a restore never overwrites a topic: delete it, or choose "
                "another name with --topic OLD=NEW",
                "topic " + topic_.name);
  }

  Status CheckLogs(const ConfigMap& defaults, DoubtfulTransactions& doubtful) {
    const LossQuery losses = CleanupForecast(topic_, defaults).Query(client::WallMilliseconds());
    std::string sums;
    for (const StoredLog& log : topic_.partitions) {
      const auto known = log.remote ? log.remote->facts : std::nullopt;
      KRONIKA_ASSIGN(const auto facts, known ? *known : CheckLog(log, watcher_, losses));
      doubtful.Add(fmt::format("{}-{}", topic_.name, facts_.size()), facts.doubts);
      facts_.push_back(facts);
      batch_bytes_max_ = std::max(batch_bytes_max_, facts.batch_bytes_max);
      sums += fmt::format("{} {} {};", log.start, facts.end, facts.crc);
    }
    mark_ = topic_.mark.empty() ? fmt::format("{:08x}", crc32c::Value(AsBytes(sums))) : topic_.mark;
    if (present_mark_.empty()) return TryMarkedCreation();
    if (present_mark_ == mark_) return {};
    if (present_mark_.contains(".adopt."))
      return KeptFromUploads(topic_.name, "it was created by an unfinished restore without --copy");
    return Fail(
        ErrorCode::kAlreadyExists,
        fmt::format(
            "it was created by an unfinished restore {}: finish that restore, or delete the topic",
            present_mark_.contains(".copy.") && mark_.contains(".adopt.") ? "with --copy"
                                                                          : "from other files"),
        "topic " + topic_.name);
  }

  Status Create() {
    return present_mark_.empty() ? client::CreateTopic(cluster_, Wanted(false)) : Status();
  }

  std::vector<LoadTask> Tasks(bool copied) const {
    std::vector<LoadTask> out;
    for (std::size_t at = 0; at < facts_.size(); ++at) {
      const StoredLog& log = topic_.partitions[at];
      if (copied == (!log.remote || !log.segments.empty()))
        out.push_back({static_cast<std::int32_t>(at), log, facts_[at], mark_});
    }
    return out;
  }

  Status Load() {
    KRONIKA_ASSIGN(auto info,
                   cluster_.AwaitLeaders(topic_.name, client::Now() + PatienceOf(cluster_)));
    Leaders leaders(cluster_, std::move(info), watcher_);
    for (const LoadTask& task : Tasks(/*copied=*/true)) KRONIKA_TRY(LoadPartition(leaders, task));
    return {};
  }

  // What makes it an ordinary topic.
  Result<std::vector<client::ConfigEdit>> LastEdits() {
    KRONIKA_ASSIGN(const auto in_force, ConfigsInForce(cluster_, topic_.name));
    const ConfigMap own = OwnConfigs(topic_, in_force);
    std::vector<client::ConfigEdit> out = {{std::string(metadata::kRestoreConfig)}};
    if (!own.contains(kMessageBytes)) out.push_back({std::string(kMessageBytes)});
    for (const auto& [name, value] : own) out.push_back({name, value});
    return out;
  }

  // True: one of them was not requested.
  bool WarnOfLosses(const ConfigMap& defaults, const ConfigMap& given) const {
    const CleanupForecast forecast(topic_, defaults);
    if (forecast.only_deletes() && std::ranges::any_of(facts_, &LogFacts::has_gaps)) {
      watcher_.Warn(
          fmt::format("topic {} was compacted, and its cleanup.policy is delete; "
                      "`kronika topic alter` changes that",
                      topic_.name));
    }
    const std::vector<ForecastLoss> losses = forecast.Losses(facts_, given);
    for (const ForecastLoss& loss : losses) watcher_.Warn(loss.warning);
    return !std::ranges::all_of(losses, &ForecastLoss::requested);
  }

  void CheckBatchSize(const TargetFacts& target, Differences& out) const {
    CheckLargestBatch(topic_, batch_bytes_max_, target, out);
  }

  const std::string& name() const { return topic_.name; }

 private:
  bool IsTiered() const { return topic_.InForce(metadata::kRemoteStorageConfig) == "true"; }

  // Other topics get these at the end. A tiered one could not become compacted then, and its local
  // retention is checked against them.
  void OwnWhatDiffers(const ConfigMap& defaults) {
    for (const std::string_view name : kKeepingConfigs) {
      const std::string value = topic_.InForce(name);
      const auto here = defaults.find(metadata::FindTopicConfig(name)->synonym);
      if (!value.empty() && (here == defaults.end() || here->second != value))
        topic_.configs.emplace(name, value);
    }
  }

  void DropTiering() {
    std::erase_if(topic_.configs, [](const auto& config) {
      return config.first.contains("remote.") || config.first.starts_with("local.retention.");
    });
  }

  // The inherited configs are set only at the end, where a policy's refusal would come too late.
  Status TryMarkedCreation() {
    client::NewTopic topic = Wanted(true);
    KRONIKA_TRY(client::CreateTopic(cluster_, topic));
    ConfigMap configs(topic.configs.begin(), topic.configs.end());
    configs.insert(topic_.inherited.begin(), topic_.inherited.end());
    if (configs.size() == topic.configs.size()) return {};
    topic.configs.assign(configs.begin(), configs.end());
    Status tried = client::CreateTopic(cluster_, topic);
    return !tried && client::ViolatesTopicPolicy(tried.error()) ? tried : Status();
  }

  // This dry run lacks the mark of a restore, so topic policies are left to the one in CheckLogs().
  Status TryCreation(const client::NewTopic& topic) {
    Status tried = client::CreateTopic(cluster_, topic);
    return tried || !client::ViolatesTopicPolicy(tried.error()) ? tried : Status();
  }

  // A cluster without a bucket gets a tiered topic as a plain one, if its records are at hand.
  Status AskAboutCreation() {
    Status asked = TryCreation(Wanted(true));
    if (asked || asked.error().code != ErrorCode::kInvalidArgument || !IsTiered()) return asked;
    client::NewTopic only_tiered = Wanted(true);
    only_tiered.configs = {{std::string(metadata::kRemoteStorageConfig), "true"}};
    if (TryCreation(only_tiered)) return asked;  // another config is wrong
    DropTiering();
    KRONIKA_TRY(TryCreation(Wanted(true)));
    if (!topic_.origins.empty()) {
      asked.error().text += "; with --copy the cluster needs no bucket";
      return asked;
    }
    watcher_.Warn(fmt::format(
        "topic {}: {}=true is skipped, so the brokers' disks have to hold all of it: {}",
        topic_.name, metadata::kRemoteStorageConfig, client::DetailOf(asked.error())));
    return {};
  }

  client::NewTopic Wanted(bool dry_run) const {
    ConfigMap configs = topic_.configs;
    if (!mark_.empty()) {
      configs[std::string(metadata::kRestoreConfig)] = mark_;
      if (!topic_.origins.empty())
        configs[std::string(metadata::kRestoreOriginsConfig)] = topic_.origins;
      // The limit may have been higher when the batches were written.
      configs[std::string(kMessageBytes)] = std::to_string(batch_bytes_max_);
    }
    return {.name = topic_.name,
            .partitions = static_cast<std::int32_t>(topic_.partitions.size()),
            .replication_factor = topic_.replication_factor,
            .configs = {configs.begin(), configs.end()},
            .dry_run = dry_run};
  }

  Cluster& cluster_;
  StoredTopic& topic_;
  Watcher& watcher_;
  std::vector<LogFacts> facts_;  // by partition
  std::size_t batch_bytes_max_ = wal::kBatchHeaderBytes;
  std::string mark_;
  std::string present_mark_;  // empty: the cluster has no such topic
};

Status EndRestore(Cluster& cluster, std::vector<TopicRestore>& topics) {
  std::vector<client::ConfigChange> changes;
  for (TopicRestore& topic : topics) {
    KRONIKA_ASSIGN(auto edits, topic.LastEdits());
    changes.push_back({client::ConfigOwner::Topic(topic.name()), std::move(edits)});
  }
  for (std::span left(changes); !left.empty();) {
    const std::size_t count = std::min(left.size(), kTopicsEndedAtOnce);
    KRONIKA_TRY(client::AlterConfigs(cluster, left.first(count), false));
    left = left.subspan(count);
  }
  return {};
}

Status CheckLosses(const std::vector<TopicRestore>& topics, const ConfigMap& defaults,
                   const RestoreChoices& choices, bool is_incomplete) {
  bool unrequested = is_incomplete;
  for (const TopicRestore& topic : topics)
    unrequested = topic.WarnOfLosses(defaults, choices.configs) || unrequested;
  if (!unrequested || choices.accepts_loss) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "nothing was changed, because records would be lost: follow the warnings above, or "
              "specify --accept-loss");
}

Status CheckDifferences(Cluster& cluster, const Contents& contents,
                        const std::vector<TopicRestore>& topics, TargetFacts target,
                        Watcher& watcher) {
  if (!contents.settings.acls.empty())
    target.enforces_acls = client::DescribeRightsMode(cluster).value_or("") == "enforce";
  // The backup's cluster-wide defaults will apply, unless the cluster has dynamic ones of its own.
  if (const auto all = contents.settings.configs.find(kAllBrokers);
      all != contents.settings.configs.end()) {
    const ConfigMap present = DynamicConfigs(cluster, kAllBrokers).value_or(ConfigMap());
    for (const auto& [name, value] : all->second) {
      if (!present.contains(name)) target.defaults[name] = value;
    }
  }
  Differences differences;
  CheckCopy(contents, target, differences);
  for (const StoredTopic& topic : contents.topics) CheckInSyncReplicas(topic, target, differences);
  for (const TopicRestore& topic : topics) topic.CheckBatchSize(target, differences);
  return WarnOrRefuse(differences, watcher);
}

// Step 1. Takes the settings out of `contents` where they are not restored.
Result<std::vector<TopicRestore>> Plan(Cluster& cluster, Contents& contents,
                                       RestoreChoices& choices, Watcher& watcher) {
  KRONIKA_TRY(CheckVersion(cluster));
  KRONIKA_ASSIGN(const auto info, cluster.Describe(std::nullopt));
  std::set<std::string> others;
  for (const auto& topic : info.topics) {
    if (!topic.internal) others.insert(topic.name);
  }
  KRONIKA_ASSIGN(const auto deleted, client::ListHiddenTopics(cluster));
  const ConfigMap defaults = DefaultsOf(cluster);
  std::vector<TopicRestore> out;
  std::int64_t offsets = 0;
  for (StoredTopic& topic : contents.topics) {
    KRONIKA_TRY(out.emplace_back(cluster, topic, watcher)
                    .AskCluster(others.erase(topic.name) > 0, defaults));
    const auto kept = std::ranges::find(deleted, topic.name, &client::HiddenTopic::name);
    if (kept != deleted.end() && !topic.mark.empty())
      return KeptFromUploads(topic.name, "`kronika topic undelete` can still bring it back");
    if (kept != deleted.end()) {
      return Fail(ErrorCode::kAlreadyExists,
                  fmt::format("it is deleted, and `kronika topic undelete` can still bring it "
                              "back. To restore it anyway, purge it with `kronika topic delete {} "
                              "--now --id={}`, or choose another name with --topic OLD=NEW",
                              topic.name, kept->id.ToString()),
                  "topic " + topic.name);
    }
    for (const StoredLog& log : topic.partitions) offsets += log.end - log.start;
  }
  if (!others.empty()) KRONIKA_TRY(KeepOnlyConfigsOfNewShareGroups(cluster, contents, watcher));
  KRONIKA_TRY(PlanAclsWhileRightsAreOff(cluster, contents.settings, choices, watcher));
  if (!contents.settings.users.empty()) KRONIKA_TRY(CheckRightToRestoreUsers(cluster));
  KRONIKA_TRY(CheckRightsToRestore(cluster, contents, watcher));
  KRONIKA_TRY(CheckRightsMode(cluster, contents.settings, choices, watcher));
  KRONIKA_TRY(CheckGroups(cluster, contents));
  watcher.Begin(Stage::kChecking, offsets);
  DoubtfulTransactions doubtful;
  for (TopicRestore& topic : out) KRONIKA_TRY(topic.CheckLogs(defaults, doubtful));
  doubtful.Report("the logs end at different times, and open transactions are aborted", watcher);
  const TargetFacts target{.brokers = info.brokers.size(),
                           .defaults = defaults,
                           .replication_factor_chosen = choices.replication_factor.has_value()};
  KRONIKA_TRY(CheckDifferences(cluster, contents, out, target, watcher));
  KRONIKA_ASSIGN(const bool groups_lose,
                 RestoreGroupConfigs(cluster, contents, /*dry_run=*/true, watcher));
  KRONIKA_TRY(CheckLosses(out, defaults, choices, contents.is_incomplete || groups_lose));
  watcher.Begin(Stage::kCopying, offsets);
  return out;
}

void WarnOfMissingDeadLetterTopics(const Contents& contents, Watcher& watcher) {
  for (const auto& [group, configs] : contents.settings.group_configs) {
    const auto target = configs.find(metadata::kDeadLetterTopicConfig);
    if (target == configs.end() || target->second.empty() ||
        std::ranges::count(contents.topics, target->second, &StoredTopic::name) > 0)
      continue;
    watcher.Warn(
        fmt::format("group {}: its dead-letter topic is not among those restored; if the cluster "
                    "lacks it: `kronika topic create {} -c {}=true`",
                    group, target->second, metadata::kTakesDeadLettersConfig));
  }
}

// Each takes one request, in which the leader may have to ask the bucket.
Status LoadWithoutCopying(const Cluster& cluster, const std::vector<TopicRestore>& topics,
                          Watcher& watcher) {
  std::vector<std::pair<const TopicRestore*, LoadTask>> tasks;
  for (const TopicRestore& topic : topics) {
    for (const LoadTask& task : topic.Tasks(/*copied=*/false)) tasks.emplace_back(&topic, task);
  }
  client::ClientOptions options = cluster.options();
  options.waits = nullptr;
  return InParallel(tasks.size(), watcher, [&](SharedWork& work) -> Status {
    Cluster own(options);
    std::optional<Leaders> leaders;
    while (const auto at = work.Next()) {
      const auto& [topic, task] = tasks[*at];
      if (!leaders || leaders->topic().name != topic->name()) {
        KRONIKA_ASSIGN(auto info, own.AwaitLeaders(topic->name(), client::Now() + PatienceOf(own)));
        leaders.emplace(own, std::move(info), work);
      }
      KRONIKA_TRY(LoadPartition(*leaders, task));
    }
    return {};
  });
}

Status Carry(Cluster& cluster, const Contents& contents, std::vector<TopicRestore>& topics,
             Watcher& watcher) {
  for (TopicRestore& topic : topics) KRONIKA_TRY(topic.Create());
  KRONIKA_TRY(LoadWithoutCopying(cluster, topics, watcher));
  for (TopicRestore& topic : topics) KRONIKA_TRY(topic.Load());
  // Before the groups: a restore that goes on leaves the configs of those that have begun alone.
  KRONIKA_TRY(RestoreGroupConfigs(cluster, contents, /*dry_run=*/false, watcher));
  for (const client::GroupKind kind : kGroupKinds)
    KRONIKA_TRY(RestoreGroups(cluster, kind, contents.GroupsOf(kind), watcher));
  // After the groups, since a DENY may concern whoever restores.
  KRONIKA_TRY(RestoreSettings(cluster, contents.settings, watcher));
  return EndRestore(cluster, topics);
}

}  // namespace

ConfigMap OwnConfigs(const StoredTopic& topic, const ConfigMap& in_force) {
  ConfigMap out = topic.configs;
  for (const auto& [name, value] : topic.inherited) {
    const auto here = in_force.find(name);
    const bool same = here != in_force.end() && here->second == value;
    if (!same) out.emplace(name, value);
  }
  return out;
}

Result<Outcomes> Restore(Cluster& cluster, Contents contents, RestoreChoices choices,
                         Watcher& watcher) {
  WarnIfSchemasAreNotRestored(cluster, contents, choices, watcher);
  if (WarnOfLeftOutStreamsTopics(contents, choices, watcher)) contents.is_incomplete = true;
  KRONIKA_ASSIGN(auto chosen, Choose(std::move(contents), choices, watcher));
  KRONIKA_ASSIGN(auto topics, Plan(cluster, chosen, choices, watcher));
  WarnOfMissingDeadLetterTopics(chosen, watcher);
  if (choices.dry_run) return OutcomesOf(chosen);
  if (Status done = Carry(cluster, chosen, topics, watcher); !done) {
    if (done.error().text.ends_with('.')) done.error().text.pop_back();
    done.error().text += "; run the same command again to resume";
    return std::unexpected(std::move(done).error());
  }
  KRONIKA_TRY(RestoreRightsMode(cluster, chosen.settings, choices, watcher));
  return OutcomesOf(chosen);
}

}  // namespace kronika::backup

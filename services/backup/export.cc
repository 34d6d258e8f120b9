// See export.h.
#include "services/backup/export.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>

#include "base/plural.h"
#include "client/admin/data_dirs.h"
#include "metadata/configs/topic_configs.h"
#include "services/backup/copy.h"
#include "services/backup/first_batches.h"
#include "services/backup/formats/kafka_metadata.h"
#include "services/backup/formats/sieve.h"
#include "services/backup/migration/carried_configs.h"
#include "services/backup/rollback/export_offsets.h"
#include "services/backup/rollback/export_retention.h"
#include "services/backup/survey.h"
#include "wal/log/segment/epochs.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

constexpr std::int64_t kForeignProducer = std::int64_t{1} << 62;
constexpr std::string_view kTopicIdFile = "/partition.metadata";

// An empty partition of Kafka's, and where its replacement is made.
struct Target {
  std::size_t topic = 0;  // in the survey
  std::int32_t partition = 0;
  std::string directory;
  std::string folder;
  std::string draft = {};
};

std::unexpected<Error> NotCreated(StoredTopic topic, std::string_view why) {
  topic.Reconfigure({});
  ConfigMap configs = topic.configs;
  for (const auto& [name, value] : topic.inherited) {
    if (IsEssentialDefault(name, value)) configs.emplace(name, value);
  }
  std::string options;
  for (const auto& [name, value] : configs) {
    // Those without an effect here include some that Kafka 4 no longer knows.
    const auto* known = metadata::FindTopicConfig(name);
    if (known && known->effect == metadata::ConfigEffect::kNoOp) continue;
    // Kafka refuses ours and Confluent's, and those of tiered storage without a plug-in.
    if (name.starts_with("kronika.") || name.starts_with("remote.") || name.starts_with("local.") ||
        name.starts_with("confluent."))
      continue;
    options += fmt::format(" --config {}={}", name, value);
  }
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("{}; create it there with `kafka-topics.sh --bootstrap-server HOST:PORT "
                          "--create --topic {} "
                          "--partitions {} --replication-factor 1{}`, then stop Kafka",
                          why, topic.name, topic.partitions.size(), options),
              "topic " + topic.name);
}

Status CheckCreated(const KafkaMetadata& kafka, const StoredTopic& topic) {
  const auto found = kafka.topics.find(topic.name);
  if (found == kafka.topics.end()) return NotCreated(topic, "Kafka has no such topic");
  const auto& replicas = found->second.replicas;
  if (replicas.size() != topic.partitions.size())
    return NotCreated(topic, "Kafka's topic has a different number of partitions, so delete it");
  // An empty replica that leads would cut the full one.
  if (std::ranges::any_of(replicas, [](const auto& each) { return each.second != 1; }))
    return NotCreated(topic, "Kafka's topic has more than one replica, so delete it");
  return {};
}

Status CheckReplaceable(const KafkaDirectory& directory, const client::TopicPartition& partition) {
  KRONIKA_ASSIGN(const auto replica, directory.ReadReplica(partition));
  const std::string& folder = replica.log.folder;
  if (replica.log.end > 0)
    return Fail(ErrorCode::kAlreadyExists,
                "the partition is not empty, and an export never overwrites records", folder);
  struct stat facts{};
  if (::stat(folder.c_str(), &facts) != 0) return SystemFailure(folder);
  if (facts.st_uid == ::geteuid()) return {};
  return Fail(ErrorCode::kDenied,
              "run this as the directory's owner, or Kafka cannot open the files", folder);
}

// Kafka has all these topics.
Status CheckKafkaKeeps(const KafkaMetadata& kafka, const Contents& contents, bool accepts_loss,
                       Watcher& watcher) {
  bool loses = false;
  for (const StoredTopic& topic : contents.topics) {
    const ConfigMap missing = MissingRetentionConfigs(topic, kafka.topics.at(topic.name).configs);
    if (missing.empty()) continue;
    watcher.Warn(MissingRetentionText(topic.name, missing));
    loses = true;
  }
  if (!loses || accepts_loss) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "nothing was written, because Kafka may delete exported records: set the configs "
              "that the warnings above name, or specify --accept-loss");
}

// ListGroups silently omits the groups that a user may not describe, unless that user may describe
// the cluster. DescribeLogDirs needs the same right, and says so.
Status CheckAllGroupsAreListed(client::Cluster& cluster) {
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  if (info.brokers.empty()) return Fail(ErrorCode::kUnavailable, "no broker is available");
  const auto dirs = client::DescribeDataDirs(cluster, info.brokers.front().id);
  if (dirs) return {};
  if (!client::IsDenied(dirs)) return std::unexpected(dirs.error());
  return Fail(ErrorCode::kDenied,
              "this user may not list all groups, so the export may lack their offsets: grant "
              "DESCRIBE on the cluster, or specify --no-groups");
}

Result<std::vector<Target>> FindTargets(const ExportTask& task, const Contents& contents,
                                        Watcher& watcher) {
  KRONIKA_ASSIGN(const auto kafka, ReadKafkaMetadata(task.directories));
  if (!kafka) {
    return Fail(ErrorCode::kInvalidArgument,
                "no directory has __cluster_metadata-0: specify Kafka's metadata.log.dir too");
  }
  std::vector<Target> out;
  for (std::size_t at = 0; at < contents.topics.size(); ++at) {
    const StoredTopic& topic = contents.topics[at];
    KRONIKA_TRY(CheckCreated(*kafka, topic));
    std::int64_t elsewhere = 0;
    for (std::int32_t number = 0; number < std::ssize(topic.partitions); ++number) {
      const client::TopicPartition partition{topic.name, number};
      const auto home = std::ranges::find_if(task.directories, [&](const auto& each) {
        return each.partitions().contains(partition);
      });
      elsewhere += home == task.directories.end() ? 1 : 0;
      if (home == task.directories.end()) continue;
      KRONIKA_TRY(CheckReplaceable(*home, partition));
      // Kafka removes a folder with such a name when it starts.
      out.push_back({at, number, home->path(), home->FolderOf(partition),
                     fmt::format("{}/kronika_export-{}.0-delete", home->path(), out.size())});
    }
    if (elsewhere == 0) continue;
    watcher.Warn(fmt::format("topic {}: other brokers have {}; run the export there too",
                             topic.name, Plural(elsewhere, "partition")));
  }
  KRONIKA_TRY(CheckKafkaKeeps(*kafka, contents, task.accepts_loss, watcher));
  return out;
}

Result<StoredLog> WriteDraft(Leaders& leaders, const CopyTask& task, const Target& target,
                             DoubtfulTransactions& doubtful) {
  KRONIKA_ASSIGN(const auto id, ReadText(target.folder + std::string(kTopicIdFile), 1 << 20));
  RemoveFolder(target.draft);
  KRONIKA_TRY(MakeFolder(target.draft, Readers::kAll));
  LogWriter writer(target.draft, Readers::kAll);
  PartitionCopy copy(writer);
  KRONIKA_TRY(copy.Extend(leaders, task));
  doubtful.Add(fmt::format("{}-{}", task.topic.name, task.partition), copy.doubts());
  auto log = copy.Finish();
  if (!log) return log;
  KRONIKA_TRY(WriteText(target.draft + std::string(kTopicIdFile), id, Readers::kAll));
  KRONIKA_TRY(WriteText(fmt::format("{}/{}", target.draft, wal::kEpochCheckpointName),
                        wal::LeaderEpochs({{0, log->start}}).ToCheckpointText(), Readers::kAll));
  KRONIKA_TRY(SyncFolder(target.draft));
  return log;
}

Status Replace(client::Cluster& cluster, const Survey& survey, std::span<const Target> targets,
               Outcomes& outcomes, Watcher& watcher) {
  const client::Moment transactions_until = cluster.RequestDeadline();
  DoubtfulTransactions doubtful;
  for (const Target& target : targets) {
    Leaders leaders(cluster, survey.infos[target.topic], watcher);
    const CopyTask copy{survey.contents.topics[target.topic], target.partition, survey.cut,
                        transactions_until, &ForKafka};
    KRONIKA_ASSIGN(const auto log, WriteDraft(leaders, copy, target, doubtful));
    outcomes[target.topic].Add(log);
  }
  doubtful.Report(CauseOfDoubts(survey.cut), watcher);
  if (targets.empty()) return {};
  // Before the exchange, after which the export cannot be repeated.
  KRONIKA_ASSIGN(const auto commands, WriteOffsetFiles(survey.contents, targets.front().directory));
  for (const Target& target : targets) {
    if (::renameat2(AT_FDCWD, target.draft.c_str(), AT_FDCWD, target.folder.c_str(),
                    RENAME_EXCHANGE) != 0)
      return SystemFailure(target.folder);
    KRONIKA_TRY(SyncFolder(target.directory));
  }
  for (const std::string& command : commands) {
    watcher.Warn(
        fmt::format("Kafka does not have the groups' offsets yet; after it has started, and before "
                    "any consumer does, run `{}`",
                    command));
  }
  return {};
}

}  // namespace

Batch ForKafka(const Batch& batch) {
  wal::BatchHeader header = batch.header;
  header.leader_epoch = 0;
  if (header.producer_id >= 0) header.producer_id |= kForeignProducer;
  return BatchOf(header, batch.bytes.bytes().subspan(wal::kBatchHeaderBytes));
}

Result<Outcomes> Export(client::Cluster& cluster, const ExportTask& task, Watcher& watcher) {
  const SurveyScope scope{.topics = task.topics,
                          .settings = false,
                          .groups = task.groups,
                          .pauses_commits = !task.dry_run,
                          .accepts_loss = task.accepts_loss};
  if (task.groups)
    KRONIKA_TRY(cluster.RetryWhileUnavailable([&] { return CheckAllGroupsAreListed(cluster); }));
  KRONIKA_ASSIGN(const auto survey, SurveyCluster(cluster, scope, watcher));
  KRONIKA_ASSIGN(const auto targets, FindTargets(task, survey.contents, watcher));
  Outcomes planned;
  for (const TopicOutcome& whole : OutcomesOf(survey.contents))
    planned.push_back({.topic = whole.topic, .groups = whole.groups});
  Outcomes done = planned;
  std::int64_t offsets = 0;
  for (const Target& target : targets) {
    const auto& logs = survey.contents.topics[target.topic].partitions;
    const StoredLog& log = logs[static_cast<std::size_t>(target.partition)];
    planned[target.topic].Add(log);
    offsets += log.end - log.start;
  }
  if (task.dry_run) {
    for (const StoredTopic& topic : survey.contents.topics)
      KRONIKA_TRY(CheckFirstBatches(cluster, topic, watcher));
    return planned;
  }
  watcher.Begin(Stage::kCopying, offsets);
  const Status written = Replace(cluster, survey, targets, done, watcher);
  for (const Target& target : targets) RemoveFolder(target.draft);
  KRONIKA_TRY(written);
  return done;
}

}  // namespace kronika::backup

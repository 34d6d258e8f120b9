// `kronika backup`, `restore`, `import` and `export`: their options and results.
// services/backup does the work.
//
// Main thread.
#include "services/backup/backup.h"

#include <algorithm>
#include <functional>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/wait_notice.h"
#include "cmd/kronika/storage/bucket_arguments.h"
#include "cmd/kronika/tools/bucket_restore.h"
#include "config/properties.h"
#include "services/backup/export.h"
#include "services/backup/formats/manifest.h"
#include "services/backup/import.h"

namespace kronika::cmd {
namespace {

using backup::Watcher;
using client::Cluster;

constexpr std::int64_t kMegabyte = 1'000'000;

// `done` is the word for a topic that went well.
int Run(const Arguments& arguments, std::string_view done,
        const std::function<Result<backup::Outcomes>(Cluster&, CopyReport&)>& work) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  const auto rate = ReadNumber(arguments, "--rate", {.last = kMegabyte});
  if (!rate) return UsageError(rate.error());
  setup->options.waits = WaitNotice();
  Cluster cluster(setup->options);
  CopyReport report(*rate * kMegabyte);
  const auto outcomes = work(cluster, report);
  report.Finish();
  if (!outcomes) return OperationError(outcomes.error());
  Table table({{"TOPIC", "topic"},
               {"PARTITIONS", "partitions", CellKind::kNumber},
               {"OFFSETS", "offsets", CellKind::kNumber},
               {"SIZE", "bytes", CellKind::kBytes},
               {"GROUPS", "groups", CellKind::kNumber},
               {"RESULT", "result"}});
  for (const auto& each : *outcomes) {
    table.Add({each.topic, std::to_string(each.partitions), std::to_string(each.offsets),
               each.bytes ? std::to_string(*each.bytes) : "", std::to_string(each.groups),
               std::string(arguments.Has("--dry-run") ? "dry run" : done)});
  }
  Print(setup->format, table);
  return kExitOk;
}

std::vector<std::string> ReadTopics(const Arguments& arguments) {
  const auto& given = arguments.List("--topic");
  const std::set<std::string> once(given.begin(), given.end());
  return {once.begin(), once.end()};
}

Result<backup::RestoreChoices> ReadRestoreChoices(const Arguments& arguments) {
  backup::RestoreChoices out{.groups = !arguments.Has("--no-groups"),
                             .access = !arguments.Has("--no-access"),
                             .dry_run = arguments.Has("--dry-run"),
                             .accepts_loss = arguments.Has("--accept-loss")};
  for (const std::string& text : ReadTopics(arguments)) {
    const auto names = SplitPair(text, '=').value_or(std::pair(text, text));
    if (!out.topics.insert(names).second)
      return Fail(ErrorCode::kInvalidArgument, "'" + names.first + "' is given twice", "--topic");
  }
  for (const std::string& text : arguments.List("--config")) {
    KRONIKA_ASSIGN(const auto config, SplitPair(text, '='));
    out.configs[config.first] = config.second;
  }
  if (!arguments.Has("--replication-factor")) return out;
  KRONIKA_ASSIGN(const auto replicas,
                 ReadNumber(arguments, "--replication-factor", {.first = 1, .last = INT16_MAX}));
  out.replication_factor = static_cast<std::int16_t>(replicas);
  return out;
}

int Backup(const Arguments& arguments) {
  const backup::BackupTask task{.folder = arguments.Text("FOLDER"),
                                .scope = {.topics = ReadTopics(arguments),
                                          .access = !arguments.Has("--no-access"),
                                          .groups = !arguments.Has("--no-groups"),
                                          .accepts_loss = arguments.Has("--accept-loss")},
                                .dry_run = arguments.Has("--dry-run")};
  return Run(arguments, "copied", [&](Cluster& cluster, CopyReport& report) {
    if (NamesBucket(arguments)) return BackUpToBucket(arguments, task, cluster, report);
    return backup::TakeBackup(cluster, task, report);
  });
}

int Restore(const Arguments& arguments) {
  for (const char* flag : {"--survey", "--list-surveys"}) {
    if (arguments.Has(flag) && !NamesBucket(arguments))
      return UsageError({ErrorCode::kInvalidArgument,
                         "this option requires a cluster's s3://BUCKET/PREFIX as the source",
                         flag});
  }
  if (arguments.Has("--list-surveys")) return ShowSurveys(arguments);
  const auto choices = ReadRestoreChoices(arguments);
  if (!choices) return UsageError(choices.error());
  return Run(arguments, "restored",
             [&](Cluster& cluster, CopyReport& report) -> Result<backup::Outcomes> {
               if (NamesBucket(arguments))
                 return RestoreFromBucket(arguments, *choices, cluster, report);
               KRONIKA_ASSIGN(auto contents, backup::ReadManifest(arguments.Text("FOLDER")));
               return backup::Restore(cluster, std::move(contents), *choices, report);
             });
}

int Import(const Arguments& arguments) {
  const auto choices = ReadRestoreChoices(arguments);
  if (!choices) return UsageError(choices.error());
  Result<config::Properties> properties;
  if (arguments.Has("--server-properties"))
    properties = config::ReadProperties(arguments.Text("--server-properties"));
  if (!properties) return UsageError(properties.error());
  return Run(arguments, "imported",
             [&](Cluster& cluster, Watcher& watcher) -> Result<backup::Outcomes> {
               KRONIKA_ASSIGN(const auto directories,
                              backup::OpenKafkaDirectories(arguments.List("DIRECTORY")));
               KRONIKA_ASSIGN(auto contents,
                              backup::ReadKafka(directories, *choices, watcher, *properties));
               return backup::Restore(cluster, std::move(contents), *choices, watcher);
             });
}

int Export(const Arguments& arguments) {
  return Run(arguments, "exported",
             [&](Cluster& cluster, Watcher& watcher) -> Result<backup::Outcomes> {
               KRONIKA_ASSIGN(const auto directories,
                              backup::OpenKafkaDirectories(arguments.List("DIRECTORY")));
               const backup::ExportTask task{.directories = directories,
                                             .topics = ReadTopics(arguments),
                                             .dry_run = arguments.Has("--dry-run"),
                                             .groups = !arguments.Has("--no-groups"),
                                             .accepts_loss = arguments.Has("--accept-loss")};
               return backup::Export(cluster, task, watcher);
             });
}

constexpr Option kDirectories{.name = "DIRECTORY",
                              .help = "An entry of Kafka's log.dirs; repeatable",
                              .required = true,
                              .repeated = true};
constexpr Option kKafkaProperties{
    .name = "--server-properties",
    .value = "FILE",
    .help = "Kafka's server.properties, for the defaults that its topics inherited"};
constexpr Option kStoredTopics{.name = "--topic",
                               .value = "TOPIC[=NEW]",
                               .help = "Only this topic, optionally under a new name; repeatable",
                               .repeated = true};
constexpr Option kConfigs{.name = "--config",
                          .short_name = "-c",
                          .value = "KEY=VALUE",
                          .help = "Override this config for every topic; repeatable",
                          .repeated = true};
constexpr Option kReplicas{.name = "--replication-factor",
                           .short_name = "-r",
                           .value = "N",
                           .help = "Number of replicas per partition"};
constexpr Option kNoGroups{.name = "--no-groups", .help = "Skip the groups' offsets and configs"};
constexpr Option kNoAccess{.name = "--no-access",
                           .help = "Skip users, ACLs and the authorization mode"};
constexpr Option kAcceptLoss{
    .name = "--accept-loss",
    .help = "Continue even if the warnings report that records or groups will be lost"};

constexpr Option Rate(std::string_view default_value) {
  return {.name = "--rate",
          .value = "MB",
          .help = "Maximum throughput in megabytes per second; 0 is unlimited",
          .default_value = default_value};
}

std::vector<Option> WithClientAndBucketOptions(std::vector<Option> own) {
  return WithClientOptions(WithBucketOptions(std::move(own), kNodeFileFlag));
}

}  // namespace

CommandList BackupCommands() {
  return {
      {.noun = "backup",
       .help = "Back up the topics, group offsets and metadata of a running cluster",
       .options =
           WithClientAndBucketOptions({{.name = "FOLDER",
                                        .help = "A new or empty directory, or s3://BUCKET/PREFIX",
                                        .required = true},
                                       {.name = "--topic",
                                        .value = "TOPIC",
                                        .help = "Back up only this topic; repeatable",
                                        .repeated = true},
                                       kNoGroups,
                                       kNoAccess,
                                       kAcceptLoss,
                                       Rate("50"),
                                       kDryRunOption}),
       .run = &Backup},
      {.noun = "restore",
       .help =
           "Restore a backup or a tiered storage bucket into a running cluster, preserving offsets",
       .options = WithClientAndBucketOptions(
           {{.name = "FOLDER",
             .help = "A backup written by `kronika backup`, or a cluster's s3://BUCKET/PREFIX",
             .required = true},
            kStoredTopics,
            kConfigs,
            kReplicas,
            kNoGroups,
            kNoAccess,
            {.name = "--from-cluster",
             .value = "ID",
             .help = "Id of the source cluster, among those in the bucket"},
            {.name = "--generation",
             .value = "N",
             .help = "Restore a cluster's uploads only up to this recovery generation"},
            {.name = "--survey",
             .value = "N",
             .help = "Restore from this metadata backup (survey) instead of the newest"},
            {.name = "--list-surveys", .help = "Only list the bucket's metadata backups (surveys)"},
            {.name = "--copy",
             .help = "Copy the uploaded records instead of adopting the objects in place"},
            {.name = "--newest-offsets",
             .help = "Give groups their newest offsets, even if uploads lag behind them"},
            kAcceptLoss,
            Rate("0"),
            kDryRunOption}),
       .run = &Restore},
      {.noun = "import",
       .help =
           "Import topics from the log directories of a stopped Apache Kafka, preserving offsets",
       .options = WithClientOptions({kDirectories, kKafkaProperties, kStoredTopics, kConfigs,
                                     kReplicas, kNoGroups, kAcceptLoss, Rate("0"), kDryRunOption}),
       .run = &Import},
      {.noun = "export",
       .help = "Write topics and offsets into a stopped Apache Kafka's log directories",
       .options = WithClientOptions(
           {kDirectories,
            {.name = "--topic",
             .value = "TOPIC",
             .help = "Topic to export, which must exist in Kafka and be empty; repeatable",
             .required = true,
             .repeated = true},
            kNoGroups,
            kAcceptLoss,
            Rate("50"),
            kDryRunOption}),
       .run = &Export}};
}

}  // namespace kronika::cmd

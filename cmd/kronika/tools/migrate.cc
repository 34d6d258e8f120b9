// See migrate.h.
#include "cmd/kronika/tools/migrate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/plural.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/printable.h"
#include "services/backup/first_batches.h"
#include "services/backup/migration/source_check.h"
#include "services/backup/survey.h"

namespace kronika::cmd {
namespace {

// The check changes nothing, so a signal may simply end it. What the reading skips is reported.
class SkippedParts final : public backup::Watcher {
 public:
  void Begin(backup::Stage /*stage*/, std::int64_t /*offsets*/) override {}
  Status Passed(std::uint64_t /*bytes*/, std::int64_t /*offsets*/) override { return {}; }
  void Warn(const std::string& text) override {
    skipped_.try_emplace({backup::Severity::kWarning, "unchecked", "cluster", text});
  }
  backup::Differences Take() { return std::move(skipped_); }

 private:
  backup::Differences skipped_;
};

std::int64_t CountDifferences(const backup::MigrationReport& report, backup::Severity severity) {
  return std::ranges::count(report.differences, severity,
                            [](const auto& each) { return each.first.severity; });
}

void PrintMigrationText(const backup::MigrationReport& report, Format format) {
  for (const auto& [each, subjects] : report.differences) {
    const auto print = [](const backup::Difference& difference, const backup::Subjects& names) {
      PrintLine(fmt::format("{}: {}", SeverityName(difference.severity),
                            Printable(DescribeDifference(difference, names))));
    };
    if (format == Format::kWide && !subjects.empty()) {
      for (const std::string& subject : subjects) print(each, {subject});
    } else {
      print(each, subjects);
    }
  }
  PrintLine(
      fmt::format("Disk needed: {} across all brokers, for {} of records with at least {} "
                  "replicas, plus journals and room to grow.",
                  WithUnit(std::to_string(report.disk_bytes)),
                  WithUnit(std::to_string(report.log_bytes)), backup::kSafeReplicas));
  PrintLine(fmt::format("Checked {} with {}: {}, {}.", Plural(report.topics, "topic"),
                        Plural(report.partitions, "partition"),
                        Plural(CountDifferences(report, backup::Severity::kError), "error"),
                        Plural(CountDifferences(report, backup::Severity::kWarning), "warning")));
}

void PrintMigrationDocument(const backup::MigrationReport& report, Format format) {
  kafka::JsonText json;
  json.BeginObject();
  AddField(json, "topics", report.topics);
  AddField(json, "partitions", report.partitions);
  AddField(json, "log_bytes", report.log_bytes);
  AddField(json, "disk_bytes", report.disk_bytes);
  json.Key("differences");
  json.BeginArray();
  for (const auto& [each, subjects] : report.differences) {
    json.BeginObject();
    AddField(json, "severity", SeverityName(each.severity));
    AddField(json, "kind", each.kind);
    AddField(json, "resource", each.resource);
    AddList(json, "names", subjects);
    AddField(json, "text", each.text);
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
  PrintDocument(format, json.Take());
}

int RunMigrateCheck(const Arguments& arguments, client::Cluster& cluster, Format format) {
  const auto& given = arguments.List("--topic");
  const std::set<std::string> topics(given.begin(), given.end());
  SkippedParts skipped;
  auto source = backup::SurveySource(cluster, std::vector(topics.begin(), topics.end()), skipped);
  if (!source) return OperationError(source.error());
  backup::Differences formats = backup::CheckMessageFormats(cluster, source->contents, skipped);
  backup::MigrationReport report = backup::CheckMigration(std::move(*source), {});
  report.differences.merge(formats);
  report.differences.merge(skipped.Take());
  if (ForPeople(format)) {
    PrintMigrationText(report, format);
  } else {
    PrintMigrationDocument(report, format);
  }
  const bool fails =
      CountDifferences(report, backup::Severity::kError) > 0 ||
      (arguments.Has("--strict") && CountDifferences(report, backup::Severity::kWarning) > 0);
  return fails ? kExitUnhealthy : kExitOk;
}

}  // namespace

CommandList MigrateCommands() {
  return {{.noun = "migrate",
           .verb = "check",
           .help = "Read a running Kafka cluster, and list what will differ in Kronika",
           .options = WithClientOptions(
               {{.name = "--topic",
                 .value = "TOPIC",
                 .help = "Check only this topic and the cluster's settings; repeatable",
                 .repeated = true},
                {.name = "--strict", .help = "Exit with code 10 for warnings as well as errors"}}),
           .run = &WithCluster<&RunMigrateCheck>}};
}

}  // namespace kronika::cmd

// See bucket_restore.h.
#include "cmd/kronika/tools/bucket_restore.h"

#include "base/objects/s3_client.h"
#include "base/plural.h"
#include "base/text/name_list.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kronika/storage/bucket_arguments.h"
#include "services/backup/bucket/bucket_backup.h"
#include "services/backup/bucket/restore_plan.h"
#include "services/backup/bucket/survey_names.h"
#include "services/backup/restore.h"

namespace kronika::cmd {
namespace {

using backup::AgeOf;
using backup::RestorePlan;

class S3Bucket final : public backup::Bucket {
 public:
  explicit S3Bucket(S3Options options) : client_(Patient(std::move(options))) {}

  Status Put(const std::string& key, Slices body) override { return client_.Put(key, body); }
  Status Delete(const std::string& key) override { return client_.Delete(key); }
  Result<Slice> Get(const std::string& key, ByteRange range) const override {
    return client_.Get(key, range);
  }
  Result<ObjectPage> List(const ListRequest& request) const override {
    return client_.List(request);
  }
  std::string location() const override { return client_.location(); }

 private:
  // A backup of hours cannot be resumed, so it has to outlast a restart of the store.
  static S3Options Patient(S3Options options) {
    options.waits_out_outages = true;
    return options;
  }

  mutable S3Client client_;
};

Result<backup::UploadChoices> ReadUploadChoices(const Arguments& arguments) {
  backup::UploadChoices out{.copies = arguments.Has("--copy"),
                            .newest_offsets = arguments.Has("--newest-offsets")};
  if (arguments.Has("--generation")) {
    KRONIKA_ASSIGN(out.generation_max, ReadNumber(arguments, "--generation", {1, UINT32_MAX}));
  }
  if (arguments.Has("--survey")) {
    KRONIKA_ASSIGN(out.survey, ReadNumber(arguments, "--survey", {1, INT64_MAX}));
  }
  if (!arguments.Has("--from-cluster")) return out;
  const auto id = Uuid::Parse(arguments.Text("--from-cluster"));
  if (!id) return Fail(ErrorCode::kInvalidArgument, id.error().text, "--from-cluster");
  out.cluster = *id;
  return out;
}

// A backup's prefix may have become a cluster's storage_url later.
Status WarnOfUploads(const backup::Bucket& bucket, CopyReport& report) {
  KRONIKA_ASSIGN(const auto clusters, backup::ListAllSurveys(bucket));
  for (const auto& [id, surveys] : clusters) {
    report.Warn(
        fmt::format("this restores the backup in {0}. The uploads of cluster {1} (last metadata "
                    "backup {2} ago) are there too: --from-cluster={1} restores those",
                    bucket.location(), id.ToString(), AgeOf(surveys.back().name.taken_ms)));
  }
  return {};
}

void TellPartitions(const RestorePlan& plan) {
  Table table({{"TOPIC", "topic"},
               {"PARTITION", "partition", CellKind::kNumber},
               {"START", "start", CellKind::kNumber},
               {"END", "end", CellKind::kNumber},
               {"AGE-OF-END", "age"},
               {"LOST", "lost", CellKind::kNumber},
               {"RECORDS", "records"}});
  std::int64_t lost = 0;
  for (const backup::PartitionPlan& each : plan.partitions) {
    const bool empty = each.start == each.end;
    table.Add({each.where.topic, std::to_string(each.where.partition), std::to_string(each.start),
               std::to_string(each.end), empty ? "-" : AgeOf(each.youngest_ms),
               std::to_string(each.lost),
               empty          ? "none"
               : each.adopted ? "adopted"
                              : "copied"});
    lost += each.lost;
  }
  const auto with_holes =
      std::ranges::count_if(plan.partitions, &backup::PartitionPlan::lacks_objects);
  std::fputs(table.ToText().c_str(), stderr);
  PrintMessage(
      fmt::format("the metadata backup of cluster {} was taken {} ago; {} of the offsets that it "
                  "had then cannot be restored{}",
                  plan.contents.cluster_id, AgeOf(plan.contents.taken_ms), lost,
                  with_holes == 0 ? ""
                                  : fmt::format(", besides the objects that are missing inside {}",
                                                Plural(with_holes, "partition"))));
}

void TellGroups(const RestorePlan& plan) {
  if (plan.contents.groups.empty() && plan.contents.share_groups.empty()) return;
  if (plan.behind.empty())
    return PrintMessage("group offsets are restored from that metadata backup");
  PrintMessage(
      fmt::format("the groups {}, since their later output may be missing in {}; with "
                  "--newest-offsets they reprocess less, and may skip input whose output is lost",
                  plan.offsets_ms ? "get their offsets from " + AgeOf(*plan.offsets_ms) + " ago"
                                  : "begin at the starts of the logs",
                  FirstNames(plan.behind)));
}

Result<Table> SurveyTable(const backup::Bucket& bucket, const std::optional<Uuid>& only) {
  Table table({{"CLUSTER", "cluster"},
               {"SURVEY", "survey", CellKind::kNumber},
               {"AGE", "age"},
               {"CLAIM", "claim", CellKind::kNumber},
               {"GENERATION", "generation", CellKind::kNumber},
               {"TOPICS", "topics", CellKind::kNumber},
               {"OFFSETS", "offsets", CellKind::kNumber},
               {"TAKEN-MS", "taken_ms", CellKind::kNumber, ShownIn::kWide}});
  KRONIKA_ASSIGN(const auto clusters, backup::ListAllSurveys(bucket));
  for (const auto& [id, surveys] : clusters) {
    if (only && id != *only) continue;
    for (const backup::ListedSurvey& listed : surveys) {
      const auto survey = ReadSurvey(bucket, listed);
      if (!survey && !backup::IsOfOneObject(survey.error())) return std::unexpected(survey.error());
      if (!survey) {
        PrintMessage("warning: a metadata backup cannot be read: " + survey.error().Describe());
        continue;
      }
      std::int64_t offsets = 0;
      for (const auto& topic : survey->contents.topics) offsets += topic.CountOffsets();
      const backup::SurveyName& name = listed.name;
      table.Add({id.ToString(), std::to_string(name.number), AgeOf(name.taken_ms),
                 std::to_string(name.history.claim), std::to_string(name.history.generation),
                 std::to_string(survey->topics.size()), std::to_string(offsets),
                 std::to_string(name.taken_ms)});
    }
  }
  if (!table.empty()) return table;
  return Fail(ErrorCode::kNotFound,
              "no metadata backup was found: check the prefix and --from-cluster",
              bucket.location());
}

}  // namespace

int ShowSurveys(const Arguments& arguments) {
  const auto format = ParseFormat(arguments.Text(kFormatOption.name));
  if (!format) return UsageError(format.error());
  const auto uploads = ReadUploadChoices(arguments);
  if (!uploads) return UsageError(uploads.error());
  const auto options = BucketOf(arguments, arguments.Text("FOLDER"), kNodeFileFlag);
  if (!options) return UsageError(options.error());
  const auto table = SurveyTable(S3Bucket(*options), uploads->cluster);
  if (!table) return OperationError(table.error());
  Print(*format, *table);
  return kExitOk;
}

bool NamesBucket(const Arguments& arguments) {
  return arguments.Text("FOLDER").starts_with("s3://");
}

Result<backup::Outcomes> BackUpToBucket(const Arguments& arguments, const backup::BackupTask& task,
                                        client::Cluster& cluster, CopyReport& report) {
  KRONIKA_ASSIGN(auto options, BucketOf(arguments, task.folder, kNodeFileFlag));
  S3Bucket bucket(std::move(options));
  return backup::TakeBackup(cluster, bucket, task, report);
}

Result<backup::Outcomes> RestoreFromBucket(const Arguments& arguments,
                                           backup::RestoreChoices choices, client::Cluster& cluster,
                                           CopyReport& report) {
  KRONIKA_ASSIGN(const auto uploads, ReadUploadChoices(arguments));
  KRONIKA_ASSIGN(auto options, BucketOf(arguments, arguments.Text("FOLDER"), kNodeFileFlag));
  const S3Bucket bucket(std::move(options));
  if (!uploads.cluster && !uploads.survey) {
    KRONIKA_ASSIGN(auto contents, backup::FindBackup(bucket));
    if (contents) {
      KRONIKA_TRY(WarnOfUploads(bucket, report));
      return backup::Restore(cluster, std::move(*contents), choices, report);
    }
  }
  KRONIKA_ASSIGN(auto plan, backup::PlanRestore(cluster, bucket, choices, uploads, report));
  report.Finish();
  TellPartitions(plan);
  TellGroups(plan);
  if (!plan.users.empty()) {
    PrintMessage(
        fmt::format("the bucket stores no passwords; use `kronika user create` for any of these "
                    "users that this cluster lacks: {}",
                    fmt::join(plan.users, ", ")));
  }
  if (std::ranges::any_of(plan.partitions, &backup::PartitionPlan::adopted)) {
    KRONIKA_TRY(backup::CheckBrokersUseBucket(cluster, bucket, report));
    PrintMessage(fmt::format(
        "the restored topics use the source cluster's objects in place, without copying them. Once "
        "this cluster has claimed cluster {}, even for an earlier restore, retention and topic "
        "deletion here delete those objects. If that cluster is permanently gone, run `kronika "
        "storage claim` after the restore; after a rehearsal, do not",
        plan.contents.cluster_id));
  }
  choices.users_come_later = true;
  plan.contents.is_incomplete = plan.has_unrequested_loss;
  return backup::Restore(cluster, std::move(plan.contents), choices, report);
}

}  // namespace kronika::cmd

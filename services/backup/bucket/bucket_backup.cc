// See bucket_backup.h.
#include "services/backup/bucket/bucket_backup.h"

#include "base/crc32c.h"
#include "services/backup/formats/manifest.h"
#include "services/backup/topic_copier.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

constexpr std::size_t kObjectBytes = 32 << 20;
constexpr auto kManifestKey = "manifest";
constexpr auto kDryRunKey = "dry-run";

// The objects that this run has written, or may have.
class WrittenObjects final : public LogStore {
 public:
  explicit WrittenObjects(Bucket& bucket) : bucket_(bucket) {}

  Result<std::unique_ptr<LogSink>> Create(const std::string& name) override;
  void Remove(const std::string& name) override {
    IgnoreError(DeleteUnder(name + "/"), "no manifest names them");
  }

  Status Put(const std::string& key, std::string_view bytes) {
    keys_.insert(key);
    return bucket_.Put(key, {Slice::CopyOf(bytes)});
  }
  Status DeleteUnder(const std::string& prefix) {
    for (auto key = keys_.lower_bound(prefix); key != keys_.end() && key->starts_with(prefix);
         key = keys_.erase(key))
      KRONIKA_TRY(bucket_.Delete(*key));
    return {};
  }
  // The manifest goes first, so that it does not outlive its segments.
  Status DeleteAll() {
    if (keys_.erase(kManifestKey) > 0) KRONIKA_TRY(bucket_.Delete(kManifestKey));
    return DeleteUnder("");
  }

 private:
  Bucket& bucket_;
  std::set<std::string> keys_;
};

class ObjectWriter final : public LogSink {
 public:
  ObjectWriter(WrittenObjects& objects, std::string folder)
      : objects_(objects), log_{std::move(folder)} {}

  Status Begin(std::int64_t start) override {
    log_.start = start;
    log_.segments.clear();
    unwritten_.clear();
    return objects_.DeleteUnder(log_.folder + "/");
  }

  Status Append(const Batch& batch) override {
    if (unwritten_.empty()) log_.segments.push_back({batch.header.base_offset});
    unwritten_ += batch.bytes.text();
    return unwritten_.size() < kObjectBytes ? Status() : Flush();
  }

  Status Suspend() override {
    if (!unwritten_.empty()) KRONIKA_TRY(Flush());
    unwritten_.shrink_to_fit();
    return {};
  }

  Result<StoredLog> Finish(std::int64_t end) override {
    KRONIKA_TRY(Suspend());
    log_.end = end;
    return log_;
  }

 private:
  Status Flush() {
    StoredSegment& segment = log_.segments.back();
    segment.bytes = unwritten_.size();
    segment.crc = crc32c::Value(AsBytes(unwritten_));
    KRONIKA_TRY(objects_.Put(PathOfSegment(log_.folder, segment.base_offset), unwritten_));
    unwritten_.clear();
    return {};
  }

  WrittenObjects& objects_;
  StoredLog log_;
  std::string unwritten_;
};

Result<std::unique_ptr<LogSink>> WrittenObjects::Create(const std::string& name) {
  return std::make_unique<ObjectWriter>(*this, name);
}

RemoteLog SegmentsIn(const Bucket& bucket, const std::string& folder, const StoredLog& log) {
  return {.open = [&bucket, folder, segments = log.segments](std::size_t at) {
    const std::string key = PathOfSegment(folder, segments[at].base_offset);
    const auto download = [&bucket, key](std::uint64_t position, std::uint64_t bytes) {
      return bucket.Get(key, {position, bytes});
    };
    return SegmentReader(bucket.UrlOf(key), segments[at].bytes, download);
  }};
}

Status CheckPrefixIsEmpty(const Bucket& bucket) {
  return bucket.ForEach("", [&](const ListedObject& object) -> Status {
    if (object.key == kDryRunKey) return {};
    return Fail(
        ErrorCode::kAlreadyExists,
        "the prefix is not empty, and a backup never overwrites objects: specify a new prefix",
        bucket.location());
  });
}

// A backup needs no permission to delete, so the object may stay.
Status TryWriting(Bucket& bucket, Watcher& watcher) {
  KRONIKA_TRY(bucket.Put(kDryRunKey, {Slice::CopyOf("Written by kronika backup --dry-run.\n")}));
  if (const Status deleted = bucket.Delete(kDryRunKey); !deleted)
    watcher.Warn("the dry run's test object stays in the bucket: " + deleted.error().Describe());
  return {};
}

}  // namespace

Result<Outcomes> TakeBackup(client::Cluster& cluster, Bucket& bucket, const BackupTask& task,
                            Watcher& watcher) {
  KRONIKA_TRY(CheckPrefixIsEmpty(bucket));
  if (task.dry_run) KRONIKA_TRY(TryWriting(bucket, watcher));
  if (task.dry_run) return PlanBackup(cluster, task.scope, watcher);
  KRONIKA_ASSIGN(auto survey, SurveyCluster(cluster, task.scope, watcher));
  WrittenObjects objects(bucket);
  Status done = CopyTopics(cluster, task.scope, survey, objects, watcher);
  if (done) done = objects.Put(kManifestKey, EncodeManifest(survey.contents));
  if (done) return OutcomesOf(survey.contents);
  if (const Status removed = objects.DeleteAll(); !removed)
    watcher.Warn(
        "objects of the unfinished backup may be left in the bucket; delete them manually: " +
        removed.error().Describe());
  return std::unexpected(std::move(done).error());
}

Result<std::optional<Contents>> FindBackup(const Bucket& bucket) {
  KRONIKA_ASSIGN(const auto page, bucket.List({.prefix = kManifestKey, .keys_max = 1}));
  if (page.objects.empty() || page.objects.front().key != kManifestKey) return std::nullopt;
  KRONIKA_ASSIGN(const auto manifest, bucket.GetWhole(page.objects.front(), kManifestBytesMax));
  KRONIKA_ASSIGN(auto out, DecodeManifest(manifest.text(), bucket.location()));
  for (StoredTopic& topic : out.topics) {
    for (std::int32_t number = 0; StoredLog& log : topic.partitions) {
      log.remote = std::make_shared<RemoteLog>(
          SegmentsIn(bucket, wal::PartitionDirectory(topic.name, number++), log));
    }
  }
  return out;
}

}  // namespace kronika::backup

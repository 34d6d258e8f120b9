// See bucket_backup.h.
#include "cmd/services/backup/bucket/bucket_backup.h"

#include "base/crc32c.h"
#include "cmd/services/backup/copy.h"
#include "cmd/services/backup/formats/manifest.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

constexpr std::size_t kObjectBytes = 32 << 20;
constexpr auto kManifestKey = "manifest";

// The objects that this run has written, or may have.
class WrittenObjects {
 public:
  explicit WrittenObjects(Bucket& bucket) : bucket_(bucket) {}

  std::size_t count() const { return keys_.size(); }
  Status Put(std::string key, std::string_view bytes) {
    return bucket_.Put(keys_.emplace_back(std::move(key)), {Slice::CopyOf(bytes)});
  }
  // The last one goes first, so that no manifest outlives its segments.
  Status KeepFirst(std::size_t count) {
    for (; keys_.size() > count; keys_.pop_back()) KRONIKA_TRY(bucket_.Delete(keys_.back()));
    return {};
  }

 private:
  Bucket& bucket_;
  std::vector<std::string> keys_;
};

class ObjectWriter final : public LogSink {
 public:
  ObjectWriter(WrittenObjects& objects, std::string folder)
      : objects_(objects), objects_before_(objects.count()), log_{std::move(folder)} {}

  Status Begin(std::int64_t start) override {
    log_.start = start;
    log_.segments.clear();
    unwritten_.clear();
    return objects_.KeepFirst(objects_before_);
  }

  Status Append(const Batch& batch) override {
    if (unwritten_.empty()) log_.segments.push_back({batch.header.base_offset});
    unwritten_ += batch.bytes.text();
    return unwritten_.size() < kObjectBytes ? Status() : Flush();
  }

  Result<StoredLog> Finish(std::int64_t end) override {
    if (!unwritten_.empty()) KRONIKA_TRY(Flush());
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
  const std::size_t objects_before_;
  StoredLog log_;
  std::string unwritten_;
};

RemoteLog SegmentsIn(const Bucket& bucket, const std::string& folder, const StoredLog& log) {
  return {.open = [&bucket, folder, segments = log.segments](std::size_t at) {
    const std::string key = PathOfSegment(folder, segments[at].base_offset);
    const auto download = [&bucket, key](std::uint64_t position, std::uint64_t bytes) {
      return bucket.Get(key, {position, bytes});
    };
    return SegmentReader(bucket.UrlOf(key), segments[at].bytes, download);
  }};
}

}  // namespace

Result<Outcomes> TakeBackup(client::Cluster& cluster, Bucket& bucket, const BackupTask& task,
                            Watcher& watcher) {
  KRONIKA_ASSIGN(const bool used, bucket.HasAny(""));
  if (used) {
    return Fail(
        ErrorCode::kAlreadyExists,
        "the prefix is not empty, and a backup never overwrites objects: specify a new prefix",
        bucket.location());
  }
  KRONIKA_ASSIGN(auto survey, SurveyCluster(cluster, task.scope, watcher));
  if (task.dry_run) return OutcomesOf(survey.contents);
  WrittenObjects objects(bucket);
  const auto copy = [&](Leaders& leaders, StoredTopic& topic, client::Moment until) -> Status {
    const std::size_t before = objects.count();
    for (std::int32_t number = 0; StoredLog & log : topic.partitions) {
      ObjectWriter writer(objects, wal::PartitionDirectory(topic.name, number));
      auto copied = CopyPartition(leaders, {topic, number++, until}, writer);
      if (leaders.topic_deleted()) IgnoreError(objects.KeepFirst(before), "no manifest names them");
      KRONIKA_ASSIGN(log, std::move(copied));
    }
    return {};
  };
  Status done = CopyTopics(cluster, task.scope, survey, watcher, copy);
  if (done) done = objects.Put(kManifestKey, EncodeManifest(survey.contents));
  if (done) return OutcomesOf(survey.contents);
  if (const Status removed = objects.KeepFirst(0); !removed)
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
    for (std::int32_t number = 0; StoredLog & log : topic.partitions) {
      log.remote = std::make_shared<RemoteLog>(
          SegmentsIn(bucket, wal::PartitionDirectory(topic.name, number++), log));
    }
  }
  return out;
}

}  // namespace kronika::backup

// See kafka_offsets.h.
#include "services/backup/formats/kafka_offsets.h"

#include <utility>

#include "proto/kafka/offset_commit_key.h"
#include "proto/kafka/offset_commit_value.h"
#include "proto/kafka/share_group_metadata_key.h"
#include "proto/kafka/versioned.h"
#include "services/backup/formats/segment_reader.h"
#include "wal/marker.h"

namespace kronika::backup {
namespace {

using Key = std::pair<std::string, client::TopicPartition>;
struct Commit {
  std::int64_t at = -1;                          // the record's offset: the latest one counts
  std::optional<client::CommittedOffset> value;  // none: it was removed
};
using Commits = std::map<Key, Commit>;

// Records about members and assignments are passed over. Keys of types 0 and 1 are alike.
Status TakeRecord(const wal::RecordView& record, Commits& commits) {
  const Slice bytes = Slice::CopyOf(record.key.value_or(Bytes{}));
  const auto type = kafka::LeadingNumber(bytes);
  if (!type || *type < 0 || *type > kafka::OffsetCommitKey::kRecordType) return {};
  KRONIKA_ASSIGN(const auto key, kafka::OffsetCommitKey::Decode(bytes.Sub(2, bytes.size() - 2), 0));
  Commit& commit = commits[{std::string(key.group), {std::string(key.topic), key.partition}}];
  commit = {.at = record.offset};
  if (!record.value) return {};
  KRONIKA_ASSIGN(const auto value,
                 kafka::DecodeVersioned<kafka::OffsetCommitValue>(Slice::CopyOf(*record.value)));
  commit.value = {.offset = value.offset, .metadata = std::string(value.metadata)};
  return {};
}

// Kafka's ShareGroupStatePartitionMetadata, whose key is the group's id, too. A group that was made
// by a reset of its offsets has no other record.
constexpr std::int16_t kSharePartitionsRecord = 15;

Status TakeShareGroup(const wal::RecordView& record, std::set<std::string>& groups) {
  const Slice bytes = Slice::CopyOf(record.key.value_or(Bytes{}));
  const std::int16_t type = kafka::LeadingNumber(bytes).value_or(-1);
  if (type != kafka::ShareGroupMetadataKey::kRecordType && type != kSharePartitionsRecord)
    return {};
  KRONIKA_ASSIGN(const auto key,
                 kafka::ShareGroupMetadataKey::Decode(bytes.Sub(2, bytes.size() - 2), 0));
  if (record.value) {
    groups.emplace(key.group_id);
  } else {
    groups.erase(std::string(key.group_id));
  }
  return {};
}

class OffsetsReplay {
 public:
  Status Take(const Batch& batch) {
    const wal::BatchHeader& header = batch.header;
    if (header.record_count == 0) return {};
    if (header.control()) return TakeMarker(batch);
    Commits& into = header.transactional() ? pending_[header.producer_id] : commits_;
    Status taken;
    KRONIKA_TRY(
        client::ReadRecords(batch.bytes, 0, [&](const auto&, const wal::RecordView& record) {
          if (taken) taken = TakeRecord(record, into);
          if (taken) taken = TakeShareGroup(record, share_groups_);
        }));
    return taken;
  }

  void AddTo(KafkaGroups& groups) const {
    groups.share_groups.insert(share_groups_.begin(), share_groups_.end());
    for (const auto& [key, commit] : commits_) {
      if (commit.value && commit.value->offset >= 0)
        groups.committed[key.first][key.second] = *commit.value;
    }
  }

 private:
  Status TakeMarker(const Batch& batch) {
    KRONIKA_ASSIGN(const auto marker, wal::ParseMarker(batch.bytes.bytes(), batch.header));
    const auto ended = pending_.extract(batch.header.producer_id);
    if (!ended || !marker.commit) return {};
    for (const auto& [key, commit] : ended.mapped()) {
      if (Commit& present = commits_[key]; present.at < commit.at) present = commit;
    }
    return {};
  }

  Commits commits_;
  std::set<std::string> share_groups_;
  std::map<std::int64_t, Commits> pending_;  // by producer id
};

}  // namespace

Status ReadKafkaOffsets(const StoredLog& log, KafkaGroups& groups, Watcher& watcher) {
  OffsetsReplay replay;
  for (LogReader reader(log);;) {
    KRONIKA_ASSIGN(const auto batch, reader.Next());
    if (!batch) break;
    KRONIKA_TRY(watcher.Passed(batch->bytes.size(), 0));
    if (const Status taken = replay.Take(*batch); !taken) {
      return Fail(taken.error().code, taken.error().text + "; use --no-groups to skip the groups",
                  log.folder);
    }
  }
  replay.AddTo(groups);
  return {};
}

}  // namespace kronika::backup

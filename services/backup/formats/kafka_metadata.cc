// See kafka_metadata.h.
#include "services/backup/formats/kafka_metadata.h"

#include <utility>

#include "proto/kafka/constants.h"
#include "proto/kafka/wire.h"
#include "services/backup/formats/segment_reader.h"
#include "services/backup/formats/words.h"

namespace kronika::backup {
namespace {

enum RecordType : std::uint8_t {
  kTopic = 2,
  kPartition = 3,
  kConfig = 4,
  kPartitionChange = 5,
  kRemoveTopic = 9
};
constexpr std::uint32_t kReplicasTag = 2;  // of a PartitionChangeRecord
constexpr std::uint32_t kFrameVersion = 1;
constexpr kafka::Shape kNullable{true, true};

class MetadataReplay {
 public:
  // Its records from the offset `from` on.
  Status Take(const Batch& batch, std::int64_t from) {
    if (batch.header.control()) return {};
    bool readable = true;
    const auto take = [&](const wal::BatchHeader&, const wal::RecordView& record) {
      kafka::Reader in(record.value.value_or(Bytes{}));
      readable = readable && in.UnsignedVarint() == kFrameVersion && TakeRecord(in);
    };
    KRONIKA_TRY(client::ReadRecords(batch.bytes, from, take));
    if (readable) return {};
    return Fail(ErrorCode::kCorruption, "a record of Kafka's metadata cannot be read");
  }

  KafkaMetadata Finish() { return std::move(out_); }

 private:
  bool TakeRecord(kafka::Reader& in) {
    const std::uint32_t type = in.UnsignedVarint();
    in.UnsignedVarint();  // its version
    if (type == kTopic) {
      const std::string name(in.Text(true));
      const Uuid id = in.Id();
      out_.topics[name] = {id};
      names_[id] = name;
    } else if (type == kPartition) {
      const auto number = in.Int<std::int32_t>();
      KafkaTopic* topic = Find(names_[in.Id()]);
      if (topic != nullptr) topic->replicas[number] = in.ArraySize(kNullable).value_or(0);
    } else if (type == kPartitionChange) {
      TakePartitionChange(in);
    } else if (type == kConfig) {
      TakeConfig(in);
    } else if (type == kRemoveTopic) {
      if (auto name = names_.extract(in.Id())) out_.topics.erase(name.mapped());
    }
    return in.ok();
  }

  // Each field that has changed is a tagged one.
  void TakePartitionChange(kafka::Reader& in) {
    const auto number = in.Int<std::int32_t>();
    KafkaTopic* topic = Find(names_[in.Id()]);
    in.Tags([&](std::uint32_t tag) {
      if (tag != kReplicasTag) return false;
      const auto count = in.ArraySize(kNullable);
      in.Take(count.value_or(0) * sizeof(std::int32_t));
      if (count && topic != nullptr) topic->replicas[number] = *count;
      return true;
    });
  }

  void TakeConfig(kafka::Reader& in) {
    const auto resource = in.Int<std::int8_t>();
    const std::string owner(in.Text(true));
    const std::string name(in.Text(true));
    const auto value = in.NullableText(kNullable);
    KafkaTopic* topic = resource == kafka::kTopicResource ? Find(owner) : nullptr;
    if (topic == nullptr && (resource != kafka::kBrokerResource || !owner.empty())) return;
    ConfigMap& configs = topic != nullptr ? topic->configs : out_.broker_defaults;
    if (value) {
      configs[name] = *value;
    } else {
      configs.erase(name);
    }
  }

  KafkaTopic* Find(const std::string& name) {
    const auto found = out_.topics.find(name);
    return found == out_.topics.end() ? nullptr : &found->second;
  }

  KafkaMetadata out_;
  std::map<Uuid, std::string> names_;
};

Status TakeAll(auto& reader, std::int64_t from, MetadataReplay& replay) {
  while (true) {
    KRONIKA_ASSIGN(const auto batch, reader.Next());
    if (!batch) return {};
    KRONIKA_TRY(replay.Take(*batch, from));
  }
}

// A snapshot is named "<the offset that it reaches>-<epoch>.checkpoint".
Result<KafkaMetadata> ReadLog(const StoredLog& log) {
  KRONIKA_ASSIGN(const auto names, ListNames(log.folder));
  std::string snapshot;
  std::int64_t from = 0;
  for (const std::string& name : names) {
    Words parts(name, '-');
    const auto offset = parts.Number<std::int64_t>();
    if (!parts.ok() || !name.ends_with(".checkpoint") || offset <= from) continue;
    snapshot = name;
    from = offset;
  }
  if (log.start > from)
    return Fail(ErrorCode::kCorruption,
                "its snapshot is missing, so Kafka's metadata log is incomplete", log.folder);
  MetadataReplay replay;
  if (!snapshot.empty()) {
    KRONIKA_ASSIGN(auto reader, SegmentReader::Open(log.folder + "/" + snapshot));
    KRONIKA_TRY(TakeAll(reader, 0, replay));
  }
  LogReader reader(log);
  KRONIKA_TRY(TakeAll(reader, from, replay));
  return replay.Finish();
}

}  // namespace

Result<std::optional<KafkaMetadata>> ReadKafkaMetadata(
    std::span<const KafkaDirectory> directories) {
  KRONIKA_ASSIGN(const auto replica, FindBestReplica(directories, {"__cluster_metadata", 0}, {}));
  if (!replica) return std::nullopt;
  auto out = ReadLog(replica->log);
  if (out) return std::move(*out);
  if (out.error().where.empty()) out.error().where = replica->log.folder;
  return std::unexpected(std::move(out).error());
}

}  // namespace kronika::backup

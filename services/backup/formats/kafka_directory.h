// KafkaDirectory: one log directory of a stopped Apache Kafka, an entry of its `log.dirs`.
//
// One thread at a time; blocks. Nothing is written. While the object lives, it holds the
// directory's `.lock`, if there is one. Source: Kafka's LogManager and LogLoader.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "services/backup/formats/contents.h"
#include "services/backup/formats/files.h"

namespace kronika::backup {

// One broker's copy of a partition.
struct KafkaReplica {
  StoredLog log;                     // without a torn tail
  std::int32_t last_epoch = -1;      // of its last batch
  std::int64_t high_watermark = -1;  // as last noted; -1: not at all
  std::int64_t noted_start = -1;     // likewise; below log.start if tiered storage has the rest
  std::uint64_t torn_bytes = 0;
};

class KafkaDirectory {
 public:
  // kBusy: Kafka runs on it.
  static Result<KafkaDirectory> Open(const std::string& path);

  const std::string& path() const { return path_; }
  // Not those whose folders end in -delete, -future or -stray.
  const std::set<client::TopicPartition>& partitions() const { return partitions_; }
  std::string FolderOf(const client::TopicPartition& partition) const;
  // Zero: the folder names none.
  Result<Uuid> ReadTopicId(const client::TopicPartition& partition) const;
  // Reads the last segment. kCorruption: it is damaged in a way that no crash explains.
  Result<KafkaReplica> ReadReplica(const client::TopicPartition& partition) const;

 private:
  using Checkpoint = std::map<client::TopicPartition, std::int64_t>;
  Status FindEnd(const client::TopicPartition& partition, KafkaReplica& replica) const;

  std::string path_;
  Descriptor lock_;
  bool stopped_cleanly_ = false;
  std::set<client::TopicPartition> partitions_;
  Checkpoint log_starts_, high_watermarks_, recovery_points_;
};

Result<std::vector<KafkaDirectory>> OpenKafkaDirectories(std::span<const std::string> paths);

// The copy that Kafka's last leader had: the latest epoch, then the most records. Folders of
// another topic than `id` do not count, unless that is zero. None: no directory has the partition.
Result<std::optional<KafkaReplica>> FindBestReplica(std::span<const KafkaDirectory> directories,
                                                    const client::TopicPartition& partition,
                                                    Uuid id);

}  // namespace kronika::backup

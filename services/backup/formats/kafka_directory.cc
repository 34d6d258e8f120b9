// See kafka_directory.h.
#include "services/backup/formats/kafka_directory.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "services/backup/formats/segment_reader.h"
#include "services/backup/formats/words.h"
#include "wal/log/segment/names.h"

namespace kronika::backup {
namespace {

using client::TopicPartition;

constexpr std::size_t kTextBytesMax = 256 << 20;

bool IsMissing(const auto& result) {
  return !result && result.error().code == ErrorCode::kNotFound;
}

// Java locks a file with fcntl. A clean stop removes the file.
Result<Descriptor> Lock(const std::string& directory) {
  const std::string path = directory + "/.lock";
  auto file = OpenToRead(path);
  if (IsMissing(file)) return Descriptor();
  if (!file) return std::unexpected(std::move(file).error());
  struct flock whole{};
  whole.l_type = F_RDLCK;
  if (::fcntl(file->descriptor.get(), F_OFD_SETLK, &whole) == 0) return std::move(file->descriptor);
  if (errno != EAGAIN && errno != EACCES) return SystemFailure(path);
  return Fail(ErrorCode::kBusy, "Kafka is running on this directory: stop it first", directory);
}

// "0", the number of lines, then "topic partition offset" each.
Status ReadCheckpoint(const std::string& path, std::map<TopicPartition, std::int64_t>& out) {
  const auto text = ReadText(path, kTextBytesMax);
  if (IsMissing(text) || (text && text->empty())) return {};
  if (!text) return std::unexpected(text.error());
  Words lines(*text, '\n');
  if (lines.Number<int>() != 0) lines.Refuse();
  for (auto left = lines.Number<std::size_t>(); left > 0 && lines.ok(); --left) {
    Words words(lines.Word());
    const TopicPartition partition{std::string(words.Word()), words.Number<std::int32_t>()};
    out[partition] = words.Number<std::int64_t>();
    if (!words.ok()) lines.Refuse();
  }
  if (lines.ok()) return {};
  return Fail(ErrorCode::kCorruption, "the file is corrupt, or is not a Kafka checkpoint", path);
}

std::optional<TopicPartition> ParseFolderName(std::string_view name) {
  const std::size_t dash = name.rfind('-');
  if (dash == std::string_view::npos) return std::nullopt;
  Words number(name.substr(dash + 1));
  TopicPartition out{std::string(name.substr(0, dash)), number.Number<std::int32_t>()};
  const bool is_one = number.ok() && IsTopicName(out.topic) && out.Describe() == name;
  return is_one ? std::optional(std::move(out)) : std::nullopt;
}

std::int64_t OffsetIn(const auto& checkpoint, const TopicPartition& partition) {
  const auto found = checkpoint.find(partition);
  return found == checkpoint.end() ? -1 : found->second;
}

Result<std::vector<StoredSegment>> ListSegments(const std::string& folder) {
  KRONIKA_ASSIGN(const auto names, ListNames(folder));
  std::vector<StoredSegment> out;
  for (const std::string& name : names) {
    if (name.ends_with(".swap")) {
      return Fail(ErrorCode::kCorruption,
                  "Kafka stopped while replacing segments: start it, and stop it cleanly", folder);
    }
    const auto base = wal::ParseSegmentFileName(name);
    if (!base || name != wal::SegmentFileName(*base, wal::SegmentFile::kLog)) continue;
    KRONIKA_ASSIGN(const auto file, OpenToRead(PathOfSegment(folder, *base)));
    out.push_back({*base, file.bytes});
  }
  return out;
}

}  // namespace

Result<KafkaDirectory> KafkaDirectory::Open(const std::string& path) {
  KRONIKA_ASSIGN(const auto names, ListNames(path));
  KRONIKA_ASSIGN(auto lock, Lock(path));
  KafkaDirectory out;
  out.path_ = path;
  out.lock_ = std::move(lock);
  out.stopped_cleanly_ = std::ranges::count(names, ".kafka_cleanshutdown") > 0;
  for (const std::string& name : names) {
    if (auto partition = ParseFolderName(name)) out.partitions_.insert(std::move(*partition));
  }
  if (std::ranges::count(names, "meta.properties") == 0) {
    return Fail(ErrorCode::kInvalidArgument,
                "the directory has no meta.properties: specify an entry of Kafka's log.dirs", path);
  }
  KRONIKA_TRY(ReadCheckpoint(path + "/log-start-offset-checkpoint", out.log_starts_));
  KRONIKA_TRY(ReadCheckpoint(path + "/replication-offset-checkpoint", out.high_watermarks_));
  KRONIKA_TRY(ReadCheckpoint(path + "/recovery-point-offset-checkpoint", out.recovery_points_));
  return out;
}

std::string KafkaDirectory::FolderOf(const TopicPartition& partition) const {
  return path_ + "/" + partition.Describe();
}

Result<Uuid> KafkaDirectory::ReadTopicId(const TopicPartition& partition) const {
  constexpr std::string_view kKey = "topic_id: ";
  const std::string path = FolderOf(partition) + "/partition.metadata";
  const auto text = ReadText(path, kTextBytesMax);
  if (IsMissing(text) || (text && text->empty())) return Uuid{};
  if (!text) return std::unexpected(text.error());
  for (Words lines(*text, '\n'); !lines.at_end();) {
    const std::string_view line = lines.Word();
    if (!line.starts_with(kKey)) continue;
    if (const auto id = Uuid::Parse(line.substr(kKey.size()))) return id;
  }
  return Fail(ErrorCode::kCorruption, "the file contains no topic id", path);
}

Result<KafkaReplica> KafkaDirectory::ReadReplica(const TopicPartition& partition) const {
  KafkaReplica out{.log = {FolderOf(partition)},
                   .high_watermark = OffsetIn(high_watermarks_, partition),
                   .noted_start = OffsetIn(log_starts_, partition)};
  StoredLog& log = out.log;
  KRONIKA_ASSIGN(log.segments, ListSegments(log.folder));
  if (!log.segments.empty()) {
    log.start = log.segments.front().base_offset;
    log.end = log.segments.back().base_offset;
  }
  log.start = std::max(log.start, out.noted_start);
  KRONIKA_TRY(FindEnd(partition, out));
  log.end = std::max(log.start, log.end);
  return out;
}

Status KafkaDirectory::FindEnd(const TopicPartition& partition, KafkaReplica& replica) const {
  StoredLog& log = replica.log;
  const auto last = std::ranges::find_if(log.segments.rbegin(), log.segments.rend(),
                                         [](const auto& each) { return each.bytes > 0; });
  if (last == log.segments.rend()) return {};
  KRONIKA_ASSIGN(auto reader,
                 SegmentReader::Open(PathOfSegment(log.folder, last->base_offset), last->bytes));
  auto batch = reader.Next();
  for (; batch && *batch; batch = reader.Next()) {
    log.end = std::max(log.end, (*batch)->header.next_offset());
    replica.last_epoch = (*batch)->header.leader_epoch;
  }
  if (batch) return {};
  // A crash tears only what Kafka had not synced.
  const bool torn = batch.error().code == ErrorCode::kCorruption && !stopped_cleanly_ &&
                    last == log.segments.rbegin() &&
                    log.end >= OffsetIn(recovery_points_, partition);
  if (!torn) return std::unexpected(batch.error());
  replica.torn_bytes = last->bytes - reader.position();
  last->bytes = reader.position();
  return {};
}

Result<std::vector<KafkaDirectory>> OpenKafkaDirectories(std::span<const std::string> paths) {
  std::vector<KafkaDirectory> out;
  for (const std::string& path : paths) {
    KRONIKA_ASSIGN(auto directory, KafkaDirectory::Open(path));
    out.push_back(std::move(directory));
  }
  return out;
}

Result<std::optional<KafkaReplica>> FindBestReplica(std::span<const KafkaDirectory> directories,
                                                    const TopicPartition& partition, Uuid id) {
  const auto rank = [](const KafkaReplica& each) {
    return std::pair(each.last_epoch, each.log.end);
  };
  std::optional<KafkaReplica> best;
  std::int64_t high_watermark = -1;
  for (const KafkaDirectory& directory : directories) {
    if (!directory.partitions().contains(partition)) continue;
    KRONIKA_ASSIGN(const auto own, directory.ReadTopicId(partition));
    if (!id.IsZero() && !own.IsZero() && own != id) continue;
    KRONIKA_ASSIGN(auto replica, directory.ReadReplica(partition));
    high_watermark = std::max(high_watermark, replica.high_watermark);
    // A log that retention emptied has no epoch, and may be the newest all the same.
    const bool has_no_epoch = best && std::min(best->last_epoch, replica.last_epoch) < 0;
    if (!best || (has_no_epoch ? replica.log.end > best->log.end : rank(replica) > rank(*best)))
      best = std::move(replica);
  }
  if (best) best->high_watermark = high_watermark;
  return best;
}

}  // namespace kronika::backup

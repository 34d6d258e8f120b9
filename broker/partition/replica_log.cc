// See replica_log.h.
#include "broker/partition/replica_log.h"

#include <algorithm>

#include "broker/partition/log_failure.h"
#include "wal/log/scrub/repair.h"

namespace kronika::broker {
namespace {

// 64 entries. Fewer are not worth two more disk writes in a checkpoint.
constexpr std::size_t kIndexWriteBytesMin = 512;
constexpr std::int64_t kTieredSegmentBytesMin = 16 << 20;
constexpr std::int64_t kTieredSegmentMsMin = 60'000;
constexpr std::uint64_t kTieredSegmentsPerDisk = 64;  // at least

// Keys fill a topic's partitions at the same rate. With one threshold all would write at once.
std::size_t ChunkBytesMinOf(GroupId group) {
  constexpr std::size_t kSpreadKib = 97;
  constexpr std::size_t kStrideKib = 60;  // keeps consecutive ids far apart
  return wal::LogOptions().chunk_bytes_min - ((group.value * kStrideKib % kSpreadKib) << 10);
}

// Only whole segments leave the disk, so they are no larger than what is to stay there.
wal::LogOptions FitToLocalRetention(wal::LogOptions options, const metadata::RemoteSettings& remote,
                                    const DiskState* disk) {
  std::int64_t bytes = remote.local_retention_bytes >= 0 ? remote.local_retention_bytes : INT64_MAX;
  if (const auto space = disk != nullptr ? disk->space() : std::nullopt) {
    const auto share = static_cast<std::int64_t>(space->total_bytes / kTieredSegmentsPerDisk);
    bytes = disk->RunsShort() ? 0 : std::min(bytes, share);
  }
  options.segment_bytes = static_cast<std::uint32_t>(
      std::min<std::int64_t>(options.segment_bytes, std::max(bytes, kTieredSegmentBytesMin)));
  if (remote.local_retention_ms >= 0) {
    options.segment_ms =
        std::min(options.segment_ms, std::max(remote.local_retention_ms, kTieredSegmentMsMin));
  }
  return options;
}

}  // namespace

wal::LogOptions ReplicaLog::options() const {
  const std::int64_t segment_ms =
      settings_.compacts ? std::min(settings_.segment_ms, settings_.compaction_lag_max_ms)
                         : settings_.segment_ms;
  const wal::LogOptions out{
      .segment_bytes = static_cast<std::uint32_t>(settings_.segment_bytes),
      .segment_ms = segment_ms,
      .index_interval_bytes = static_cast<std::uint32_t>(settings_.index_interval_bytes),
      .chunk_bytes_min = ChunkBytesMinOf(manifest_.group),
      .index_bytes_min = kIndexWriteBytesMin};
  const bool drops = settings_.remote.uploads && !settings_.compacts;
  return drops ? FitToLocalRetention(out, settings_.remote, disk()) : out;
}

void ReplicaLog::SetSettings(const metadata::TopicSettings& settings) {
  if (settings == settings_) return;
  settings_ = settings;
  if (local_) local_->SetOptions(options());
}

Status ReplicaLog::Load() {
  const bool none = manifest_.producers.empty();
  auto producers = none ? ProducerState() : ProducerState::Decode(manifest_.producers);
  // Without them, records of open transactions would be read as committed.
  if (!producers) return std::unexpected(std::move(producers).error());
  producers_ = std::move(*producers);
  KRONIKA_ASSIGN(shares_, ShareState::Decode(AsBytes(manifest_.shares)));
  KRONIKA_ASSIGN(mirror_, MirrorHistory::Decode(AsBytes(manifest_.mirror)));
  catalog_.Clear();
  if (!manifest_.catalog.empty()) {
    KRONIKA_ASSIGN(auto catalog, wal::Catalog::Decode(AsBytes(manifest_.catalog)));
    catalog_.Replace(std::move(catalog));
  }
  wal::Manifest kept{.group = manifest_.group,
                     .generation = manifest_.generation,
                     .incarnation = manifest_.incarnation,
                     .directory = manifest_.directory,
                     .log_start_offset = manifest_.log_start_offset,
                     .end_offset = manifest_.end_offset};
  local_ = std::make_unique<wal::PartitionLog>(
      wal::LogEnvironment{environment_->loop, environment_->files, environment_->open_files,
                          environment_->tail_cache, environment_->heavy_reads},
      options(), std::exchange(manifest_, std::move(kept)));
  return {};
}

void EncodeOptionalState(const ReplicaLog& log, wal::CheckpointState& state) {
  state.shares = log.shares().Encode();
  if (log.catalog()) state.catalog = log.catalog()->Encode();
  state.mirror = log.mirror().Encode();
}

wal::Catalog CopyCatalog(const ReplicaLog& log) {
  return log.catalog() ? *log.catalog().get()
                       : wal::Catalog{.start_offset = log.local_start_offset()};
}

void ReplicaLog::SetStart(std::int64_t offset) {
  local_->SetLogStart(offset);
  catalog_.Trim(offset);
}

// Retention may have deleted the beginning of an open transaction.
std::int64_t ReplicaLog::last_stable_offset() const {
  const auto first = producers_.first_unstable_offset();
  return first && local_ ? std::max(*first, local_->log_start_offset()) : high_watermark();
}

std::uint64_t ReplicaLog::bytes() const {
  if (local_) return local_->bytes();
  std::uint64_t out = 0;
  for (const auto& segment : manifest_.segments) out += segment.bytes;
  return out;
}

void ReplicaLog::RepairOrFence(const Error& error) {
  if (error.code != ErrorCode::kCorruption) return;
  if (environment_->repair && open_log() != nullptr && wal::LogRepair::FindDamage(*local_))
    return environment_->repair(manifest_.group);
  Fence(error);
}

void ReplicaLog::Fence(const Error& damage) {
  if (environment_->fence && !std::exchange(fenced_, true))
    environment_->fence(manifest_.group, damage);
}

void ReplicaLog::OnLogFailure(const Error& error) {
  const LogFailure failure = JudgeLogFailure(error);
  if (failure == LogFailure::kDamaged) RepairOrFence(error);
  if (failure != LogFailure::kFinal || !environment_->segments_failed) return;
  if (!std::exchange(told_failure_, true)) environment_->segments_failed(error);
}

}  // namespace kronika::broker

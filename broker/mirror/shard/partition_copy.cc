// See partition_copy.h.
#include "broker/mirror/shard/partition_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

constexpr Duration kCopyRetryMin = std::chrono::milliseconds(100);
constexpr Duration kCopyRetryMax = std::chrono::seconds(2);
// Batches that the log does not take give up their memory after this time.
constexpr Duration kCopyHoldMax = std::chrono::seconds(5);
// An idle source responds more often than this.
constexpr Duration kSourceSilence = std::chrono::seconds(2);
// Reports leave out a younger problem, such as a leader change at the source.
constexpr Duration kPassingProblemMax = std::chrono::seconds(10);
constexpr std::int64_t kNotedLagStepMs = 2000;
constexpr std::size_t kBatchesPerOffer = 512;
constexpr const char* kSourceDeniesTopic =
    "the source responds with TOPIC_AUTHORIZATION_FAILED; grant READ on the topic there";

std::int64_t WholeMilliseconds(Duration time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

std::string SourceErrorText(KafkaError error) {
  if (error == KafkaError::kTopicAuthorizationFailed) return kSourceDeniesTopic;
  return fmt::format("the source responds with {}: {}", kafka::Name(error), kafka::Text(error));
}

wal::BatchHeader HeaderOfFetched(const Slice& batch) {
  return wal::ParseBatchHeader(batch.bytes()).value_or(wal::BatchHeader());
}

bool LacksOffsets(const std::vector<Slice>& batches, std::int64_t from) {
  for (const Slice& batch : batches) {
    const wal::BatchHeader header = HeaderOfFetched(batch);
    if (header.next_offset() <= from) continue;
    if (header.base_offset > from || header.record_count <= header.last_offset_delta) return true;
    from = header.next_offset();
  }
  return false;
}

// When the copy last had all of the source's records. A reversed log did until the switch, even if
// its last batch is far older, or is an abort marker from long after it (safety rule M3).
std::int64_t LevelAtMs(const metadata::TopicMirror& mirror, std::int32_t partition,
                       const MirrorPosition& position) {
  const auto number = static_cast<std::size_t>(partition);
  if (mirror.switched_at_ms >= 0 && number < mirror.begins_at.size() &&
      position.copied_end == mirror.begins_at[number])
    return mirror.switched_at_ms;
  return position.behind_since_ms >= 0 ? position.behind_since_ms : position.copied_at_ms;
}

}  // namespace

PartitionCopy::PartitionCopy(const Environment& environment, Partitions& partitions, PartitionId id,
                             const metadata::Topic& topic, const MirrorPosition& position)
    : environment_(environment),
      id_(id),
      period_(topic.mirror->period),
      epoch_floor_(topic.mirror->epoch_floor),
      term_(position.term),
      query_{.topic = topic.name, .topic_id = topic.mirror->source_topic, .partition = id.number},
      copied_end_(position.copied_end),
      last_batch_(environment.loop, partitions, id),
      level_at_(environment.loop.Now()) {
  if (position.copied_at_ms >= 0) {
    if (position.behind_since_ms < 0) credit_.OnCaughtUp();
    const std::int64_t age_ms = position.now_ms - LevelAtMs(*topic.mirror, id.number, position);
    level_at_ = level_at_ + -std::chrono::milliseconds(std::max<std::int64_t>(age_ms, 0));
  }
  first_fetch_at_ = level_at_;
  // This lasts only if a recovery has lost the metadata record that ended the mirror.
  if (position.ended) Restart("its mirror has already ended; repeat `kronika mirror failover`");
  if (position.stop != MirrorStop::kNone || position.ended) phase_ = Phase::kOver;
}

PartitionCopy::State PartitionCopy::state() const {
  return {.phase = phase_,
          .source_broker = source_broker_,
          .retry_at = retry_at_,
          .held_bytes = held_bytes_,
          .has_backlog = HasBacklog(),
          .caught_up = credit_.caught_up()};
}

bool PartitionCopy::HasFailedFor(Duration time) const {
  return !problem_.empty() && environment_.loop.Now() - problem_since_ >= time;
}

void PartitionCopy::AddTo(MirrorPartitionReport& report) const {
  const Instant now = environment_.loop.Now();
  const bool lasts = HasFailedFor(kPassingProblemMax) || problem_ == kSourceDeniesTopic;
  if (lasts && report.problem.empty()) report.problem = problem_;
  report.lag_ms = WholeMilliseconds(now - level_at_);
  if (source_end_ < 0) return;
  report.source_end = source_end_;
  report.source_end_age_ms = WholeMilliseconds(now - source_seen_at_);
  if (report.copied_end >= source_end_ && now - source_seen_at_ < kSourceSilence) report.lag_ms = 0;
}

std::optional<MirrorSource::Query> PartitionCopy::NextQuery() {
  if (phase_ != Phase::kFetch) return query_;
  return last_batch_.NextFetch(query_);
}

void PartitionCopy::OnDescribed(const MirrorSource::Topic& topic) {
  const PartitionMirror* log = phase_ == Phase::kDescribe ? FindLog() : nullptr;
  if (log == nullptr) return;
  const bool saw_other_id = std::exchange(saw_other_id_, false);
  if (topic.error != KafkaError::kNone) return Restart(SourceErrorText(topic.error));
  if (topic.id.IsZero()) return Restart("the source reports no id for the topic");
  if (topic.id != query_.topic_id) {
    std::string text = fmt::format("the source's topic was recreated: its id is {}, and was {}",
                                   topic.id.ToString(), query_.topic_id.ToString());
    // A single response may come from a broker with outdated metadata.
    saw_other_id_ = true;
    if (!saw_other_id) return Restart(std::move(text));
    return Stop(MirrorStop::kTopicRecreated, std::move(text));
  }
  const auto number = static_cast<std::size_t>(id_.number);
  if (number >= topic.partitions.size()) return Restart("the source lacks this partition");
  const MirrorSource::PartitionLeader& leader = topic.partitions[number];
  if (leader.broker < 0 || leader.epoch < 0) return Restart("the source's partition has no leader");
  if (std::cmp_greater_equal(leader.epoch, epoch_floor_.value)) {
    return Stop(MirrorStop::kEpochTooHigh,
                fmt::format("the source's leader epoch {} has reached this cluster's epochs, which "
                            "begin at {}",
                            leader.epoch, epoch_floor_.value));
  }
  const MirrorPosition position = log->Position(period_);
  if (leader.epoch < position.source_epoch) {
    return Restart(fmt::format("the source reports leader epoch {}, but epoch {} is already copied",
                               leader.epoch, position.source_epoch));
  }
  source_broker_ = leader.broker;
  copied_end_ = position.copied_end;
  query_.offset = copied_end_;
  query_.leader_epoch = leader.epoch;
  query_.copied_epoch = position.source_epoch;
  phase_ = Phase::kLocate;
}

bool PartitionCopy::CheckHistory(const MirrorSource::Located& located) {
  const PartitionMirror* log = FindLog();
  if (log == nullptr) return false;
  // The copy may end with lost offsets, which belong to later epochs than its last batch.
  const bool ends_in_loss =
      log->Position(period_).lost_records > 0 && located.log_start >= copied_end_;
  const std::int32_t epoch = ends_in_loss ? -1 : query_.copied_epoch;
  if (epoch >= 0 && (located.epoch < 0 || located.epoch_end < 0)) {
    Restart(fmt::format("the source does not know where its leader epoch {} ends", epoch));
  } else if (epoch >= 0 && (located.epoch < epoch || located.epoch_end < copied_end_)) {
    Stop(MirrorStop::kDiverged,
         fmt::format("the source has lost records that were copied: the copy ends at offset {} in "
                     "leader epoch {}, but the source's epoch {} ends at offset {}",
                     copied_end_, epoch, located.epoch, located.epoch_end));
  } else if (std::exchange(out_of_range_, false) && located.high_watermark < copied_end_) {
    // A low high watermark alone proves nothing: that of a new leader lags behind its log.
    Stop(MirrorStop::kDiverged,
         fmt::format("the source has lost records that were copied: the copy ends at offset {}, "
                     "but the source at {}",
                     copied_end_, located.high_watermark));
  }
  return phase_ == Phase::kLocate;
}

void PartitionCopy::OnLocated(const MirrorSource::Located& located, Instant asked_at) {
  if (phase_ != Phase::kLocate) return;
  if (located.error != KafkaError::kNone) return Restart(SourceErrorText(located.error));
  if (located.log_start < 0 || located.high_watermark < located.log_start)
    return Restart("the source does not report the partition's offsets");
  if (!CheckHistory(located)) return;
  source_start_ = located.log_start;
  // Otherwise the log start may lie inside a batch, which has to come with it.
  const bool needs_no_batch =
      source_start_ <= copied_end_ || source_start_ == located.high_watermark;
  NoteSourceEnd(located.high_watermark, asked_at);
  if (needs_no_batch && !Append({})) return;
  query_.offset = std::max(copied_end_, source_start_);
  phase_ = Phase::kFetch;
  last_batch_.Begin(query_, located);
}

void PartitionCopy::OnFetched(MirrorSource::Fetched fetched, Instant asked_at) {
  if (phase_ != Phase::kFetch) return;
  // The connection is newer than the last Locate, so the source may have restarted.
  if (fetched.error == KafkaError::kFetchSessionIdNotFound) {
    phase_ = Phase::kLocate;
    return;
  }
  const LastBatchCheck::Verdict verdict = last_batch_.OnFetched(fetched);
  if (verdict == LastBatchCheck::Verdict::kIgnoreResponse) return;
  if (verdict == LastBatchCheck::Verdict::kDiverged) {
    return Stop(MirrorStop::kDiverged,
                fmt::format("the source has lost records that were copied: it now has another "
                            "batch at offset {}",
                            query_.offset - 1));
  }
  if (fetched.error == KafkaError::kUnsupportedForMessageFormat) {
    return Stop(MirrorStop::kInvalidBatch,
                fmt::format("the source's records at offset {} have a message format from before "
                            "Kafka 0.11",
                            query_.offset));
  }
  if (fetched.error != KafkaError::kNone) {
    Restart(SourceErrorText(fetched.error));
    if (fetched.error == KafkaError::kCorruptMessage) batches_fail_ = true;
    out_of_range_ = fetched.error == KafkaError::kOffsetOutOfRange;
    if (out_of_range_) phase_ = Phase::kLocate;
    return;
  }
  if (fetched.high_watermark >= 0) NoteSourceEnd(fetched.high_watermark, asked_at);
  if (fetched.batches.empty()) return OnUnchanged(source_seen_at_);
  const PartitionMirror* log = FindLog();
  if (log == nullptr) return;
  const Instant now = environment_.loop.Now();
  if (log->Position(period_).copied_at_ms < 0) {
    first_fetch_at_ = asked_at;
  } else if (LacksOffsets(fetched.batches, query_.offset)) {
    const std::int64_t lag_ms = WholeMilliseconds(now - std::max(level_at_, first_fetch_at_));
    const auto retention_ms = environment_.tombstone_retention_ms(id_.topic);
    if (retention_ms && lag_ms > *retention_ms) {
      return Stop(MirrorStop::kTombstonesMissed,
                  fmt::format("the copy lags by {} ms, but delete.retention.ms is {}, so the "
                              "source may have removed tombstones that were not copied; if a new "
                              "copy would take as long, raise that config at the source first",
                              lag_ms, *retention_ms));
    }
  }
  // What the source deleted just after sending it is not lost.
  const std::int64_t first = HeaderOfFetched(fetched.batches.front()).base_offset;
  source_start_ = std::max(source_start_, std::min(fetched.log_start, first));
  query_.offset = HeaderOfFetched(fetched.batches.back()).next_offset();
  batches_ = std::move(fetched.batches);
  held_bytes_ = TotalSize(batches_);
  taken_at_ = now;
  phase_ = Phase::kOffer;
}

void PartitionCopy::OnUnchanged(Instant asked_at) {
  if (phase_ != Phase::kFetch) return;
  NoteSourceEnd(source_end_, asked_at);
  if (copied_end_ >= source_end_) batches_fail_ = false;
  if (!batches_fail_) problem_.clear();
  // The log had no room to skip the deleted offsets.
  if (copied_end_ < source_end_ && source_start_ == source_end_) phase_ = Phase::kLocate;
}

PartitionCopy::Taken PartitionCopy::Offer() {
  if (phase_ != Phase::kOffer) return {};
  const auto offered = std::span(batches_).subspan(
      next_batch_, std::min(batches_.size() - next_batch_, kBatchesPerOffer));
  const auto count = Append(offered);
  batches_fail_ = count.value_or(0) == 0;
  if (!count) return {};
  const Instant now = environment_.loop.Now();
  if (*count == 0) {
    if (now - taken_at_ >= kCopyHoldMax)
      Restart("this cluster does not accept the records in time; see `kronika cluster health`");
    return {};
  }
  Taken taken{.batches = *count};
  for (Slice& batch : offered.first(*count)) {
    taken.bytes += batch.size();
    taken.records += HeaderOfFetched(batch).record_count;
    batch = Slice();
  }
  next_batch_ += *count;
  held_bytes_ -= taken.bytes;
  credit_.OnCopied(taken.bytes, taken.records);
  taken_at_ = now;
  problem_.clear();
  if (next_batch_ == batches_.size()) {
    DropBatches();
    query_.offset = std::max(copied_end_, source_start_);
    phase_ = Phase::kFetch;
  }
  return taken;
}

std::optional<std::size_t> PartitionCopy::Append(std::span<Slice> batches) {
  PartitionMirror* log = FindLog();
  if (log == nullptr) return std::nullopt;
  const std::int64_t behind_since_ms = BehindSinceMs(log->Position(period_), batches);
  const auto taken = log->Append({.period = period_,
                                  .term = term_,
                                  .from = copied_end_,
                                  .batches = batches,
                                  .source_log_start = source_start_,
                                  .behind_since_ms = behind_since_ms});
  if (!taken) {
    Restart(taken.error().text);
    return std::nullopt;
  }
  const MirrorPosition position = log->Position(period_);
  copied_end_ = position.copied_end;
  query_.copied_epoch = position.source_epoch;
  NoteProgress();
  return *taken;
}

std::int64_t PartitionCopy::BehindSinceMs(const MirrorPosition& position,
                                          std::span<const Slice> batches) const {
  const std::int64_t lag_ms =
      WholeMilliseconds(environment_.loop.Now() - std::max(level_at_, first_fetch_at_));
  // The next leader must not take a first copy for one that has caught up.
  const bool continues_first_copy = !credit_.caught_up() && !batches.empty() &&
                                    HeaderOfFetched(batches.back()).next_offset() < source_end_;
  if (lag_ms < kNotedLagStepMs && !continues_first_copy) return -1;
  const std::int64_t since_ms = position.now_ms - lag_ms;
  const std::int64_t noted_ms = position.behind_since_ms;
  return noted_ms >= 0 && std::abs(since_ms - noted_ms) < kNotedLagStepMs ? noted_ms : since_ms;
}

void PartitionCopy::NoteSourceEnd(std::int64_t end, Instant at) {
  if (source_end_ >= 0 && end > source_end_) credit_.OnSourceGrowth(end - source_end_);
  source_end_ = end;
  source_seen_at_ = at;
  NoteProgress();
}

void PartitionCopy::NoteProgress() {
  if (copied_end_ >= source_end_) milestone_.emplace(source_end_, source_seen_at_);
  if (milestone_ && copied_end_ >= milestone_->first) {
    level_at_ = std::max(level_at_, milestone_->second);
    was_level_ = true;
    if (WholeMilliseconds(environment_.loop.Now() - level_at_) < kNotedLagStepMs)
      credit_.OnCaughtUp();
    milestone_.reset();
  }
  if (!milestone_ && copied_end_ < source_end_) milestone_.emplace(source_end_, source_seen_at_);
}

void PartitionCopy::Restart(std::string problem) {
  if (phase_ == Phase::kOver) return;
  const Instant now = environment_.loop.Now();
  if (problem_.empty()) problem_since_ = now;
  problem_ = std::move(problem);
  const Duration pause = std::clamp((now - problem_since_) / 2, kCopyRetryMin, kCopyRetryMax);
  retry_at_ = problem_.empty() ? now : now + pause;
  out_of_range_ = false;
  DropBatches();
  query_.offset = copied_end_;
  phase_ = Phase::kDescribe;
}

void PartitionCopy::Stop(MirrorStop cause, std::string text) {
  Restart(std::move(text));
  Retire();
  due_stop_ = cause;
  RetryStop();
}

void PartitionCopy::RetryStop() {
  PartitionMirror* log = due_stop_ != MirrorStop::kNone ? FindLog() : nullptr;
  if (log != nullptr && log->Stop(period_, due_stop_, problem_)) due_stop_ = MirrorStop::kNone;
}

void PartitionCopy::Retire() {
  DropBatches();
  phase_ = Phase::kOver;
}

PartitionMirror* PartitionCopy::FindLog() {
  PartitionMirror* log = environment_.find_log(id_);
  if (log == nullptr) {
    // A leadership transfer may fail, and the term go on.
    Restart("this broker does not lead the partition at the moment");
    return nullptr;
  }
  const MirrorPosition position = log->Position(period_);
  if (position.term == term_ && position.stop == MirrorStop::kNone && !position.ended) return log;
  Retire();
  return nullptr;
}

void PartitionCopy::DropBatches() {
  batches_ = std::vector<Slice>();
  next_batch_ = 0;
  held_bytes_ = 0;
}

}  // namespace kronika::broker

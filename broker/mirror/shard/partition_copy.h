// PartitionCopy decides what one leader, in one term, may copy into a mirrored partition.
//
//   describe ──▶ locate ──▶ fetch ◀──▶ offer        any error leads back to describe
//
// On the shard's loop. It keeps no timers and sends nothing: LinkPuller gives it the source's
// responses (copy_steps.h).
// 1. It fetches only from a source leader that was shown to have all that is copied (M2).
// 2. Only a later batch or the source's log start proves a gap (M3).
// 3. The copy is *level* at a time if it has all that the source had then.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "broker/mirror/first_copy_credit.h"
#include "broker/mirror/report.h"
#include "broker/mirror/shard/last_batch_check.h"
#include "broker/mirror/source.h"
#include "broker/model/partition_id.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class PartitionCopy {
 public:
  enum class Phase : std::uint8_t { kDescribe, kLocate, kFetch, kOffer, kOver };

  struct Environment {
    Loop& loop;
    // As Partition::mirror().
    std::function<PartitionMirror*(const PartitionId&)> find_log;
    // The topic's delete.retention.ms. None: it is not compacted.
    std::function<std::optional<std::int64_t>(const Uuid&)> tombstone_retention_ms;
  };
  struct Taken {
    std::size_t batches = 0;
    std::size_t bytes = 0;
    std::int64_t records = 0;
  };
  // What LinkPuller needs to plan its requests.
  struct State {
    Phase phase = Phase::kOver;
    std::int32_t source_broker = -1;
    Instant retry_at = {};
    std::size_t held_bytes = 0;  // of fetched batches
    bool has_backlog = false;
    bool caught_up = false;  // as FirstCopyCredit's
  };

  // `environment` and `partitions` outlive it. `topic` is a mirror.
  PartitionCopy(const Environment& environment, Partitions& partitions, PartitionId id,
                const metadata::Topic& topic, const MirrorPosition& position);

  Phase phase() const { return phase_; }
  Term term() const { return term_; }
  State state() const;
  bool InFirstCopy() const { return phase_ != Phase::kOver && !was_level_ && HasBacklog(); }
  FirstCopyCredit& credit() { return credit_; }
  bool HasFailedFor(Duration time) const;
  // Adds what is known of the source.
  void AddTo(MirrorPartitionReport& report) const;

  // For the next Locate or Fetch. None: it has to sit this one out.
  std::optional<MirrorSource::Query> NextQuery();
  // Each does nothing outside its phase. `asked_at` is when the request was made.
  void OnDescribed(const MirrorSource::Topic& topic);
  void OnLocated(const MirrorSource::Located& located, Instant asked_at);
  void OnFetched(MirrorSource::Fetched fetched, Instant asked_at);
  // A fetch's response left the partition out.
  void OnUnchanged(Instant asked_at);
  // After each response to a fetch; see LastBatchCheck::OnResponse().
  void OnResponse(bool had_room) { last_batch_.OnResponse(had_room); }
  // Gives the log some of the fetched batches.
  Taken Offer();

  // Drops what was fetched, and begins again: after a pause, unless `problem` is empty.
  void Restart(std::string problem);
  // Proposes a stop that the log could not take before.
  void RetryStop();

 private:
  // The source has more than was fetched.
  bool HasBacklog() const { return source_end_ > query_.offset; }
  void Retire();
  // Null if the log takes no batches of this term. The copy has then restarted, or is over.
  PartitionMirror* FindLog();
  bool CheckHistory(const MirrorSource::Located& located);
  std::optional<std::size_t> Append(std::span<Slice> batches);
  // For MirrorAppend. It repeats the time that the log has while that is nearly right.
  std::int64_t BehindSinceMs(const MirrorPosition& position, std::span<const Slice> batches) const;
  void NoteSourceEnd(std::int64_t end, Instant at);
  void NoteProgress();
  void Stop(MirrorStop cause, std::string text);
  void DropBatches();

  const Environment& environment_;
  const PartitionId id_;
  const std::uint32_t period_;
  const Term epoch_floor_;
  const Term term_;
  Phase phase_ = Phase::kDescribe;
  MirrorSource::Query query_;
  std::int32_t source_broker_ = -1;
  std::int64_t copied_end_;
  bool saw_other_id_ = false;
  bool out_of_range_ = false;  // the last fetch from this source leader
  LastBatchCheck last_batch_;

  std::vector<Slice> batches_;
  std::size_t next_batch_ = 0;
  std::size_t held_bytes_ = 0;
  Instant taken_at_;

  std::int64_t source_start_ = 0;
  std::int64_t source_end_ = -1;
  Instant source_seen_at_;
  // An earlier end of the source, and its time. A copy that stays a little behind reaches these.
  std::optional<std::pair<std::int64_t, Instant>> milestone_;
  Instant level_at_;
  Instant first_fetch_at_;
  bool was_level_ = false;
  FirstCopyCredit credit_;

  std::string problem_;
  Instant problem_since_;
  bool batches_fail_ = false;  // then a response without batches does not end the problem
  Instant retry_at_;
  MirrorStop due_stop_ = MirrorStop::kNone;
};

}  // namespace kronika::broker

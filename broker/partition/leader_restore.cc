// The leader's side of a restore: batches that keep their offsets (decision 0035).
//
// Only a restore writes to the log meanwhile, and always the same batches, so the log's end says
// all about how far it came. Offsets stay dense: the client fills gaps with empty batches.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/partition/control_entry.h"
#include "broker/partition/leader.h"
#include "broker/partition/restored_batches.h"

namespace kronika::broker {

void Leader::Restore(const RestoreRequest& request, AppendDone done) {
  if (auto refused = RefuseRestore(request)) return done(std::move(*refused));
  auto batches =
      CheckRestoredBatches(request, static_cast<std::size_t>(replica_.settings.message_bytes_max));
  if (!batches) return done(std::move(batches).error());
  for (const Slice& batch : *batches) {
    if (auto refused = RefuseLarge(batch.size())) return done(std::move(*refused));
  }
  const std::int64_t before = appended_end_;
  const Status proposed = ProposeRestored(request, *batches);
  // The client asks again for what found no room, unless the answer tells it that all is done.
  if (!proposed && (appended_end_ == before || appended_end_ == request.log_end))
    return done(NotProposed(proposed.error()));
  const raft::NodeStatus& status = replica_.group.status();
  unanswered_.AddRetry({std::max(last_restored_, status.applied),
                        Acks::kAll,
                        {.base_offset = appended_end_, .log_start_offset = request.log_start},
                        std::move(done)});
  Advance(status);
}

std::optional<AppendResult> Leader::RefuseRestore(const RestoreRequest& request) const {
  const auto refusal = [](std::string text) {
    return AppendResult{.error = KafkaError::kPolicyViolation, .text = std::move(text)};
  };
  if (auto refused = RefuseAnyEntry(Acks::kAll, false)) return refused;
  if (!replica_.settings.restoring) return refusal("the topic is not being restored");
  if (appended_end_ > request.log_end || (appended_end_ > 0 && appended_end_ < request.log_start))
    return refusal(fmt::format("the partition holds another log, which ends at {}", appended_end_));
  if (replica_.log->aborted().size() >= kAbortedMax || !replica_.producers.HasRoomForTransaction())
    return refusal("the log has more aborted or open transactions than a partition takes");
  return std::nullopt;
}

Status Leader::ProposeRestored(const RestoreRequest& request, std::span<const Slice> batches) {
  if (appended_end_ < request.log_start) {
    KRONIKA_TRY(ProposeRestored(raft::EntryType::kControl,
                                Encode({ControlKind::kRestoreBegins, request.log_start})));
    appended_end_ = request.log_start;
  }
  for (const Slice& batch : batches) {
    const wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
    if (header.base_offset != appended_end_ && !KRONIKA_PLANTED("restored-twice")) continue;
    // As a slice of the request, each batch would count with all of it in the tail cache.
    Slice own = Slice::CopyOf(batch.bytes());
    wal::StampBatch(own.mutable_bytes(), appended_end_, static_cast<std::int32_t>(term_.value));
    KRONIKA_TRY(ProposeRestored(raft::EntryType::kData, std::move(own)));
    appended_end_ += std::int64_t{header.last_offset_delta} + 1;
  }
  if (appended_end_ != request.log_end) return {};
  return ProposeRestored(raft::EntryType::kControl,
                         Encode({ControlKind::kRestoreEnds, request.log_end}));
}

Status Leader::ProposeRestored(raft::EntryType type, Slice payload) {
  const auto index = replica_.group.Propose(type, std::move(payload));
  if (!index) return std::unexpected(index.error());
  last_restored_ = *index;
  return {};
}

}  // namespace kronika::broker

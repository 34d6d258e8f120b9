// See lag_parts.h.
#include "broker/share/lag_parts.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

struct PendingLagParts {
  std::move_only_function<void(LagParts)> done;
  int reads_left = 0;
  LagParts parts = {};

  void Answer() {
    if (done) std::exchange(done, nullptr)(parts);
  }
  void OnRead() {
    if (--reads_left == 0) Answer();
  }
};

}  // namespace

void SplitLag(Loop& loop, ShareHost& host, const LagQuery& query,
              std::move_only_function<void(LagParts)> done) {
  const ShareLog log = host.log();
  const OffsetRange offsets{log.start, log.high_watermark};
  if (query.state.Lag(offsets) == 0) return done({});
  const std::int64_t now_ms = host.AgreedWallMs();
  const std::int64_t cursor = std::max(query.state.cursor, log.start);
  const std::int64_t oldest = std::max(query.state.start_offset(), log.start);
  const bool has_delay = query.delay_ms > 0;
  const auto pending = std::make_shared<PendingLagParts>(
      PendingLagParts{std::move(done), has_delay ? 2 : 1, {.locked = query.locked}});
  for (const auto& [range, unfinished] : query.state.unfinished.Within(offsets)) {
    if (unfinished.dead_letter != DeadLetterCause::kNone) {
      pending->parts.dead_letters_due += range.size();
    } else if (unfinished.not_before_ms > now_ms) {
      pending->parts.delayed += range.size();
    }
  }
  loop.RunAfter(std::chrono::milliseconds(500), [pending] { pending->Answer(); });
  host.Read(oldest, 1, false, [pending, now_ms](const ShareRead& read) {
    const auto header =
        wal::ParseBatchHeader(read.batches.empty() ? Bytes() : read.batches[0].bytes());
    if (header && header->max_timestamp >= 0)
      pending->parts.oldest_age_ms = std::max<std::int64_t>(now_ms - header->max_timestamp, 0);
    pending->OnRead();
  });
  if (!has_delay) return;
  host.FindTimestamp(std::max<std::int64_t>(now_ms - query.delay_ms + 1, 0),
                     [pending, cursor, offsets](std::optional<std::int64_t> first_young) {
                       if (first_young >= 0) {
                         pending->parts.delayed +=
                             offsets.end - std::min(std::max(*first_young, cursor), offsets.end);
                       }
                       pending->OnRead();
                     });
}

}  // namespace kronika::broker

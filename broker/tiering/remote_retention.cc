// See remote_retention.h.
#include "broker/tiering/remote_retention.h"

#include <algorithm>
#include <utility>

#include "wal/log/partition_log.h"

namespace kronika::broker {

std::int64_t RemoteRetention::Plan(const wal::RetentionRules& rules, std::int64_t now_ms) {
  const wal::CatalogPtr catalog = host_.CurrentCatalog();
  const std::int64_t local_from = catalog->end_offset();
  const std::uint64_t end = catalog->end_position() + host_.LeaderLog()->BytesFrom(local_from);
  const auto stays = [rules, now_ms, end](const wal::Span& span) {
    const bool old = rules.ms >= 0 && span.youngest_ms < now_ms - rules.ms;
    const bool too_much =
        rules.bytes >= 0 && std::cmp_greater_equal(end - span.end_position, rules.bytes);
    return !old && !too_much;
  };
  const auto first = std::ranges::find_if(catalog->spans, stays);
  if (first == catalog->spans.end()) return catalog->end_offset();
  const std::int64_t before = std::max(first->base_offset, catalog->start_offset);
  if (first->extents == 1 || (rules.keep_all() && before == first->base_offset)) return before;
  const bool is_known = oldest_ && oldest_->rules == rules && oldest_->chain == catalog->chain &&
                        oldest_->extent.end_offset > before;
  if (is_known) planned_ = oldest_->extent;
  if (!is_known || !stays(planned_)) LookUp(rules, stays);
  return is_known ? std::max(before, planned_.base_offset) : before;
}

void RemoteRetention::LookUp(const wal::RetentionRules& rules, wal::RemoteLog::SpanFilter stays) {
  if (tiering_ == nullptr || std::exchange(looking_, true)) return;
  auto search = [this, rules, stays = std::move(stays),
                 catalog = host_.CurrentCatalog()](Slot slot) {
    auto note = [this, rules, catalog,
                 slot = std::move(slot)](const Result<wal::FoundExtent>& found) {
      looking_ = false;
      if (found && found->extent) oldest_ = {*found->extent, rules, catalog->chain};
    };
    // What has expired meanwhile may be gone.
    const std::int64_t from = std::max(catalog->start_offset, host_.CurrentCatalog()->start_offset);
    tiering_->Open(catalog).FindExtent(from, stays, lifetime_.Guard(std::move(note)));
  };
  tiering_->upkeep().Ask(0, lifetime_.Guard(std::move(search)));
}

std::uint64_t RemoteRetention::BytesFrom(std::int64_t offset) const {
  const wal::CatalogPtr catalog = host_.CurrentCatalog();
  const auto span = std::ranges::upper_bound(catalog->spans, offset, {}, &wal::Span::end_offset);
  if (span == catalog->spans.end()) return 0;
  const bool is_closer = catalog->serves_reads() && planned_.base_offset > span->base_offset &&
                         planned_.base_offset <= offset;
  return catalog->end_position() - (is_closer ? planned_ : *span).position;
}

}  // namespace kronika::broker

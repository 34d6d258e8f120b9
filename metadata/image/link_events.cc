// See link_events.h.
#include "metadata/image/link_events.h"

#include <algorithm>

namespace kronika::metadata {

std::int32_t CountLinkEvents(const Image& image) {
  if (image.format_version < kVersionOfLinkEvents) return 0;
  return static_cast<std::int32_t>(image.skipped_producer_ids.size());
}

LinkEvents LinkEventsAfter(const Image& image, std::int32_t count) {
  LinkEvents out;
  for (std::int32_t at = std::max(count, 0); at < CountLinkEvents(image); ++at) {
    const ProducerIdRange& skipped = image.skipped_producer_ids[static_cast<std::size_t>(at)];
    if (skipped.first < skipped.end) {
      out.created = true;
    } else if (skipped.first > skipped.end) {
      out.partly_ended_after_creation = out.created;
    } else {
      out.abandoned = true;
      out.abandoned_after_creation = out.created;
    }
  }
  return out;
}

void RecordAbandonedLink(Image& next) {
  if (next.format_version < kVersionOfLinkEvents) return;
  next.skipped_producer_ids.push_back(
      {.first = next.next_producer_id, .end = next.next_producer_id});
}

void RecordPartlyEndedLink(Image& next) {
  if (next.format_version < kVersionOfLinkEvents) return;
  next.skipped_producer_ids.push_back({.first = INT64_MAX, .end = next.next_producer_id});
}

}  // namespace kronika::metadata

// Link events tell a transaction coordinator what has happened to mirror links since a
// transactional id was last used, even after those links are deleted (safety rule M9).
//
// A link is *created*, and it is *abandoned* if it ends by a failover, or is deleted before it has
// ended. No promotion has then dealt with the transactions at its source. It is *partly ended* when
// the first of its topics ends before it does. Each event is one element of
// Image::skipped_producer_ids, and only a creation skips ids: first < end. An abandonment has
// first == end, and a partial end has first > end.
//
// Pure; any thread.
#pragma once

#include <cstdint>

#include "metadata/image/format_version.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

struct LinkEvents {
  bool created = false;
  bool abandoned = false;
  bool abandoned_after_creation = false;     // both happened, in this order
  bool partly_ended_after_creation = false;  // likewise
};

// Before kVersionOfLinkEvents there are none.
std::int32_t CountLinkEvents(const Image& image);
// Those after the first `count`.
LinkEvents LinkEventsAfter(const Image& image, std::int32_t count);

void RecordAbandonedLink(Image& next);
void RecordPartlyEndedLink(Image& next);

}  // namespace kronika::metadata

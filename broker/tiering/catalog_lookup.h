// CatalogLookup: finds in the bucket how much of a follower's log has been uploaded.
//
// A follower that filled its disk during an outage of the store may need an install, which it
// refuses for want of room. So it would never apply the entries that let it drop records. Its
// leader names the newest extent instead, whose trailer leads to every earlier catalog.
//
// On the broker's loop.
// 1. What it finds was a leader's committed catalog, and ends inside the follower's log (safety
//    rule S1). The entries that led to it no longer fit when they come, and change nothing.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/lifetime.h"
#include "broker/tiering/tiering.h"

namespace kronika::broker {

// What a leader tells of its catalog, which serves reads: the last extent alone.
std::string EncodeLastExtent(const wal::Catalog& catalog);

class CatalogLookup {
 public:
  CatalogLookup(Tiering& tiering, std::function<void(const wal::Catalog&)> found)
      : tiering_(tiering), found_(std::move(found)) {}

  // Looks for the last catalog that ends at or below `log_end`, unless it has done so already.
  void Advance(std::string_view last_extent, std::int64_t log_end);

 private:
  // The log's end, and how far the uploads reach towards it.
  using Question = std::pair<std::int64_t, std::int64_t>;

  void ReadTrailer(const wal::RemoteLog& log, const wal::Span& extent);
  void OnCatalog(const wal::Catalog& catalog);
  void End(bool answered);

  Tiering& tiering_;
  const std::function<void(const wal::Catalog&)> found_;
  Question asked_;
  bool busy_ = false;
  Slot slot_;
  Instant next_attempt_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker

// CatalogLookup: finds in the bucket how much of a follower's log has been uploaded.
//
// A follower that filled its disk during an outage of the store may need an install, which it
// refuses for want of room. So it would never apply the entries that let it drop records. Its
// leader names the newest extent instead, whose trailer leads to every earlier catalog.
//
// On the shard's loop.
// 1. What it finds was a leader's committed catalog, and ends inside the follower's log (safety
//    rule S1). The entries that led to it no longer fit when they come, and change nothing.
// 2. The same holds for a follower that keeps the records of a lost object, and misses the repair.
//    It may get a shorter catalog, but only if a newer one than its own no longer names that
//    object: the entry of the repair is then still to come, and replaces it again.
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
  // `repaired_key` is empty, or the lost object that the catalog does without.
  using Found = std::function<void(const wal::Catalog&, const std::string& repaired_key)>;
  struct Loss {
    std::string key = {};
    std::int64_t catalog_end = 0;  // of the follower
  };

  CatalogLookup(Tiering& tiering, Found found) : tiering_(tiering), found_(std::move(found)) {}

  // Looks for the last catalog that ends at or below `log_end`, unless it has done so already.
  void Advance(std::string_view last_extent, std::int64_t log_end, const Loss& loss);

 private:
  // The log's end, and how far the uploads reach towards it.
  using Question = std::pair<std::int64_t, std::int64_t>;

  void ReadTrailer(const wal::RemoteLog& log, const wal::Span& extent);
  void LookForRepair(const wal::Trailer& newest, const std::string& key);
  void OnCatalog(const wal::Catalog& catalog);
  void End(bool answered);

  Tiering& tiering_;
  const Found found_;
  std::string lost_key_, repaired_key_;
  Question asked_;
  bool busy_ = false;
  Slot slot_;
  Instant next_attempt_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker

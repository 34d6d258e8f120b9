// DownloadCache: checked parts of objects in memory, and the downloads that bring them.
//
// On the broker's loop; bytes are checked in the background. Completions run inside the call if the
// answer is at hand.
// 1. What it holds and downloads stays within its bound, but for one part that is larger than that.
// 2. Readers of one part share its download. A failure is their answer for kFailureStays.
// 3. A part stays for kKeptMin after its last use, unless its reader has passed it. So more readers
//    than there is room for take turns, in the order of asking. Once one of them has waited for
//    kKeptMin, further uses prolong no part's stay.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <variant>

#include "base/objects/object_store.h"
#include "base/scope.h"
#include "wal/remote/trailer.h"

namespace kronika::wal {

using ObjectPart = std::variant<Slice, Trailer>;
using ObjectPartPtr = std::shared_ptr<const ObjectPart>;

struct Download {
  struct Id {
    std::string key;
    std::uint64_t position = 0;
    std::int32_t stamped_epoch = -1;  // that `check` writes into its batches, if any
    auto operator<=>(const Id&) const = default;
  };
  Id id;
  std::uint64_t bytes = 0;
  std::function<Result<ObjectPart>(Slice)> check;  // on another thread
};

class DownloadCache {
 public:
  static constexpr Duration kFailureStays = std::chrono::seconds(2);
  static constexpr Duration kKeptMin = std::chrono::seconds(2);
  static constexpr Duration kQueuedMax = std::chrono::seconds(10);

  // `on_failure` hears of each download that fails.
  DownloadCache(Loop& loop, ObjectStore& store, std::size_t bytes_max,
                std::function<void(const Error&)> on_failure)
      : store_(store), bytes_max_(bytes_max), on_failure_(std::move(on_failure)), scope_(loop) {}

  // kBusy: there was no room for kQueuedMax. Other errors are the store's, or those of the check.
  void Get(Download download, Callback<ObjectPartPtr> done);
  // Only with room and requests to spare. Returns whether a Get would need no further download.
  bool Prefetch(Download download);
  // Its reader needs it no more, so it is the first to go.
  void MarkPassed(const Download::Id& id);
  // For damage that a reader finds after the download.
  void ReportFailure(const Error& error) const { on_failure_(error); }
  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    Download download;
    Instant used;                // or asked for, while it is queued
    Result<ObjectPartPtr> part;  // null: queued, or under way
    bool passed = false;
    std::vector<Done<ObjectPartPtr>> waiting = {};
    std::list<Entry*>::iterator place = {};  // in `order_`, once it has its part
  };

  Entry& Insert(Download download);
  void Erase(const Entry& entry);
  bool MakeRoom(std::size_t bytes, Duration unused_for);
  void StartQueued();
  void Start(Entry& entry);
  void Complete(Entry& entry, Result<ObjectPart> part);

  ObjectStore& store_;
  const std::size_t bytes_max_;
  const std::function<void(const Error&)> on_failure_;
  std::map<Download::Id, Entry> entries_;
  std::list<Entry*> order_;  // the passed ones, then the others by their last use
  std::deque<Entry*> queued_;
  std::size_t bytes_ = 0;
  std::size_t under_way_ = 0;
  bool timer_is_set_ = false;
  Scope scope_;
};

}  // namespace kronika::wal

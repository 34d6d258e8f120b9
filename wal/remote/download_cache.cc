// See download_cache.h.
#include "wal/remote/download_cache.h"

#include <utility>

namespace kronika::wal {
namespace {

constexpr std::size_t kDownloadsMax = 32;
constexpr std::size_t kDownloadsWithPrefetchMax = 12;
// A prefetch takes the place of a part only if that one's reader is gone.
constexpr Duration kAbandonedAfter = std::chrono::seconds(30);
constexpr Duration kQueueCheck = std::chrono::milliseconds(100);
constexpr std::size_t kCacheEntryOverhead = 1024;

std::size_t ChargeOf(const Download& download) {
  return download.bytes + kCacheEntryOverhead;
}

}  // namespace

void DownloadCache::Get(Download download, Callback<ObjectPartPtr> done) {
  const auto found = entries_.find(download.id);
  if (found == entries_.end()) {
    queued_.push_back(&Insert(std::move(download)));
    queued_.back()->waiting.push_back(std::move(done));
    return StartQueued();
  }
  Entry& entry = found->second;
  if (entry.part && *entry.part == nullptr) return entry.waiting.push_back(std::move(done));
  // A part that is read again and again must not keep a queued download waiting for ever.
  const bool is_others_turn = !queued_.empty() && under_way_ < kDownloadsMax &&
                              scope_.Now() - queued_.front()->used >= kKeptMin;
  if (entry.part && !is_others_turn) {
    entry.used = scope_.Now();
    entry.passed = false;
    order_.splice(order_.end(), order_, entry.place);
  }
  done(entry.part);
}

bool DownloadCache::Prefetch(Download download) {
  if (entries_.contains(download.id)) return true;
  if (!queued_.empty() || under_way_ >= kDownloadsWithPrefetchMax) return false;
  // A quarter stays free for parts that somebody waits for.
  if (!MakeRoom(ChargeOf(download) + bytes_max_ / 4, kAbandonedAfter)) return false;
  Start(Insert(std::move(download)));
  return true;
}

void DownloadCache::MarkPassed(const Download::Id& id) {
  const auto found = entries_.find(id);
  if (found == entries_.end() || found->second.part.value_or(nullptr) == nullptr) return;
  found->second.passed = true;
  order_.splice(order_.begin(), order_, found->second.place);
  StartQueued();
}

DownloadCache::Entry& DownloadCache::Insert(Download download) {
  Download::Id id = download.id;
  return entries_.emplace(std::move(id), Entry{std::move(download), scope_.Now(), nullptr})
      .first->second;
}

void DownloadCache::Erase(const Entry& entry) {
  entries_.erase(entries_.find(entry.download.id));
}

bool DownloadCache::MakeRoom(std::size_t bytes, Duration unused_for) {
  for (; bytes_ > 0 && bytes_ + bytes > bytes_max_; order_.pop_front()) {
    if (order_.empty()) return false;
    const Entry& oldest = *order_.front();
    if (!oldest.passed && scope_.Now() - oldest.used < unused_for) return false;
    bytes_ -= ChargeOf(oldest.download);
    Erase(oldest);
  }
  return true;
}

void DownloadCache::StartQueued() {
  for (; !queued_.empty(); queued_.pop_front()) {
    Entry& next = *queued_.front();
    if (under_way_ < kDownloadsMax && MakeRoom(ChargeOf(next.download), kKeptMin)) {
      Start(next);
      continue;
    }
    if (scope_.Now() - next.used < kQueuedMax) break;
    const Error why{ErrorCode::kBusy,
                    "too many downloads are queued: the object store is slow, or "
                    "storage_cache_bytes is too small"};
    on_failure_(why);
    scope_.Post([why, waiting = std::move(next.waiting)]() mutable {
      for (auto& done : waiting) done(std::unexpected(why));
    });
    Erase(next);
  }
  if (queued_.empty() || std::exchange(timer_is_set_, true)) return;
  scope_.RunAfter(kQueueCheck, [this] {
    timer_is_set_ = false;
    StartQueued();
  });
}

void DownloadCache::Start(Entry& entry) {
  ++under_way_;
  bytes_ += ChargeOf(entry.download);
  auto check = [this, &entry](Result<Slice> bytes) {
    if (!bytes) return Complete(entry, std::unexpected(std::move(bytes).error()));
    auto part = std::make_shared<Result<ObjectPart>>();
    scope_.Background([part, check = std::exchange(entry.download.check, nullptr),
                       bytes = *std::move(bytes)]() mutable { *part = check(std::move(bytes)); },
                      [this, &entry, part] { Complete(entry, std::move(*part)); });
  };
  const Download& download = entry.download;
  store_.Get(download.id.key, {download.id.position, download.bytes}, scope_.Guard(check));
}

void DownloadCache::Complete(Entry& entry, Result<ObjectPart> part) {
  --under_way_;
  if (part) {
    entry.part = std::make_shared<const ObjectPart>(*std::move(part));
    entry.used = scope_.Now();
    entry.place = order_.insert(order_.end(), &entry);
  } else {
    entry.part =
        Fail(part.error().code, part.error().text, store_.location() + '/' + entry.download.id.key);
    bytes_ -= ChargeOf(entry.download);
    on_failure_(entry.part.error());
    scope_.RunAfter(kFailureStays, [this, &entry] { Erase(entry); });
  }
  const Result<ObjectPartPtr> answer = entry.part;  // a reader may have the entry erased
  for (auto& done : std::exchange(entry.waiting, {})) done(answer);
  StartQueued();
}

}  // namespace kronika::wal

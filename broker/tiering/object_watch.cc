// See object_watch.h.
#include "broker/tiering/object_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr Duration kAuditRetry = std::chrono::seconds(2);
// Longer than the cache of downloads remembers a failure.
constexpr Duration kRecheckPauseMin = std::chrono::milliseconds(2500);
constexpr Duration kRecheckPauseMax = std::chrono::seconds(20);

// A store that refuses, or knows no such bucket, has said something.
bool IsSilence(const Error& error) {
  return error.code == ErrorCode::kTimedOut || error.code == ErrorCode::kUnavailable ||
         error.code == ErrorCode::kBusy;
}

}  // namespace

ObjectWatch::Version ObjectWatch::CurrentVersion() const {
  const metadata::ImagePtr image = tiering_.environment().image();
  return {LastClaimOf(*image), image->generation, host_.CurrentCatalog()->chain,
          host_.catalog_replacements()};
}

void ObjectWatch::FollowCatalog() {
  const wal::CatalogPtr catalog = host_.CurrentCatalog();
  if (const Version now = CurrentVersion(); now != version_) {
    if (now.chain != version_.chain) lost_.clear();
    version_ = now;
    compares_all_ =
        compares_all_ || (!catalog->spans.empty() &&
                          (catalog->claim < now.claim || catalog->generation < now.generation));
    is_compared_ = loss_is_confirmed_ = false;
    shown_to_ = 0;
    ScheduleRecheck({});
    PublishLoss();
  }
  if (lost_.empty() || lost_.front().first >= catalog->start_offset) return;
  std::erase_if(lost_, [&](const LostRange& range) { return range.end <= catalog->start_offset; });
  if (!lost_.empty()) lost_.front().first = std::max(lost_.front().first, catalog->start_offset);
  PublishLoss();
}

bool ObjectWatch::IsComparisonDue() const {
  const Tiering::Environment& broker = tiering_.environment();
  if (scope_.Now() < next_comparison_) return false;
  return suspect_ || (!lost_.empty() && scope_.Now() >= next_recheck_) ||
         ((!is_compared_ || compares_all_) && broker.owner.MayUpload() && broker.gate.Check());
}

void ObjectWatch::Advance() {
  FollowCatalog();
  // A loss does not wait behind the comparisons of all other partitions after a start.
  const bool is_urgent = suspect_ || !lost_.empty();
  bool& waits = is_urgent ? waits_urgently_ : waits_;
  if (comparison_ || !IsComparisonDue() || std::exchange(waits, true)) return;
  (is_urgent ? tiering_.rechecks() : tiering_.comparisons())
      .Ask(0, scope_.Guard([this, &waits](Slot slot) {
        waits = false;
        FollowCatalog();
        if (comparison_ || !IsComparisonDue()) return;
        slot_ = std::move(slot);
        BeginComparison();
      }));
}

void ObjectWatch::BeginComparison() {
  const wal::CatalogPtr catalog = host_.CurrentCatalog();
  if (!lost_.empty() && scope_.Now() >= next_recheck_) {
    const auto next = std::ranges::upper_bound(lost_, recheck_from_, {}, &LostRange::end);
    const LostRange range = next == lost_.end() ? lost_.back() : *next;
    return Compare({catalog, range.first, range.end}, [this, end = range.end] {
      recheck_from_ = end;
      if (!lost_.empty() && lost_.back().end > end) return;
      loss_is_confirmed_ = true;
      ScheduleRecheck(std::clamp(2 * recheck_pause_, kRecheckPauseMin, kRecheckPauseMax));
      PublishLoss();
    });
  }
  if (const auto offset = std::exchange(suspect_, std::nullopt)) {
    next_comparison_ = scope_.Now() + kAuditRetry;
    return Compare({catalog, *offset, *offset + 1}, [] {});
  }
  Compare({catalog, compares_all_ ? 0 : host_.local_start_offset()}, [this, all = compares_all_] {
    is_compared_ = true;
    if (all) compares_all_ = false;
  });
}

void ObjectWatch::Compare(CatalogAudit::Query query, std::function<void()> on_success) {
  auto done = [this, version = version_,
               on_success = std::move(on_success)](const CatalogAudit::Outcome& outcome) {
    comparison_.reset();
    slot_.reset();
    Note(version, outcome);
    if (!outcome.failure && version == version_) on_success();
    if (outcome.failure) next_comparison_ = scope_.Now() + kAuditRetry;
    WakeAfter(next_comparison_ - scope_.Now());
  };
  comparison_ = std::make_unique<CatalogAudit>(tiering_, std::move(query), std::move(done));
}

void ObjectWatch::Note(const Version& version, const CatalogAudit::Outcome& outcome) {
  FollowCatalog();
  if (version != version_ || (lost_.empty() && outcome.lost.empty())) return;
  const std::vector<LostRange> before = lost_;
  const std::int64_t catalog_end = host_.CurrentCatalog()->end_offset();
  std::erase_if(lost_, [&](const LostRange& range) {
    return range.first >= outcome.from && std::min(range.end, catalog_end) <= outcome.to;
  });
  for (const LostRange& found : outcome.lost) {
    auto at = std::ranges::upper_bound(lost_, found.first, {}, &LostRange::end);
    if (at == lost_.end() || at->first >= found.end) {
      lost_.insert(at, found);
      continue;
    }
    at->first = std::min(at->first, found.first);
    // A lost trailer hides many objects, so its range may span several known ones.
    for (; at != lost_.end() && at->first < found.end; ++at) {
      const std::int64_t next = at + 1 == lost_.end() ? INT64_MAX : at[1].first;
      at->end = std::max(at->end, std::min(found.end, next));
    }
  }
  FollowCatalog();
  const auto is_new = [&](const LostRange& range) {
    return !std::ranges::binary_search(before, range.first, {}, &LostRange::first);
  };
  if (std::ranges::any_of(lost_, is_new)) {
    loss_is_confirmed_ = false;
    ScheduleRecheck(kRecheckPauseMin);
  }
  PublishLoss();
}

std::int64_t ObjectWatch::Droppable(std::int64_t wanted, bool disk_is_at_reserve) {
  const std::int64_t start = host_.local_start_offset();
  const Instant now = scope_.Now();
  const auto lost = std::ranges::upper_bound(lost_, start, {}, &LostRange::end);
  if (lost != lost_.end()) wanted = std::min(wanted, lost->first);
  const std::int64_t shown = now - shown_at_ <= kShownCounts ? std::max(shown_to_, start) : start;
  if (wanted <= shown) return wanted;
  if (!probe_ && now >= next_probe_) {
    // Nobody has asked for a while, so nobody knows whether the store is still silent.
    if (now - next_probe_ > kSilentAfter) unanswered_since_.reset();
    Probe(shown, wanted);
    if (disk_is_at_reserve) WakeAfter(kSilentAfter);
  }
  const bool is_silent =
      unanswered_since_ &&
      now - std::max(*unanswered_since_, tiering_.LastAnswerOfStore()) >= kSilentAfter;
  return disk_is_at_reserve && is_silent && is_compared_ ? wanted : shown;
}

void ObjectWatch::Probe(std::int64_t from, std::int64_t to) {
  if (!unanswered_since_) unanswered_since_ = scope_.Now();
  auto done = [this, version = version_](const CatalogAudit::Outcome& outcome) {
    probe_.reset();
    Note(version, outcome);
    if (version == version_ && outcome.from <= host_.local_start_offset()) {
      shown_to_ = outcome.lost.empty() ? outcome.to : outcome.lost.front().first;
      shown_at_ = scope_.Now();
    }
    if (!outcome.failure || !IsSilence(*outcome.failure)) unanswered_since_.reset();
    if (outcome.failure) tiering_.OnProbeFailed(*outcome.failure);
    next_probe_ = scope_.Now() + (outcome.failure ? kAuditRetry : Duration());
    WakeAfter(next_probe_ - scope_.Now());
  };
  probe_ = std::make_unique<CatalogAudit>(
      tiering_, CatalogAudit::Query{host_.CurrentCatalog(), from, to, CatalogAudit::Method::kProbe},
      std::move(done));
}

void ObjectWatch::ScheduleRecheck(Duration pause) {
  recheck_from_ = 0;
  recheck_pause_ = pause;
  next_recheck_ = scope_.Now() + pause;
  if (!lost_.empty()) WakeAfter(pause);
}

void ObjectWatch::WakeAfter(Duration pause) {
  scope_.RunAfter(std::max(pause, Duration()), [this] { on_news_(); });
}

std::string ObjectWatch::Describe(const LostRange& range) const {
  const std::int64_t local_start = host_.local_start_offset();
  const std::string lack = fmt::format(
      "the bucket is missing offsets {} to {} (object {}{})", range.first, range.end - 1, range.key,
      range.objects > 1 ? fmt::format(" and up to {} more", range.objects - 1) : "");
  if (range.first < local_start) {
    const metadata::ImagePtr image = tiering_.environment().image();
    const metadata::PartitionRef place = image->FindGroup(group_);
    return fmt::format(
        "{}, and this broker has {}. Restore the objects. If you cannot, and `kronika cluster "
        "check` shows no broker that has more of them, `kronika topic trim {} --before {}` deletes "
        "all records before that offset",
        lack,
        local_start < range.end ? fmt::format("those from {} on", local_start) : "none of them",
        place ? fmt::format("{}:{}", place.topic->name, place.partition->number) : "PARTITION",
        std::min(local_start, range.end));
  }
  return lack +
         ". This broker keeps them until they are uploaded again; if this persists, see `kronika "
         "storage status`";
}

// A replica that is behind may miss what retention has deleted.
void ObjectWatch::PublishLoss() {
  if (lost_.empty()) return tiering_.SetLoss(group_, {});
  if (!loss_is_confirmed_ || host_.IsOutOfSync()) return;
  Tiering::Loss loss{.text = Describe(lost_.front())};
  for (const LostRange& range : lost_) loss.objects += range.objects;
  tiering_.SetLoss(group_, std::move(loss));
}

}  // namespace kronika::broker

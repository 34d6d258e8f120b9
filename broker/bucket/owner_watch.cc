// See owner_watch.h.
#include "broker/bucket/owner_watch.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

constexpr int kSeveralIntervals = 3;
constexpr Duration kWatchTick = std::chrono::milliseconds(100);
constexpr Duration kListingRetryMax = std::chrono::seconds(10);
constexpr Duration kSlowListing = std::chrono::seconds(5);
constexpr std::string_view kWaitsForGrace =
    "deletion starts automatically once new ownership markers have been written for "
    "kronika.storage.delete.grace.ms";
constexpr std::string_view kHoldsNoClaim =
    "this cluster has not claimed these objects; see `kronika storage claim`";

}  // namespace

OwnerWatch::OwnerWatch(const BucketEnvironment& environment)
    : environment_(environment), writer_(environment), well_at_(environment.loop.Now()) {
  scope_.Post([this] { Tick(); });
}

Duration OwnerWatch::recent() const {
  return kSeveralIntervals * environment_.interval + std::min(grace(), kSlowListing);
}

std::string_view OwnerWatch::WhyNoUploads() const {
  const metadata::ImagePtr image = environment_.image();
  if (standing_ == Standing::kBehind || HasYielded(image->ownership)) {
    return "the bucket has ownership markers that are not in this cluster's metadata: this cluster "
           "is a clone or a stale copy, or another cluster has claimed its objects; see `kronika "
           "storage claim`";
  }
  if (standing_ == Standing::kUnknown || !IsRecent(listed_at_))
    return "the broker has not been able to list the bucket's ownership markers recently";
  if (standing_ == Standing::kUnmarked)
    return "the controller has not written the first ownership markers to the bucket yet";
  if (standing_ == Standing::kOtherPlace)
    return "the cluster's ownership markers were not found at this location. If this persists, "
           "check whether storage_url has changed or differs between brokers, or the bucket has "
           "lost objects";
  return {};
}

std::string_view OwnerWatch::WhyNoDeletes(const Uuid& cluster) const {
  if (const std::string_view why = WhyNoUploads(); !why.empty()) return why;
  if (standing_ == Standing::kAhead)
    return "a copy of this cluster was started on the same bucket: stop it, then run `kronika "
           "storage claim`";
  if (NeedsClaim()) return "the cluster was recovered: run `kronika storage claim`";
  const metadata::ImagePtr image = environment_.image();
  const bool is_own = cluster == image->cluster;
  const auto claimed = image->ownership.claimed.find(cluster);
  if (!is_own && claimed == image->ownership.claimed.end()) return kHoldsNoClaim;
  if (!tenure_ || new_marks_ < kSeveralIntervals ||
      !Allows(*tenure_, NewestMark(image->ownership).claim))
    return kWaitsForGrace;
  if (is_own) return {};
  const auto held = origins_.find(cluster);
  if (held == origins_.end()) return kHoldsNoClaim;
  return Allows(held->second, claimed->second.claim) ? std::string_view() : kWaitsForGrace;
}

OwnerLease OwnerWatch::Lease() const {
  const metadata::ImagePtr image = environment_.image();
  OwnerLease out{.claim = NewestMark(image->ownership).claim,
                 .generation = image->generation,
                 .may_drop_local = MayDropLocal()};
  if (MayUpload()) out.uploads_until = listed_at_ + recent();
  if (!tenure_ || !MayDelete(image->cluster)) return out;
  const Instant own_confirmed = std::min(listed_at_, tenure_->confirmed);
  out.deletes_until[image->cluster] = own_confirmed + recent();
  for (const auto& [cluster, tenure] : origins_) {
    if (MayDelete(cluster))
      out.deletes_until[cluster] = std::min(own_confirmed, tenure.confirmed) + recent();
  }
  return out;
}

bool OwnerWatch::Allows(const Tenure& tenure, std::uint64_t claim) const {
  const bool long_enough = tenure.confirmed - tenure.since >= std::max(grace(), recent());
  return tenure.claim == claim && long_enough && IsRecent(tenure.confirmed);
}

std::string OwnerWatch::LastingProblem() const {
  if (MayUpload() || scope_.Now() - could_upload_at_ < kListingRetryMax) return {};
  return std::string(WhyNoUploads()) + (problem().empty() ? "" : " (" + problem() + ")");
}

bool OwnerWatch::FindsMarks() const {
  if (standing_ >= Standing::kBehind && IsRecent(listed_at_)) return true;
  // A claim is committed before its marker is written, and a listing in between has none.
  return tenure_ && tenure_->claim < NewestMark(environment_.image()->ownership).claim &&
         IsRecent(tenure_->confirmed);
}

bool OwnerWatch::NeedsClaim() const {
  const metadata::ImagePtr image = environment_.image();
  const metadata::Ownership& ownership = image->ownership;
  const bool recovered = !ownership.marks.empty() && ownership.generation != image->generation;
  return recovered || HasYielded(ownership) || standing_ == Standing::kAhead ||
         standing_ == Standing::kBehind;
}

// A store that is away must not hold up the retention of the disks (safety rule S6).
std::optional<bool> OwnerWatch::IsOlderCopy() const {
  const metadata::ImagePtr image = environment_.image();
  if (image->ownership.marks.empty()) return false;
  if (standing_ == Standing::kBehind || HasYielded(image->ownership)) return true;
  const bool awaits_listing =
      !has_listed_ && scope_.Now() - first_asked_at_.value_or(scope_.Now()) < kListingRetryMax;
  const bool is_unjudged = unjudged_ && JudgeMarks(image->ownership, {}, {*unjudged_}).foreign;
  return awaits_listing || is_unjudged ? std::nullopt : std::optional(false);
}

void OwnerWatch::Tick() {
  scope_.RunAfterPeriod(kWatchTick, [this] { Tick(); });
  if (MayUpload()) could_upload_at_ = scope_.Now();
  const metadata::ImagePtr image = environment_.image();
  if (listing_ || image->format_version == 0) return;  // 0: the cluster is not founded yet
  const metadata::OwnerMark newest = NewestMark(image->ownership);
  const bool first_marks =
      standing_ == Standing::kUnmarked &&
      (newest != expected_ || environment_.is_controller() != asked_as_controller_);
  if (first_marks || newest.claim != expected_.claim) pause_ = retry_ = {};
  if (scope_.Now() >= asked_at_ + pause_) List();
}

void OwnerWatch::List() {
  const metadata::ImagePtr image = environment_.image();
  listing_ = true;
  if (!first_asked_at_) first_asked_at_ = scope_.Now();
  asked_at_ = scope_.Now();
  expected_ = NewestMark(image->ownership);
  asked_as_controller_ = environment_.is_controller();
  ListMarks(*environment_.store, image->cluster, StartOfRecentMarks(image->ownership),
            scope_.Guard([this](Result<Marks> listed) { OnListed(std::move(listed)); }));
}

void OwnerWatch::OnListed(Result<Marks> listed) {
  problem_ = listed ? "" : listed.error().Describe();
  if (!listed) return EndListing();
  const MarkVerdict first = JudgeMarks(environment_.image()->ownership, expected_, *listed);
  if (!first.foreign || first.standing == standing_) return Take(*listed);
  standing_ = Standing::kUnknown;
  if (first.standing == Standing::kBehind) unjudged_ = first.foreign;
  environment_.on_listed();
  environment_.catch_up(scope_.Guard([this, marks = std::move(*listed)](const Status& current) {
    if (current) return Take(marks);
    problem_ =
        "cannot confirm with the controller that the metadata is current: " + current.error().text;
    EndListing();
  }));
}

void OwnerWatch::Take(const Marks& listed) {
  const MarkVerdict verdict = JudgeMarks(environment_.image()->ownership, expected_, listed);
  // After an outage a copy needs as long as this cluster to make itself known.
  if (!IsRecent(listed_at_)) new_marks_ = 0;
  standing_ = verdict.standing;
  has_listed_ = true;
  unjudged_.reset();
  listed_at_ = asked_at_;
  if (NeedsClaim()) {
    tenure_.reset();
  } else if (standing_ == Standing::kOwner && verdict.own) {
    ExtendTenure(*verdict.own);
    ListOrigins();
  }
  environment_.on_listed();
  writer_.OnListing(listed, verdict);
  EndListing();
}

void OwnerWatch::ExtendTenure(const metadata::OwnerMark& own) {
  if (!tenure_ || tenure_->claim != own.claim) {
    tenure_ = {.claim = own.claim, .since = scope_.Now(), .confirmed = listed_at_};
    new_marks_ = 0;
    sequence_ = own.sequence;
  }
  if (own.sequence <= sequence_) return;
  sequence_ = own.sequence;
  tenure_->confirmed = listed_at_;
  new_marks_ = std::min(new_marks_ + 1, kSeveralIntervals);
}

void OwnerWatch::EndListing() {
  listing_ = false;
  const bool settled =
      problem_.empty() && (MayUpload() || HasYielded(environment_.image()->ownership));
  retry_ = settled ? Duration() : std::clamp(2 * retry_, kWatchTick, kListingRetryMax);
  pause_ = settled ? environment_.interval : std::min(retry_, environment_.interval);
  LogChange();
}

void OwnerWatch::ListOrigins() {
  if (listing_origins_ > 0) return;
  const metadata::ImagePtr image = environment_.image();
  std::erase_if(origins_,
                [&](const auto& held) { return !image->ownership.claimed.contains(held.first); });
  for (const auto& claimed : image->ownership.claimed) {
    ++listing_origins_;
    auto take = [this, claimed, asked_at = scope_.Now()](const Result<Marks>& listed) {
      --listing_origins_;
      if (!listed) return;
      const auto& [cluster, mark] = claimed;
      Tenure& tenure = origins_[cluster];
      if (tenure.claim != mark.claim) tenure = {.claim = mark.claim, .since = scope_.Now()};
      tenure.confirmed = asked_at;
      if (!HoldsClaim(mark, *listed)) origins_.erase(cluster);
      environment_.on_listed();
    };
    ListMarks(*environment_.store, claimed.first, {.claim = claimed.second.claim},
              scope_.Guard(take));
  }
}

// What passes within seconds, as at every start, is not worth a line.
void OwnerWatch::LogChange() {
  const std::string& location = environment_.store->location();
  const std::string_view why =
      NeedsClaim() ? WhyNoDeletes(environment_.image()->cluster) : WhyNoUploads();
  if (why.empty()) well_at_ = scope_.Now();
  const bool lasts =
      NeedsClaim() || (retry_ > kSlowListing && scope_.Now() - well_at_ > kSlowListing);
  if (why == logged_ || (!why.empty() && !lasts)) return;
  logged_ = why;
  if (why.empty())
    return environment_.log.Info("{}: the ownership markers are valid again", location);
  environment_.log.Warn("{}: this broker has paused {}: {}{}{}", location,
                        MayUpload() ? "deletions" : "uploads and deletions", why,
                        problem().empty() ? "" : "; ", problem());
}

}  // namespace kronika::broker

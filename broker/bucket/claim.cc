// See claim.h.
#include "broker/bucket/claim.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

bool LacksOwnMarks(const metadata::Ownership& ownership, const metadata::OwnerMark& expected,
                   const Marks& listed) {
  // The newest mark of the metadata is in no bucket then, so any settled one has to do.
  const bool claim_may_have_failed = expected.claim > 0 && expected.sequence == kSettledSequence;
  if (claim_may_have_failed || HasYielded(ownership)) {
    return std::ranges::none_of(listed, [&](const metadata::OwnerMark& mark) {
      return mark.sequence >= kSettledSequence &&
             (claim_may_have_failed || mark.claim >= expected.claim);
    });
  }
  return JudgeMarks(ownership, expected, listed).standing == Standing::kOtherPlace;
}

}  // namespace

std::map<Uuid, std::size_t> OriginsOf(const metadata::Image& image) {
  std::map<Uuid, std::size_t> out;
  image.topics.ForEach([&](const Uuid&, const metadata::TopicPtr& topic) {
    for (const metadata::TopicFolder& origin : topic->origins) ++out[origin.cluster];
  });
  image.released.ForEach([&](const metadata::TopicFolder& folder, Index) {
    if (folder.cluster != image.cluster) ++out[folder.cluster];
  });
  return out;
}

void BucketClaim::Run(Options options, Commit commit, Callback<void> done) {
  if (done_)
    return done(Fail(ErrorCode::kBusy,
                     "another `kronika storage claim` is in progress; wait for it to finish"));
  options_ = options;
  commit_ = std::move(commit);
  done_ = std::move(done);
  const metadata::ImagePtr image = environment_.image();
  clusters_ = {image->cluster};
  if (!options.own_only) {
    for (const auto& [cluster, folders] : OriginsOf(*image)) clusters_.push_back(cluster);
  }
  expected_ = NewestMark(image->ownership);
  mark_ = {expected_.claim + 1, kSettledSequence, environment_.rng.Next()};
  List(0);
}

void BucketClaim::Preview(Callback<api::ClaimLosses> done) const {
  if (!previewer_)
    return done(Fail(ErrorCode::kUnavailable, "this broker is starting; retry shortly"));
  previewer_(std::move(done));
}

void BucketClaim::List(std::size_t place) {
  if (place == clusters_.size()) {
    return commit_({mark_, {clusters_.begin() + 1, clusters_.end()}},
                   lifetime_.Guard(
                       [this](const Status& committed) { committed ? Write(0) : End(committed); }));
  }
  // Of an origin, only claims that this one has to exceed matter.
  MarkPosition from{.claim = mark_.claim};
  if (place == 0) {
    const bool needs_earlier_claims =
        expected_.sequence == kSettledSequence && !options_.without_marks;
    from =
        needs_earlier_claims ? MarkPosition{} : StartOfRecentMarks(environment_.image()->ownership);
  }
  ListMarks(
      *environment_.store, clusters_[place], from,
      lifetime_.Guard([this, place](const Result<Marks>& listed) { OnListed(place, listed); }));
}

void BucketClaim::OnListed(std::size_t place, const Result<Marks>& listed) {
  if (!listed)
    return End(
        Fail(ErrorCode::kUnavailable,
             "the bucket was not claimed; run the command again once the bucket can be listed: " +
                 listed.error().Describe()));
  if (place == 0 && !options_.without_marks &&
      LacksOwnMarks(environment_.image()->ownership, expected_, *listed)) {
    return End(
        Fail(ErrorCode::kInvalidArgument,
             environment_.store->location() +
                 " does not contain the cluster's latest ownership markers. Check that storage_url "
                 "points to the cluster's objects: claiming another location would split the logs "
                 "between the two. If the location is correct, use --without-marks"));
  }
  if (!listed->empty()) mark_.claim = std::max(mark_.claim, listed->back().claim + 1);
  List(place + 1);
}

void BucketClaim::Write(std::size_t place) {
  if (place == clusters_.size()) return End({});
  PutMark(*environment_.store, clusters_[place], mark_,
          lifetime_.Guard([this, place](const Status& put) {
            if (put) return Write(place + 1);
            End(Fail(ErrorCode::kUnavailable,
                     "cannot write the ownership marker; uploads may be paused until you run "
                     "`kronika storage claim` again: " +
                         put.error().Describe()));
          }));
}

void BucketClaim::End(Status outcome) {
  std::exchange(done_, nullptr)(std::move(outcome));
}

}  // namespace kronika::broker

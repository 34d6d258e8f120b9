// OwnerWatch: lists the owner marks once an interval, and answers as BucketOwner (safety rule S5).
//
// On the main loop; every broker with a store has one.
// 1. A mark counts as foreign only by an image that is newer than the listing.
// 2. A listing is as old as its request, and allows nothing once it is older than `recent()`.
// 3. Deleting begins at least `recent()` after a claim, so the former owner has stopped by then,
//    even if it cannot list.
#pragma once

#include <map>

#include "base/scope.h"
#include "broker/bucket/mark_writer.h"
#include "broker/bucket/owner_lease.h"

namespace kronika::broker {

class OwnerWatch final : public BucketOwner {
 public:
  explicit OwnerWatch(const BucketEnvironment& environment);

  bool MayUpload() const override { return WhyNoUploads().empty(); }
  bool MayDropLocal() const override { return standing_ != Standing::kOtherPlace; }
  bool MayDelete(const Uuid& cluster) const override { return WhyNoDeletes(cluster).empty(); }
  Duration grace() const override { return environment_.grace; }
  // These answers, each with the instant until which it holds without another listing.
  OwnerLease Lease() const;

  // Empty: it may.
  std::string_view WhyNoUploads() const;
  std::string_view WhyNoDeletes(const Uuid& cluster) const;
  // The error of the last listing, or of the last write of a mark; empty: none.
  const std::string& problem() const { return problem_.empty() ? writer_.problem() : problem_; }
  // Why it has not been able to upload for some seconds, with the store's error; else empty.
  std::string LastingProblem() const;
  // A recent listing has marks of this cluster, or of a copy of it.
  bool FindsMarks() const;
  // As every broker does for a moment after a claim, each at its own time.
  bool AwaitsFirstMarks() const { return standing_ == Standing::kUnmarked; }
  // Nothing is deleted until an operator acts.
  bool NeedsClaim() const;
  // The marks show another state of this cluster that is as far or further. None: their first
  // listing is awaited, for some seconds after a start, or a listing is not judged yet.
  std::optional<bool> IsOlderCopy() const;

 private:
  // Listings without a dispute between them, all under one claim.
  struct Tenure {
    std::uint64_t claim = 0;
    Instant since;
    Instant confirmed;  // of the own prefix: when a listing last had a new mark
  };

  Duration recent() const;
  bool IsRecent(Instant then) const { return scope_.Now() - then <= recent(); }
  bool Allows(const Tenure& tenure, std::uint64_t claim) const;
  void Tick();
  void List();
  void OnListed(Result<Marks> listed);
  void Take(const Marks& listed);
  void ExtendTenure(const metadata::OwnerMark& own);
  void EndListing();
  void ListOrigins();
  void LogChange();

  const BucketEnvironment& environment_;
  MarkWriter writer_;
  bool listing_ = false;
  Instant asked_at_;
  metadata::OwnerMark expected_;  // the newest at `asked_at_`
  bool asked_as_controller_ = false;
  Duration pause_{};  // from `asked_at_` to the next listing
  Duration retry_{};
  Standing standing_ = Standing::kUnknown;
  Instant listed_at_;
  std::optional<Tenure> tenure_;
  std::uint64_t sequence_ = 0;
  int new_marks_ = 0;  // seen since the last gap between listings
  std::map<Uuid, Tenure> origins_;
  std::size_t listing_origins_ = 0;
  std::string problem_;
  Instant well_at_;
  std::optional<Instant> first_asked_at_;
  bool has_listed_ = false;
  // It was listed and is ahead of the image, which may merely lag.
  std::optional<metadata::OwnerMark> unjudged_;
  Instant could_upload_at_ = well_at_;
  std::string_view logged_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker

// `kronika storage claim`, on the broker that was asked. On the main loop.
//
// 1. It lists the marks of this cluster and of all origins, to get a claim number above them all.
//    It refuses a place that lacks this cluster's marks.
// 2. The controller commits the claim.
// 3. It writes the claim's mark into each of those places. If that fails, it has to be repeated.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/lifetime.h"
#include "broker/api/storage.h"
#include "broker/bucket/environment.h"
#include "broker/bucket/marks.h"

namespace kronika::broker {

// The other clusters, each with the number of its folders that topics have adopted or released.
std::map<Uuid, std::size_t> OriginsOf(const metadata::Image& image);

class BucketClaim {
 public:
  struct Options {
    bool own_only = false;  // leaves the origins out
    bool without_marks = false;
  };
  using Commit = std::function<void(const metadata::BucketClaimed&, Callback<void>)>;
  using Previewer = std::function<void(Callback<api::ClaimLosses>)>;

  explicit BucketClaim(const BucketEnvironment& environment) : environment_(environment) {}

  // kBusy, inside the call: one is under way.
  void Run(Options options, Commit commit, Callback<void> done);

  // What a claim would hide from a restore. That takes the bucket's surveys, so the daemon's
  // surveyor does the work.
  void Preview(Callback<api::ClaimLosses> done) const;
  void SetPreviewer(Previewer previewer) { previewer_ = std::move(previewer); }

 private:
  void List(std::size_t place);
  void OnListed(std::size_t place, const Result<Marks>& listed);
  void Write(std::size_t place);
  void End(Status outcome);

  const BucketEnvironment& environment_;
  Previewer previewer_;
  Options options_;
  Commit commit_;
  Done<void> done_;
  std::vector<Uuid> clusters_;    // this one first
  metadata::OwnerMark expected_;  // the newest before the listing
  metadata::OwnerMark mark_;
  Lifetime lifetime_;
};

}  // namespace kronika::broker

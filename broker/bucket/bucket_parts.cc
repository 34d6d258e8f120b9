// See bucket_parts.h.
#include "broker/bucket/bucket_parts.h"

#include <utility>

namespace kronika::broker {

BucketParts::BucketParts(BucketEnvironment given, StorageReports::Environment for_reports,
                         std::size_t cache_bytes)
    : environment(std::move(given)), reports(std::move(for_reports), *this) {
  OnImage(*environment.image());
  if (environment.store == nullptr) return;
  owner.emplace(environment);
  sweeper.emplace(environment, *owner);
  claim.emplace(environment);
  tiering.emplace(Tiering::Environment{environment.loop, environment.log, environment.rng,
                                       *environment.store, *owner, cache_bytes, environment.image});
}

void BucketParts::OnImage(const metadata::Image& image) {
  if (environment.store || image.ownership.marks.empty() || std::exchange(lack_logged_, true))
    return;
  environment.log.Warn(
      "the cluster has a bucket, and this broker's node file has no storage_url: it uploads "
      "nothing, and cannot read records that only the bucket has");
}

}  // namespace kronika::broker

// The parts of a broker that deal with the bucket as a whole. On the main loop.
//
// Every broker has them. Without a store the optional ones are missing. Single partitions upload
// and read in their shards (shard_tiering.h).
#pragma once

#include <optional>

#include "base/scope.h"
#include "broker/bucket/claim.h"
#include "broker/bucket/folder_sweeper.h"
#include "broker/bucket/owner_watch.h"
#include "broker/bucket/storage_reports.h"

namespace kronika::broker {

struct BucketParts {
  BucketParts(BucketEnvironment given, const StorageReports::Environment& for_reports,
              std::function<TierSummary()> last_summary);

  // Logs once that this broker lacks the cluster's bucket, unless no topic is tiered.
  void OnImage(const metadata::Image& image);

  const BucketEnvironment environment;
  // Of all shards, as they last reported it.
  const std::function<TierSummary()> summary;
  std::optional<OwnerWatch> owner;
  std::optional<FolderSweeper> sweeper;
  std::optional<BucketClaim> claim;
  StorageReports reports;

 private:
  void WarnIfBucketIsNeeded();

  bool check_scheduled_ = false;
  bool lack_logged_ = false;
  Scope scope_{environment.loop};
};

}  // namespace kronika::broker

// The parts of a broker that deal with the bucket as a whole. On the broker's loop.
//
// Every broker has them. Without a store the optional ones are missing.
#pragma once

#include <optional>

#include "base/scope.h"
#include "broker/bucket/claim.h"
#include "broker/bucket/folder_sweeper.h"
#include "broker/bucket/owner_watch.h"
#include "broker/bucket/storage_reports.h"
#include "broker/tiering/tiering.h"

namespace kronika::broker {

struct BucketParts {
  struct Memory {
    std::size_t cache_bytes = 0;
    std::size_t upload_bytes = 0;
  };
  BucketParts(BucketEnvironment given, StorageReports::Environment for_reports, Memory memory);

  // Logs once that this broker lacks the cluster's bucket, unless no topic is tiered.
  void OnImage(const metadata::Image& image);

  const BucketEnvironment environment;
  std::optional<OwnerWatch> owner;
  std::optional<FolderSweeper> sweeper;
  std::optional<BucketClaim> claim;
  std::optional<Tiering> tiering;
  StorageReports reports;

 private:
  void WarnIfBucketIsNeeded();

  bool check_scheduled_ = false;
  bool lack_logged_ = false;
  Scope scope_{environment.loop};
};

}  // namespace kronika::broker

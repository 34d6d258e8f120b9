// Tiering: what the tiered partitions of one broker share: the store, the caches of downloads, and
// the bounds on uploads and upkeep. A broker without a bucket has none.
//
// On the broker's loop. It outlives the replicas.
#pragma once

#include <functional>

#include "base/log.h"
#include "base/rarely.h"
#include "base/rng.h"
#include "broker/model/failure_streak.h"
#include "broker/model/tier_status.h"
#include "broker/tiering/bucket_owner.h"
#include "broker/tiering/slots.h"
#include "metadata/image/image.h"
#include "wal/remote/remote_log.h"

namespace kronika::broker {

inline constexpr std::uint64_t kExtentBytesMax = 64 << 20;

class Tiering {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Rng& rng;
    ObjectStore& store;
    const BucketOwner& owner;
    std::size_t cache_bytes = 0;
    std::function<metadata::ImagePtr()> image;
  };
  explicit Tiering(Environment environment);

  const Environment& environment() const { return environment_; }
  const TierCounters& counters() const { return counters_; }
  std::size_t cached_bytes() const { return caches_.trailers.bytes() + caches_.chunks.bytes(); }

  wal::RemoteLog Open(wal::CatalogPtr catalog) { return {caches_, std::move(catalog)}; }
  // An extent is in memory while it is uploaded.
  Slots& uploads() { return uploads_; }
  // How long an upload that is in no hurry holds back so many bytes that it has read. All such
  // uploads of the broker share one rate.
  Duration PaceUpload(std::uint64_t bytes);
  // For the searches of retention, and for deleting.
  Slots& upkeep() { return upkeep_; }

  // The last error, once uploads have failed for some seconds without a success; else empty.
  std::string upload_problem() const { return upload_streak_.Problem(environment_.loop.Now()); }

  void OnUploaded() { upload_streak_.OnSuccess(); }
  void OnUploadFailed(std::string_view partition, const Error& error);
  void OnDeleteFailed(const Error& error);
  void OnDeleted() { ++counters_.deleted_objects; }

 private:
  wal::DownloadCache MakeCache(std::size_t bytes);

  const Environment environment_;
  TierCounters counters_;
  Instant paced_until_;
  Rarely upload_failures_, read_failures_, delete_failures_;
  FailureStreak upload_streak_;
  wal::RemoteCaches caches_;
  Slots uploads_{environment_.loop, {.jobs = 16, .bytes = 4 * kExtentBytesMax}};
  Slots upkeep_{environment_.loop, {.jobs = 4}};
};

}  // namespace kronika::broker

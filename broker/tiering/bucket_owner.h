// BucketOwner: what this broker may do to the bucket, by the owner marks that it last saw there
// (safety rule S5). Each loop has its own: bucket/owner_watch.h on the main loop, and
// bucket/owner_lease.h in a shard. Every answer is at hand.
#pragma once

#include "base/ids.h"
#include "base/loop.h"

namespace kronika::broker {

class BucketOwner {
 public:
  virtual ~BucketOwner() = default;
  // The store has this cluster's marks, and none of a copy of the cluster that is as far or
  // further.
  virtual bool MayUpload() const = 0;
  // The store is not known to be another one than the cluster uploads to.
  virtual bool MayDropLocal() const = 0;
  // Below the prefix of that cluster: this one, or one that it was restored from.
  virtual bool MayDelete(const Uuid& cluster) const = 0;
  // How long an object stays after its release (safety rule S4).
  virtual Duration grace() const = 0;
};

}  // namespace kronika::broker

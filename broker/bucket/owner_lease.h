// OwnerLease: a copy of what the main loop's OwnerWatch allows, by which the shards upload and
// delete (safety rule S5). LeasedOwner answers from it, on the shard's loop.
//
// A permission ends in a shard when it ends on the main loop, also if that loop stalls:
// 1. Each has the instant at which its listing of the marks becomes too old.
// 2. None counts once the shard's image has another claim or generation, or has yielded the bucket.
// 3. The main loop sends a new lease in the turn in which a listing arrives.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "broker/tiering/bucket_owner.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct OwnerLease {
  // These two are of the image by which it was given.
  std::uint64_t claim = 0;
  Generation generation = {};
  std::optional<Instant> uploads_until = std::nullopt;
  std::map<Uuid, Instant> deletes_until = {};  // by the cluster whose prefix it is
  bool may_drop_local = true;
};

class LeasedOwner final : public BucketOwner {
 public:
  // `lease` outlives this object, and is replaced whenever a new one arrives.
  LeasedOwner(const Loop& loop, const OwnerLease& lease, std::function<metadata::ImagePtr()> image,
              Duration grace)
      : loop_(loop), lease_(lease), image_(std::move(image)), grace_(grace) {}

  bool MayUpload() const override { return lease_.uploads_until && Holds(*lease_.uploads_until); }
  bool MayDropLocal() const override { return lease_.may_drop_local; }
  bool MayDelete(const Uuid& cluster) const override;
  Duration grace() const override { return grace_; }

 private:
  bool Holds(Instant until) const;

  const Loop& loop_;
  const OwnerLease& lease_;
  const std::function<metadata::ImagePtr()> image_;
  const Duration grace_;
};

}  // namespace kronika::broker

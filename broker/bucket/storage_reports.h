// StorageReports: what each broker tells `kronika storage status` of its store, and their
// collection by the broker that was asked.
//
// On the main loop. A report asks all shards, and fails if one does not answer.
#pragma once

#include <map>

#include "base/scope.h"
#include "broker/api/storage.h"
#include "broker/bucket/shard/shard_tiering.h"
#include "broker/model/sharded.h"
#include "metadata/image/image.h"
#include "raft/calls.h"

namespace kronika::broker {

struct BucketParts;

// Whether a broker without storage_url is missing something. It is not once the cluster has given
// its bucket up: no topic is tiered, and no partition led here has records in the bucket.
bool NeedsBucket(const metadata::Image& image, const TierTotals& totals);

class StorageReports {
 public:
  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    Sharded<ShardTiering> shards;
    BrokerId self;
  };
  struct Collected {
    api::Storage report;
    // Why a claim through this broker would go to the wrong place; empty: it would not.
    std::string obstacle;
  };

  StorageReports(Environment environment, const BucketParts& parts);

  // A broker that does not answer has an entry that says so.
  void Collect(std::function<void(Collected)> done);

 private:
  void Make(Callback<Slice> done);
  Slice Encode(const TierTotals& totals, const TierSummary& summary) const;
  Collected Join(const std::map<BrokerId, Result<Slice>>& answers) const;

  Environment environment_;
  const BucketParts& parts_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker

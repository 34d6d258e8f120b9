// What a claim would hide from a restore: the bucket's newest survey, less what this cluster has.
//
// On the surveyor's thread; blocks. Only for a cluster that may not upload: the newest survey of
// any other is its own. Such a cluster's uploads end where the two histories parted, or earlier.
#pragma once

#include "broker/api/storage.h"
#include "client/net/cluster.h"
#include "metadata/image/image.h"
#include "services/backup/bucket/bucket.h"

namespace kronika::surveyor {

Result<broker::api::ClaimLosses> DescribeClaimLosses(const backup::Bucket& bucket,
                                                     const metadata::Image& image,
                                                     client::Cluster& cluster);

}  // namespace kronika::surveyor

// Metadata versions as the brokers tell them: which ones each knows, and which one the cluster
// runs.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <cstdint>
#include <vector>

#include "client/net/cluster.h"

namespace kronika::client {

struct BrokerVersion {
  std::int32_t broker = -1;
  HostPort address;
  std::int16_t known = 0;  // the highest; 0: it names none
  std::int16_t runs = 0;   // the cluster's, as this broker knows; 0: it names none
};

// Of every broker that the cluster lists, by id.
Result<std::vector<BrokerVersion>> DescribeVersions(Cluster& cluster);

// Asks `broker` to have the controller raise the version, or only whether that can be done. The
// error names the brokers that are in the way.
Status RaiseMetadataVersion(Cluster& cluster, std::int32_t broker, std::int16_t version,
                            bool validate_only);

}  // namespace kronika::client

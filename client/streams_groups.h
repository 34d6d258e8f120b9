// What the command line asks about the groups of Kafka Streams applications. Their offsets are
// those of any consumer group.
//
// Blocking, through a Coordinator that the caller owns. Source: KIP-1071.
#pragma once

#include "client/consumer_groups.h"

namespace kronika::client {

// `info` stays as it is unless the cluster has a streams group of that name.
Status DescribeAsStreamsType(Coordinator& coordinator, Moment deadline, GroupInfo& info);

}  // namespace kronika::client

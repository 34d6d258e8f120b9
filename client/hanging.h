// Transactions that are open in a partition, and that no coordinator is going to end: its state was
// lost with a majority, or deleted.
//
// Blocking, through a Cluster that the caller owns. Source: KIP-664. A partition opens a
// transaction only after its coordinator has recorded that, and the coordinator forgets it only
// after the marker. So one that was open before and after no coordinator named it is hanging.
#pragma once

#include <string>
#include <vector>

#include "client/transactions.h"

namespace kronika::client {

// Of these topics; none: of all. An error unless all partitions and coordinators have answered.
Result<std::vector<OpenTransaction>> FindHanging(Cluster& cluster,
                                                 const std::vector<std::string>& topics);
// By a marker in that one partition.
Status AbortInPartition(Cluster& cluster, const OpenTransaction& transaction);

}  // namespace kronika::client

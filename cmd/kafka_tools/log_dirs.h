// The log directories of a broker, with the partitions in them.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <vector>
#include "client/net/cluster.h"
#include "proto/kafka/describe_log_dirs.h"

namespace kronika::cmd {

Result<std::vector<kafka::DescribeLogDirsResponse::Directory>> AskForLogDirs(
    client::Cluster& cluster, std::int32_t broker);

}  // namespace kronika::cmd

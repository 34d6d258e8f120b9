// What the actions of kafka-consumer-groups.sh share.
//
// Blocking, through a Cluster that the caller owns. An error of BadInput() is printed with the
// tool's options; one with a Java exception (java_text.h) as Kafka's tool prints that.
#pragma once

#include <string>
#include <vector>
#include "cmd/client/consumer_groups.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {

// Of --group or --all-groups; sorted, each once.
Result<std::vector<std::string>> ChosenGroups(client::Cluster& cluster, const Arguments& arguments);
// Of --topic; sorted, each once. A topic that does not exist has the one partition -1.
Result<std::vector<client::TopicPartition>> ChosenPartitions(client::Cluster& cluster,
                                                             const Arguments& arguments);

Status DescribeChosenGroups(client::Cluster& cluster, const Arguments& arguments);
UseCheck CheckResetUse(const Arguments& arguments);
Status ResetChosenGroups(client::Cluster& cluster, const Arguments& arguments);

}  // namespace kronika::cmd

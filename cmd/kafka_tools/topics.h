// What the acts of kafka-topics.sh share.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <expected>
#include <string>

#include "client/net/cluster.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

// Kafka's tool prints it on the standard output behind "Error while executing topic command : ".
using TopicFailure = std::string;
using TopicEnd = std::expected<void, TopicFailure>;

// An answer's error in the broker's own words, if it has any.
TopicFailure FailureOf(kafka::KafkaError error, const std::optional<std::string>& told);

TopicEnd DescribeTopics(client::Cluster& cluster, const Arguments& arguments);

}  // namespace kronika::cmd

// Configs of a broker that Kafka's tools read, and that a node file does not set under
// broker_defaults: the defaults of its topics, where it listens and keeps its data, and numbers
// that stand still here.
//
// The broker's loop; pure.
#pragma once

#include <string>
#include <vector>

#include "broker/kafka/request/services.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::broker {

struct NodeConfig {
  metadata::ConfigDefinition definition;
  std::string value;
  metadata::ConfigSource source = metadata::ConfigSource::kDefault;
  std::vector<metadata::ConfigSynonym> synonyms = {};  // the places that give it; empty: that one
};

// None that metadata::BrokerConfigs() has. By name.
std::vector<NodeConfig> DescribeNodeConfigs(const Services& services);

}  // namespace kronika::broker

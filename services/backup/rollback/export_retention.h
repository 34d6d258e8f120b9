// Whether a topic in Apache Kafka keeps all that the exported topic keeps.
//
// Pure. Only the Kafka topic's own configs count. Its defaults are not known: each broker, also one
// that gets a replica later, may have others in its server.properties.
#pragma once

#include "services/backup/formats/contents.h"

namespace kronika::backup {

// The configs to set on Kafka's topic, whose own configs are `kafka`. None: it keeps enough.
ConfigMap MissingRetentionConfigs(StoredTopic source, const ConfigMap& kafka);

// Names those configs, and the command that sets them.
std::string MissingRetentionText(const std::string& topic, const ConfigMap& missing);

}  // namespace kronika::backup

// The settings for TLS and login in Apache Kafka's server.properties, as keys of the node file.
//
// Pure. Settings that no listener uses are passed over, as they are in Kafka.
#pragma once

#include <map>

#include "base/crypto/security_protocol.h"
#include "config/server_properties.h"

namespace kronika::config {

using ListenerProtocols = std::map<std::string, SecurityProtocol>;

// Adds them to `out`, and gives the properties that are left. kUnsupported: leaving a setting out
// would let in clients that Kafka refuses, or give them another name.
Result<Properties> TakeSecurityProperties(Properties properties, const ListenerProtocols& listeners,
                                          ServerProperties& out);

}  // namespace kronika::config

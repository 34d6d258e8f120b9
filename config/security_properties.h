// The settings for TLS and login in Apache Kafka's server.properties, as keys of the node file.
//
// Pure. Settings that no listener uses are passed over, as they are in Kafka.
#pragma once

#include <map>

#include "base/crypto/security_protocol.h"
#include "config/server_properties.h"

namespace kronika::config {

using ListenerProtocols = std::map<std::string, SecurityProtocol>;

// Adds them to `out`, and returns the remaining properties. A setting is a problem if leaving it
// out would let in clients that Kafka refuses, or give them another name.
Properties TakeSecurityProperties(Properties properties, const ListenerProtocols& listeners,
                                  ServerProperties& out);

}  // namespace kronika::config

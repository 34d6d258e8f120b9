// Kafka's client.properties: TLS and login, under Java's names or librdkafka's.
//
// Blocking: reads files that the properties name. No error quotes a value that may be secret.
#pragma once

#include <string>

#include "client/net/security.h"
#include "config/properties.h"

namespace kronika::client {
struct RegistryEndpoint;  // client/registry/registry_transport.h
}

namespace kronika::host {

// A relative path in it means the file beside it, if one exists. kNotFound, kIo, kInvalidArgument.
Result<config::Properties> ReadClientProperties(const std::string& path);
// Removes the properties that it understood. kInvalidArgument.
Result<client::Security> TakeSecurity(config::Properties& properties);
// The URL, login and stores of a schema registry, under the names of Confluent's clients. Kafka's
// login is used only if a property says so. kInvalidArgument.
Result<client::RegistryEndpoint> RegistryEndpointOf(config::Properties properties);

}  // namespace kronika::host

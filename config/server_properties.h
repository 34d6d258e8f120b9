// Apache Kafka's server.properties as a node file: what has a meaning here is taken, and the rest
// is named with the reason.
//
// Pure. Keys of the node file that Kafka does not have are written as kronika.KEY=VALUE. The
// controllers' listener becomes the one for other brokers.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/properties.h"
#include "config/yaml.h"

namespace kronika::config {

struct IgnoredProperty {
  std::string name;
  std::string why;
  bool operator==(const IgnoredProperty&) const = default;
};
struct ServerProperties {
  RawOptions options;
  std::vector<IgnoredProperty> ignored;  // by name
};

// By its name's end.
bool IsPropertiesFile(std::string_view path);
// kUnsupported: a listener or a setting for its security cannot be translated.
Result<ServerProperties> FromServerProperties(const Properties& properties);

}  // namespace kronika::config

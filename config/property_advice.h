// Messages for the author of a server.properties, in the names and the syntax of that file. Pure.
#pragma once

#include "config/options.h"
#include "config/server_properties.h"

namespace kronika::config {

// The node file's key that has the same values as Kafka's property; empty if there is none.
std::string_view KeyOfProperty(std::string_view property);

// Rewords a message about the node file: each key becomes the property that set it or would set it,
// and the advice 'key: value' becomes 'property=value'.
std::string InPropertiesForm(std::string_view message, const PropertyOrigins& origins);

// What does not prevent a start, but needs action before the broker behaves as Kafka did.
std::vector<std::string> MigrationWarnings(const Properties& properties, const Options& options);

}  // namespace kronika::config

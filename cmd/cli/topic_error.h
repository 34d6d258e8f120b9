// Explains why a topic cannot be written or read.
//
// Main thread.
#pragma once

#include <string>

#include "client/net/cluster.h"

namespace kronika::cmd {

// Prints an error about `topic`. Where brokers that are not there may be its cause, it asks the
// cluster again and names them, the topic's partitions that suffer, and the way out. The exit code.
int TopicError(client::ClientOptions options, const std::string& topic, const Error& error);

}  // namespace kronika::cmd

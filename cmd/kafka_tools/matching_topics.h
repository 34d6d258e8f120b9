// The topics that a pattern of Kafka's tools means: a regular expression for the whole name, or
// several with commas between them.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <optional>
#include <regex>
#include <string>
#include <vector>

#include "client/net/cluster.h"

namespace kronika::cmd {

// kInvalidArgument: it is no regular expression.
Result<std::regex> CompileTopicPattern(std::string text);

// By name; none given: all. kInvalidArgument: `pattern` is no regular expression.
Result<std::vector<client::TopicInfo>> MatchingTopics(client::Cluster& cluster,
                                                      const std::optional<std::string>& pattern,
                                                      bool with_internal);

}  // namespace kronika::cmd

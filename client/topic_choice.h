// Partitions as a user names them, on the command line or in the console.
//
// Pure; any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika::client {

// "1,2,4": numbers from 0 on, at least one.
Result<std::vector<std::int32_t>> ParseNumbers(std::string_view text);

// "TOPIC" or "TOPIC:0,2"; without numbers all partitions.
struct TopicChoice {
  std::string topic;
  std::vector<std::int32_t> partitions;

  bool Includes(std::int32_t partition) const {
    return partitions.empty() || std::ranges::contains(partitions, partition);
  }
};
// kInvalidArgument, at `option`.
Result<TopicChoice> ParseTopicChoice(std::string_view text, std::string_view option);

}  // namespace kronika::client

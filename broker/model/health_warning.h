// HealthWarning: something that a broker knows to make records unreadable, unwritable or
// unprotected. `kronika cluster health` and the console show its text, and a metric counts it by
// its kind. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kronika::broker {

struct HealthWarning {
  std::string_view kind;  // a literal of node/health_warnings.cc
  std::string text;       // one line with the cause and the next step
  // Set if clients have to know more than the text: `broker` has that condition, one of those in
  // proto/kafka/describe_log_dirs.kmsg.
  std::string_view condition = {};
  std::int32_t broker = -1;
};
using HealthWarnings = std::vector<HealthWarning>;

}  // namespace kronika::broker

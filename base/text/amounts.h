// Sizes, times and lists of numbers, as people read them.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace kronika {

// Of a number: "512B", "1.5MiB".
std::string WithUnit(const std::string& bytes);
// "45 s", "12 min", "3 h".
std::string RoundedTime(std::int64_t seconds);
// "1,2,3".
std::string JoinNumbers(const std::vector<std::int32_t>& numbers);

}  // namespace kronika

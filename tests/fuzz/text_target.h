// What a fuzz target defines when it links text_target.cc, which has libFuzzer's entry points.
//
// KRONIKA_CORPUS=DIR writes the seeds and ends.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kronika::fuzz {

std::vector<std::string> Seeds();
void Run(std::string_view input);

}  // namespace kronika::fuzz

// Regular expressions that Kafka takes, rewritten for the RE2 of Debian 12.
//
// Pure; any thread. A pattern that is wrong stays wrong, for RE2 to say why.
// Source: the syntax of RE2 and of RE2/J.
#pragma once

#include <string>
#include <string_view>

namespace kronika {

// Makes `(?<name>x)` and `(?P<name>x)` into `(x)`. Groups keep their numbers.
std::string WithoutGroupNames(std::string_view pattern);

// Also writes out the outer one of nested repetitions whose counts multiply to more than 1,000,
// as in `(a{40}){40}`, while the result has at most 32 KiB. Groups may get other numbers.
std::string ToRe2Syntax(std::string_view pattern);

}  // namespace kronika

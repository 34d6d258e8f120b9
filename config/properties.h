// Java's properties files, as Apache Kafka's servers, clients and tools have them.
//
// Pure but for reading the file. Understood are comments (# and !), separators (=, : or blanks),
// lines that go on behind a backslash, the escapes \t \n \r \f \uXXXX, and any line ends.
// Of a name that is given twice the last value counts, as in Java.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace kronika::config {

using Properties = std::map<std::string, std::string, std::less<>>;

Properties ParseProperties(std::string_view text);
// The errors are those of ReadTextFile().
Result<Properties> ReadProperties(const std::string& path);

}  // namespace kronika::config

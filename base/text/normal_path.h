// One spelling for each path, so that paths can be compared as text.
//
// Pure; any thread. No disk is read, so symbolic links are not resolved.
#pragma once

#include <string>
#include <string_view>

namespace kronika {

// Without ".", "..", repeated slashes, and a slash at the end. A relative path stays relative.
std::string NormalPath(std::string_view path);

inline bool IsSamePath(std::string_view one, std::string_view other) {
  return one == other || NormalPath(one) == NormalPath(other);
}

}  // namespace kronika

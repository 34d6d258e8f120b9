// Names the kind of file that a path of a data directory is, so that one fault stands for all
// files of that kind. A name is "part.kind". Each part has a name for files that no rule knows, so
// a new kind of file joins the sweep by itself.
//
// Pure.
#pragma once

#include <string_view>

namespace kronika::sweep {

inline constexpr std::string_view kSecondDirectory = "../second";

// `path` is relative to the first data directory, which is "".
std::string_view PlaceOf(std::string_view path);

inline bool IsInSecondDirectory(std::string_view path) {
  return path.starts_with(kSecondDirectory);
}

// The journal, the topics, the store, the files beside them, or all of the second directory.
inline std::string_view PartOf(std::string_view place) {
  return place.substr(0, place.find('.'));
}

}  // namespace kronika::sweep

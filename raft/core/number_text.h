// Indexes and terms as they stand in descriptions.
#pragma once

#include <string>

#include "base/ids.h"

namespace kronika::raft {

inline std::string Text(Index index) {
  return std::to_string(index.value);
}
inline std::string Text(Term term) {
  return std::to_string(term.value);
}

}  // namespace kronika::raft

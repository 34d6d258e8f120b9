// See normal_path.h.
#include "base/text/normal_path.h"

#include <filesystem>

namespace kronika {

std::string NormalPath(std::string_view path) {
  std::string out = std::filesystem::path(path).lexically_normal();
  while (out.size() > 1 && out.ends_with('/')) out.pop_back();
  return out;
}

}  // namespace kronika

// See data_dirs.h.
#include "config/data_dirs.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "base/text/normal_path.h"
#include "config/parts.h"
#include "config/setters.h"

namespace kronika::config {
namespace {

// Empty if `path` can be used beside the directories that `options` has.
std::string WhyUnusableDataDir(const std::string& path, const Options& options) {
  std::string unused;
  if (const Status set = SetPath(unused, path); !set) return set.error().text;
  if (path.contains('\n')) return "a path must not contain a line break";
  std::vector<std::pair<std::string_view, std::string>> others = {
      {"the first data directory", options.data_dir},
      {"the journal's directory", options.journal_device.dir}};
  for (const std::string& earlier : options.data_dirs.paths)
    others.emplace_back("the entry", earlier);
  for (const auto& [role, other] : others) {
    if (other.empty()) continue;
    const auto overlap = DescribeOverlap(NormalDirectory(path), NormalDirectory(other));
    if (overlap.empty()) continue;
    return fmt::format("{} {} {} {}; list each further disk once, with a directory of its own",
                       path, overlap, role, other);
  }
  return "";
}

}  // namespace

std::string NormalDirectory(const std::string& path) {
  std::error_code ignored;
  return NormalPath(std::filesystem::absolute(path, ignored).string());
}

std::string_view DescribeOverlap(const std::string& path, const std::string& other) {
  const auto is_inside = [](const std::string& inner, const std::string& outer) {
    return outer == "/" || inner.starts_with(outer + "/");
  };
  if (path == other) return "is the same directory as";
  if (is_inside(path, other)) return "is inside";
  return is_inside(other, path) ? "contains" : "";
}

Status SetDataDirs(Options& options, std::string_view text) {
  const auto parts = PartsOf(text);
  options.data_dirs = {.paths = {parts.begin(), parts.end()}};
  return {};
}

std::vector<std::string> RemoveUnusableDataDirs(Options& options) {
  std::vector<std::string> reasons;
  for (const std::string& path : std::exchange(options.data_dirs.paths, {})) {
    if (std::string why = WhyUnusableDataDir(path, options); !why.empty()) {
      reasons.push_back(std::move(why));
    } else {
      options.data_dirs.paths.push_back(NormalDirectory(path));
    }
  }
  return reasons;
}

}  // namespace kronika::config

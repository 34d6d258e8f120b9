// See salvage.h.
#include "broker/disks/salvage.h"

#include <fmt/format.h>

#include <utility>

#include "wal/log/segment/small_file.h"

namespace kronika::broker {
namespace {

constexpr std::string_view kSalvageEnd = "-salvage";

}  // namespace

// The group keeps a name unique that has to be shortened.
Salvage Salvage::Of(std::string folder, GroupId group, Generation generation) {
  constexpr std::size_t kNameBytesMax = 255;
  const std::string suffix = fmt::format(".{}.{}{}", group.value, generation.value, kSalvageEnd);
  std::string name = folder.substr(0, kNameBytesMax - suffix.size()) + suffix;
  return {.folder = std::move(folder), .name = std::move(name)};
}

std::optional<Salvage> Salvage::FromRecordKey(std::string_view key) {
  const std::size_t slash = key.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  return Salvage{.folder = std::string(key.substr(0, slash)),
                 .name = std::string(key.substr(slash + 1))};
}

bool IsSalvageFolder(std::string_view name) {
  return name.ends_with(kSalvageEnd);
}

void MoveAside(Files& files, const Salvage& salvage, Done<void> done) {
  Done<void> sync = [&files, done = std::move(done)](Status renamed) mutable {
    if (!renamed) return done(std::move(renamed));
    files.SyncDir("", std::move(done));
  };
  auto rename = [&files, salvage,
                 sync = std::move(sync)](const Result<std::vector<DirEntry>>& earlier) mutable {
    if (earlier) return sync({});
    if (earlier.error().code != ErrorCode::kNotFound) return sync(std::unexpected(earlier.error()));
    files.Rename(salvage.folder, salvage.name, wal::UnlessMissing(std::move(sync)));
  };
  files.List(salvage.name, std::move(rename));
}

}  // namespace kronika::broker

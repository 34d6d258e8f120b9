// See protective_settings.h.
#include "cmd/daemon/disks/protective_settings.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "base/disk/read_file.h"
#include "base/text/split.h"
#include "cmd/daemon/disks/dir_access.h"
#include "config/kafka_settings.h"
#include "metadata/identity/identity_file.h"

namespace kronika::cmd {
namespace {

constexpr std::string_view kProtectiveSettingsFile = "protective-settings";

std::string ProtectiveLine(const std::string& name, const std::string& value) {
  return fmt::format("{:?}={:?}", name, value);
}

std::optional<metadata::Identity> FindIdentityIn(const std::filesystem::path& data_dir) {
  auto identity =
      metadata::DecodeIdentity(ReadFileBytes(data_dir / metadata::kIdentityFile).value_or(""));
  if (!identity) return std::nullopt;
  return std::move(*identity);
}

// For a directory that last ran with a release that kept no list. Each start writes the lock and
// the identity. The time of the status change counts, as a copy can keep its modification time.
bool IsUnchangedSinceLastStart(const std::string& node_file,
                               const std::filesystem::path& data_dir) {
  const auto identity = FindIdentityIn(data_dir);
  struct stat file{}, link{};
  if (!identity || identity->boot_epoch == 0 || ::stat(node_file.c_str(), &file) != 0 ||
      ::lstat(node_file.c_str(), &link) != 0)
    return false;
  const auto changed = std::max(std::pair(file.st_ctim.tv_sec, file.st_ctim.tv_nsec),
                                std::pair(link.st_ctim.tv_sec, link.st_ctim.tv_nsec));
  const auto is_written_later = [&](std::string_view name) {
    struct stat other{};
    return ::stat((data_dir / name).c_str(), &other) == 0 &&
           changed < std::pair(other.st_mtim.tv_sec, other.st_mtim.tv_nsec);
  };
  return is_written_later(metadata::kDirectoryLock) && is_written_later(metadata::kIdentityFile);
}

// False only where that is certain before the broker knows its cluster's metadata.
bool MayEnforceAcls(const std::filesystem::path& data_dir, bool if_unformatted) {
  const auto identity = FindIdentityIn(data_dir);
  if (!identity) return if_unformatted;
  return identity->boot_epoch > 0 || !identity->founds() ||
         identity->access.rights == metadata::RightsMode::kEnforce;
}

}  // namespace

ProtectiveSettings::ProtectiveSettings(const config::Options& options, const std::string& node_file)
    : data_dir_(options.data_dir),
      values_(options.lost_protection_values),
      added_(options.lost_protections) {
  if (added_.empty()) return;
  const auto text = ReadFileBytes(std::filesystem::path(data_dir_) / kProtectiveSettingsFile,
                                  {.regular_file_only = true});
  if (text) {
    const auto lines = SplitAt(*text, '\n');
    for (const auto& [name, value] : values_) {
      if (std::ranges::contains(lines, ProtectiveLine(name, value))) added_.erase(name);
    }
  } else if (text.error().code != ErrorCode::kNotFound) {
    unreadable_.push_back(text.error());
  } else if (IsUnchangedSinceLastStart(node_file, data_dir_)) {
    added_.clear();
  }
}

void ProtectiveSettings::ExpectInitialEnforcement() {
  const auto identity = FindIdentityIn(data_dir_);
  has_late_initial_rights_ = identity && identity->access.rights != metadata::RightsMode::kEnforce;
}

std::vector<Error> ProtectiveSettings::Problems(bool will_enforce_acls) const {
  if (!unreadable_.empty()) return unreadable_;
  std::vector<Error> out;
  for (const auto& [name, why] : added_) {
    if (name != config::kAuthorizerSetting) {
      out.push_back({ErrorCode::kInvalidArgument, config::ExplainProtectiveSetting(why), name});
    } else if (!MayEnforceAcls(data_dir_, will_enforce_acls)) {
      out.push_back({ErrorCode::kInvalidArgument,
                     "the new cluster would not enforce ACLs; create it with `kronika format "
                     "--brokers ... --rights enforce` or `--bootstrap --initial-rights enforce`, "
                     "or remove this setting and run `kronika rights enforce` later",
                     name});
    }
  }
  return out;
}

Status ProtectiveSettings::Record() const {
  std::string text;
  for (const auto& [name, value] : values_) {
    if (!added_.contains(name)) text += ProtectiveLine(name, value) + "\n";
  }
  const std::string path = std::filesystem::path(data_dir_) / kProtectiveSettingsFile;
  const auto present = ReadFileBytes(path, {.regular_file_only = true});
  return present && *present == text ? Status() : ReplaceDataFile(path, text);
}

bool ProtectiveSettings::has_new_authorizer() const {
  return has_late_initial_rights_ || added_.contains(std::string(config::kAuthorizerSetting));
}

Status ProtectiveSettings::AcceptAuthorizer(metadata::RightsMode mode) {
  if (!has_new_authorizer()) return {};
  const std::string name(config::kAuthorizerSetting);
  if (mode != metadata::RightsMode::kEnforce) {
    return Fail(ErrorCode::kInvalidArgument,
                "the cluster does not enforce ACLs, and this setting cannot switch that on; start "
                "without it, and run `kronika rights enforce` (docs/secure/rights.md)",
                has_late_initial_rights_ ? "--initial-rights" : name);
  }
  has_late_initial_rights_ = false;
  added_.erase(name);
  IgnoreError(Record(), "the next start checks the cluster again");
  return {};
}

}  // namespace kronika::cmd

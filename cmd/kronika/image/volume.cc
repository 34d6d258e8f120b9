// See volume.h.
#include "cmd/kronika/image/volume.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/descriptor.h"
#include "cmd/cli/small_files.h"
#include "cmd/daemon/disks/further_dirs.h"
#include "config/data_dirs.h"

namespace kronika::cmd::container {
namespace {

// deploy/image/kronika-found writes it too.
constexpr const char* kVolumeMarker = ".kronika-image";

// deploy/image/layout.sh installs one for each vendor's user id: setpriv, setuid to that user.
constexpr std::string_view kUserSwitchPrefix = "/usr/local/libexec/kronika/setpriv-";

struct ExistingDirectory {
  std::string path;
  uid_t owner = 0;
};

// The directory itself, or the one in which it would be created.
ExistingDirectory NearestExisting(std::filesystem::path path) {
  struct stat found{};
  while (stat(path.c_str(), &found) != 0 && path.has_relative_path()) path = path.parent_path();
  return {.path = path, .owner = found.st_uid};
}

// Empty on the root file system.
std::string MountPointOf(std::filesystem::path path, const std::string& mounts) {
  for (; path.has_relative_path(); path = path.parent_path()) {
    if (mounts.contains(" " + path.string() + " ")) return path;
  }
  return "";
}

// These two are scratch space of a container with a read-only root.
bool IsVolume(const std::string& mount_point) {
  return !mount_point.empty() && mount_point != "/tmp" && mount_point != "/var";
}

// A broker that ran as a vendor's user has closed its directory to the image's user. Only that one
// switches, so that two vendors' users cannot pass the start back and forth.
bool MayHideData(const std::string& directory) {
  return access(fmt::format("{}{}", kUserSwitchPrefix, geteuid()).c_str(), F_OK) != 0 &&
         access((directory + "/identity").c_str(), F_OK) != 0 && errno == EACCES &&
         !CommandToBecomeVendorUser(directory).empty();
}

Status RefuseKafkaData(const std::string& directory) {
  for (const char* name :
       {"meta.properties", "__cluster_metadata-0", "recovery-point-offset-checkpoint"}) {
    if (!HasEntry(directory, name)) continue;
    return Fail(ErrorCode::kAlreadyExists,
                fmt::format("{} contains data of Apache Kafka, and was left untouched; start "
                            "Kronika on an empty volume, then copy the topics with `kronika "
                            "import` (docs/start/from-kafka.md)",
                            directory));
  }
  return {};
}

}  // namespace

bool HasEntry(const std::filesystem::path& directory, const char* name) {
  std::error_code absent;
  return std::filesystem::exists(directory / name, absent);
}

Result<std::string> ChooseVolume(const VolumeCandidates& candidates) {
  std::vector<std::string> all = {candidates.own};
  all.insert(all.end(), candidates.log_dirs.begin(), candidates.log_dirs.end());
  all.insert(all.end(), candidates.vendors.begin(), candidates.vendors.end());
  for (const char* name : {"identity", "bootstrap"}) {
    for (const std::string& directory : all) {
      if (HasEntry(directory, name)) return directory;
    }
  }
  if (const auto hidden = std::ranges::find_if(all, MayHideData); hidden != all.end())
    return *hidden;
  for (const std::string& directory : all) {
    KRONIKA_TRY(RefuseKafkaData(directory));
    if (HasEntry(directory, "owner") && HasEntry(directory, "topics"))
      KRONIKA_TRY(CheckOtherDirsAreEmpty({directory}));
  }
  for (const std::string& directory : candidates.log_dirs) {
    if (!MountPointOf(directory, candidates.mounts).empty()) return directory;
  }
  for (const std::string& directory : candidates.vendors) {
    const std::string mount = MountPointOf(directory, candidates.mounts);
    if (!IsVolume(mount)) continue;
    KRONIKA_TRY(RefuseKafkaData(mount));
    return directory;
  }
  return candidates.own;
}

std::vector<std::string> ChooseFurtherVolumes(const VolumeCandidates& candidates,
                                              const std::string& chosen) {
  std::vector<std::string> out;
  if (candidates.log_dirs.size() < 2) return out;
  for (const std::string& directory : candidates.log_dirs) {
    const std::string mount = MountPointOf(directory, candidates.mounts);
    if (config::NormalDirectory(directory) != config::NormalDirectory(chosen) && IsVolume(mount))
      out.push_back(directory);
  }
  return out;
}

bool IgnoresVendorSettings(const std::string& directory) {
  return HasEntry(directory, "identity") && !HasEntry(directory, kVolumeMarker);
}

Status MarkVolume(const std::string& directory) {
  return HasEntry(directory, kVolumeMarker) ? Status()
                                            : WriteVolumeFile(directory, kVolumeMarker, "");
}

std::vector<std::string> CommandToBecomeVendorUser(const std::string& directory) {
  const auto [path, owner] = NearestExisting(directory);
  if (owner == geteuid() || access(path.c_str(), W_OK | X_OK) == 0) return {};
  const std::string program = fmt::format("{}{}", kUserSwitchPrefix, owner);
  struct statvfs mount{};
  if (access(program.c_str(), X_OK) != 0 || prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) != 0 ||
      statvfs(program.c_str(), &mount) != 0 || (mount.f_flag & ST_NOSUID) != 0)
    return {};
  return {program, fmt::format("--reuid={}", owner)};
}

Status WriteVolumeFile(const std::string& directory, const char* name, std::string_view text) {
  if (const Status written = WriteSmallFile(directory + "/" + name, text); !written) {
    const auto [path, owner] = NearestExisting(directory);
    if (owner == geteuid()) return written;
    return Fail(ErrorCode::kIo,
                fmt::format("user {0} cannot write to {1} ({2}), which belongs to user {3}; add "
                            "'user: \"{3}\"' to the service (docker run --user {3}), or run "
                            "'chown -R {0}' on the mounted directory",
                            geteuid(), path, written.error().text, owner));
  }
  // The directory itself may be new.
  for (const std::string& path : {directory, directory + "/.."}) {
    const Descriptor folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fsync(folder.get()) != 0 && path == directory) return FileFailure(path);
  }
  return {};
}

}  // namespace kronika::cmd::container

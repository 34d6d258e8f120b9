// Chooses the data directories among a container's volumes. Main thread; blocks.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika::cmd::container {

struct VolumeCandidates {
  std::string own;                         // the image's volume, or KRONIKA_DATA_DIR
  std::vector<std::string> log_dirs = {};  // of the settings
  std::vector<std::string> vendors = {};   // the vendors' defaults
  std::string mounts = {};                 // the text of /proc/self/mounts
};

// The first that has Kronika's data, else one that only a vendor's user can read (choose again as
// that user), else the first of `log_dirs` and `vendors` that is on a
// mount, else `own`. Writes nothing. kAlreadyExists: no volume has Kronika's identity, but one
// has Kafka's data, or is a further directory of a broker.
Result<std::string> ChooseVolume(const VolumeCandidates& candidates);
// The entries of `log_dirs` beside the chosen one that are on a mount. Replicas on the container's
// own file system would be lost with it.
std::vector<std::string> ChooseFurtherVolumes(const VolumeCandidates& candidates,
                                              const std::string& chosen);
// Whether it was formatted by hand, or by an image that did not read the vendors' variables.
bool IgnoresVendorSettings(const std::string& directory);
// Creates the directory and records durably that the vendors' variables apply to it.
Status MarkVolume(const std::string& directory);
// Creates the directory, and syncs the file and its name. The error advises how to get access.
Status WriteVolumeFile(const std::string& directory, const char* name, std::string_view text);
bool HasEntry(const std::filesystem::path& directory, const char* name);
// If this user cannot write to the directory, and it belongs to the user of a vendor's image: the
// beginning of a command that runs a program as that user. Empty if the container forbids that.
std::vector<std::string> CommandToBecomeVendorUser(const std::string& directory);

}  // namespace kronika::cmd::container

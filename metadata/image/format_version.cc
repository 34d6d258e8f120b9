// The comparisons and their words; see format_version.h.
#include "metadata/image/format_version.h"

#include <fmt/format.h>

namespace kronika::metadata {

Status CheckFormatVersion(std::uint32_t version) {
  if (version <= kFormatVersion) return {};
  return Fail(ErrorCode::kUnsupported,
              fmt::format("the cluster runs metadata version {}, but this release supports up to "
                          "{}: upgrade this broker",
                          version, kFormatVersion),
              "metadata version");
}

Status CheckKnownVersion(const Image& image, BrokerId broker, std::uint32_t known) {
  if (known >= image.format_version) return {};
  return Fail(ErrorCode::kUnsupported,
              fmt::format("broker {} supports up to metadata version {}, but this cluster runs {}: "
                          "upgrade the broker",
                          broker.value, known, image.format_version),
              "metadata version");
}

Status NeedsFormatVersion(const Image& image, std::uint32_t needed) {
  if (image.format_version >= needed) return {};
  return Fail(ErrorCode::kUnsupported,
              fmt::format("this needs metadata version {}, but the cluster runs {}: upgrade every "
                          "broker, then run `kronika cluster upgrade`",
                          needed, image.format_version));
}

}  // namespace kronika::metadata

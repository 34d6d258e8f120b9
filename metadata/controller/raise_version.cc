// The decision to raise the cluster's metadata version; see controller.h.
#include <fmt/format.h>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

Result<Records> RaiseFormatVersion(const ControllerView& view, std::uint32_t version) {
  const std::uint32_t current = view.image.format_version;
  if (version == current) return Records{};
  if (version < current) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the cluster runs metadata version {}, which cannot be downgraded", current));
  }
  std::string missing;
  for (const BrokerId broker : view.image.RegisteredBrokers()) {
    const auto known = view.known_versions.find(broker);
    if (known != view.known_versions.end() && known->second >= version) continue;
    if (!missing.empty()) missing += "; ";
    missing += known == view.known_versions.end()
                   ? fmt::format("broker {} has not reported which versions it supports: start it",
                                 broker.value)
                   : fmt::format("broker {} supports up to version {}: upgrade it", broker.value,
                                 known->second);
  }
  if (!missing.empty()) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("metadata version {} is not supported by all brokers: {}", version, missing));
  }
  return Records{FormatVersionSet{.version = version}};
}

}  // namespace kronika::metadata

// See source_profile.h.
#include "services/mirror/source_profile.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/split.h"
#include "services/host/client_properties.h"

namespace kronika::mirror {
namespace {

// Whoever may create a link must not be able to send the profile's password to any address.
Status CheckProfileAddresses(std::string servers, const std::vector<HostPort>& wanted,
                             const std::string& profile) {
  std::erase_if(servers, [](char each) { return each == ' ' || each == '\t'; });
  std::vector<HostPort> allowed;
  for (std::string_view each : SplitAt(servers, ',')) {
    if (each.contains("://")) each.remove_prefix(each.find("://") + 3);
    if (auto address = HostPort::Parse(each)) allowed.push_back(std::move(*address));
  }
  for (const HostPort& address : wanted) {
    if (std::ranges::contains(allowed, address)) continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("{} is not in bootstrap.servers of the source profile {}; use an "
                            "address from there, or add this one",
                            address.Describe(), profile));
  }
  return {};
}

}  // namespace

Result<client::ClientOptions> SourceOptions(const std::string& profiles_dir,
                                            const metadata::MirrorLink& link) {
  client::ClientOptions out;
  out.metadata_timeout = client::Milliseconds(5000);  // TLS and a login to a distant site
  for (const std::string& each : link.bootstrap) {
    KRONIKA_ASSIGN(auto address, HostPort::Parse(each));
    out.brokers.push_back(std::move(address));
  }
  if (out.brokers.empty()) return Fail(ErrorCode::kInvalidArgument, "the source has no address");
  if (link.profile.empty()) return out;
  if (link.profile.starts_with('.') || link.profile.contains('/') || link.profile.contains('\0')) {
    return Fail(ErrorCode::kInvalidArgument,
                "a source profile is not a path; use NAME for the file NAME.properties in "
                "mirror_profiles_dir");
  }
  if (profiles_dir.empty()) {
    return Fail(ErrorCode::kNotFound,
                fmt::format("the source profile {0} cannot be found; on every broker, set "
                            "mirror_profiles_dir to a directory that holds {0}.properties",
                            link.profile));
  }
  const std::string path = fmt::format("{}/{}.properties", profiles_dir, link.profile);
  KRONIKA_ASSIGN(auto properties, host::ReadClientProperties(path));
  if (const auto servers = properties.find("bootstrap.servers"); servers != properties.end())
    KRONIKA_TRY(CheckProfileAddresses(servers->second, out.brokers, link.profile));
  KRONIKA_ASSIGN(out.security, host::TakeSecurity(properties));
  return out;
}

Status CheckSourceClusterId(std::string_view id, const metadata::MirrorLink& link) {
  if (id == link.source_cluster) return {};
  return Fail(ErrorCode::kFenced,
              fmt::format("the source's address leads to cluster {}, but mirror {} copies from "
                          "cluster {}; check where that address points",
                          id, link.name, link.source_cluster));
}

Status CheckSourceCluster(client::Cluster& source, const metadata::MirrorLink& link) {
  KRONIKA_ASSIGN(const auto info, source.DescribeBrokers());
  return CheckSourceClusterId(info.cluster_id, link);
}

}  // namespace kronika::mirror

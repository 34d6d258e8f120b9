// The keys of a cluster's objects. Clusters may share a bucket and a prefix.
//
//   <cluster id>/topics/<topic id>/<partition>/<chain>-<end offset>-<claim>-<generation>-<nonce>
//
// Pure. Chain and end offset have a fixed width, so a listing begins with what is deleted first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace kronika::wal {

// All three kinds of prefix end in '/'.
std::string ClusterPrefix(const Uuid& cluster);
std::string TopicPrefix(const Uuid& cluster, const Uuid& topic);

struct RemoteFolder {
  Uuid cluster;
  Uuid topic;
  std::int32_t partition = 0;
  bool operator==(const RemoteFolder&) const = default;

  std::string Prefix() const;
};

struct ExtentName {
  std::uint32_t chain = 0;
  std::int64_t end_offset = 0;
  Generation generation;
  std::uint64_t nonce = 0;  // drawn for each upload, so no key is written twice (safety rule S2)
  std::uint64_t claim =
      0;  // the cluster's last; with the generation it orders histories that forked
  bool operator==(const ExtentName&) const = default;

  std::string ToString() const;
  // Of what follows the last '/'. None: it is not an extent's name.
  static std::optional<ExtentName> Parse(std::string_view key);
};

}  // namespace kronika::wal

// See object_names.h.
#include "wal/remote/object_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kronika::wal {

std::string ClusterPrefix(const Uuid& cluster) {
  return cluster.ToString() + '/';
}

std::string TopicPrefix(const Uuid& cluster, const Uuid& topic) {
  return fmt::format("{}topics/{}/", ClusterPrefix(cluster), topic.ToString());
}

std::string RemoteFolder::Prefix() const {
  return fmt::format("{}{}/", TopicPrefix(cluster, topic), partition);
}

std::string ExtentName::ToString() const {
  return fmt::format("{:010}-{:020}-{}-{}-{:016x}", chain, end_offset, claim, generation.value,
                     nonce);
}

std::optional<ExtentName> ExtentName::Parse(std::string_view key) {
  const std::string_view name = key.substr(key.rfind('/') + 1);
  std::string_view rest = name;
  const auto take = [&rest](auto& number, int base) {
    const std::size_t length = std::min(rest.find('-'), rest.size());
    std::from_chars(rest.begin(), rest.begin() + length, number, base);
    rest.remove_prefix(std::min(length + 1, rest.size()));
  };
  ExtentName out;
  take(out.chain, 10);
  take(out.end_offset, 10);
  take(out.claim, 10);
  take(out.generation.value, 10);
  take(out.nonce, 16);
  return out.ToString() == name ? std::optional(out) : std::nullopt;
}

}  // namespace kronika::wal

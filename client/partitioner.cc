// See partitioner.h.
#include "client/partitioner.h"

#include <isa-l/crc.h>

#include <utility>

#include "base/bytes.h"
#include "base/crc32c.h"

namespace kronika::client {

std::optional<Partitioner> ParsePartitioner(std::string_view name) {
  if (name == "crc32c") return Partitioner::kCrc32c;
  if (name == "java") return Partitioner::kJava;
  if (name == "librdkafka") return Partitioner::kLibrdkafka;
  return std::nullopt;
}

std::optional<std::uint32_t> HashOfKey(Partitioner partitioner, std::string_view key) {
  switch (partitioner) {
    case Partitioner::kCrc32c:
      return crc32c::Value(AsBytes(key));
    case Partitioner::kJava:
      return JavaKeyHash(key);
    case Partitioner::kLibrdkafka:
      if (key.empty()) return std::nullopt;
      return crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(key.data()), key.size());
  }
  std::unreachable();
}

std::uint32_t JavaKeyHash(std::string_view key) {
  constexpr std::uint32_t kFactor = 0x5bd1e995;
  std::uint32_t hash = 0x9747b28c ^ static_cast<std::uint32_t>(key.size());
  for (; key.size() >= 4; key.remove_prefix(4)) {
    const std::uint32_t word = LoadLe<std::uint32_t>(AsBytes(key).data()) * kFactor;
    hash = (hash * kFactor) ^ ((word ^ (word >> 24)) * kFactor);
  }
  for (std::size_t i = 0; i < key.size(); ++i)
    hash ^= std::uint32_t{static_cast<unsigned char>(key[i])} << (8 * i);
  if (!key.empty()) hash *= kFactor;
  hash = (hash ^ (hash >> 13)) * kFactor;
  return (hash ^ (hash >> 15)) & 0x7fffffff;
}

}  // namespace kronika::client

// Which partition a key goes to, as the common producers choose it: the key's hash modulo the
// number of partitions.
//
// Pure. Sources: Kafka's BuiltInPartitioner; librdkafka's `partitioner=consistent_random`.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace kronika::client {

enum class Partitioner : std::uint8_t { kCrc32c, kJava, kLibrdkafka };
// "crc32c", "java" or "librdkafka".
std::optional<Partitioner> ParsePartitioner(std::string_view name);

// None: any partition will do, as librdkafka has it for an empty key.
std::optional<std::uint32_t> HashOfKey(Partitioner partitioner, std::string_view key);
// MurmurHash2 with Kafka's seed, without the sign.
std::uint32_t JavaKeyHash(std::string_view key);

}  // namespace kronika::client

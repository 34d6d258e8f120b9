// The topic in which the schema registry keeps its state, and whether the registry may write to it.
// The topic is "marked" if it has kSchemaRegistryConfig=true (decision 0072).
//
// Pure functions; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kronika::metadata {

class Image;
struct Topic;

inline constexpr std::string_view kSchemasTopic = "_schemas";
inline constexpr std::string_view kSchemaRegistryConfig = "kronika.schema.registry";

enum class SchemasTopicState : std::uint8_t {
  kMissing,
  kForeign,  // not marked: another registry may write to it
  kMirrored,
  kRestoring,
  kWritable,
};
SchemasTopicState StateOfSchemasTopic(const Image& image);

bool HasRegistryMark(const Topic& topic);
// Whether only the registry may write to it. A mirror and a restore carry the mark, which takes
// effect when they end.
bool IsOwnedByRegistry(const Topic& topic);

// Identifies the history of the topic's log. It changes with each recovery, restore, and beginning
// or end of a mirror, after which the log may lack records that were acknowledged.
std::string SchemasLineage(const Image& image, const Topic& topic);

// Whether records may name schema ids that the topic has lost. `stored_lineage` is the last one
// that the registry wrote to the topic; empty if it has written none.
bool MayHaveLostSchemas(const Image& image, const Topic& topic, std::string_view stored_lineage);

// For a topic that may have lost schemas: one for each recovery since the registry stored these
// two, and one for a restore or a mirror's end. At least 1.
std::int64_t CountLineageChanges(const Image& image, const Topic& topic,
                                 std::string_view stored_lineage, std::int64_t stored_generation);

}  // namespace kronika::metadata

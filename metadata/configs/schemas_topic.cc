// See schemas_topic.h.
#include "metadata/configs/schemas_topic.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/configs/topic_configs.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::metadata {
namespace {

// Lineages are stored in the topic, so their layout does not change.
std::string LineagePrefix(const Image& image, const Topic& topic) {
  return fmt::format("{}/{}/", image.cluster.ToString(), topic.id.ToString());
}

std::string LineageIn(std::int64_t generation, const Image& image, const Topic& topic) {
  return fmt::format("{}{}/{}{}", LineagePrefix(image, topic), generation,
                     topic.mirror ? topic.mirror->period : 0, IsMirroring(topic) ? "m" : "");
}

}  // namespace

SchemasTopicState StateOfSchemasTopic(const Image& image) {
  const TopicPtr topic = image.FindTopic(kSchemasTopic);
  if (!topic) return SchemasTopicState::kMissing;
  if (IsMirroring(*topic)) return SchemasTopicState::kMirrored;
  if (topic->Config(kRestoreConfig) != nullptr) return SchemasTopicState::kRestoring;
  return HasRegistryMark(*topic) ? SchemasTopicState::kWritable : SchemasTopicState::kForeign;
}

bool HasRegistryMark(const Topic& topic) {
  const std::string* mark = topic.Config(kSchemaRegistryConfig);
  return mark != nullptr && ConfigAsBool(*mark);
}

bool IsOwnedByRegistry(const Topic& topic) {
  return topic.name == kSchemasTopic && HasRegistryMark(topic) && !IsMirroring(topic) &&
         topic.Config(kRestoreConfig) == nullptr;
}

std::string SchemasLineage(const Image& image, const Topic& topic) {
  return LineageIn(image.generation.value, image, topic);
}

bool MayHaveLostSchemas(const Image& image, const Topic& topic, std::string_view stored_lineage) {
  if (!stored_lineage.empty()) return stored_lineage != SchemasLineage(image, topic);
  // A recovery may have taken the whole topic, with the stored lineage.
  return image.generation.value > 1 ||
         (topic.mirror && topic.mirror->state == MirrorState::kFailedOver);
}

std::int64_t CountLineageChanges(const Image& image, const Topic& topic,
                                 std::string_view stored_lineage, std::int64_t stored_generation) {
  // The generation of another topic says nothing, even if its cluster had the same id.
  const bool same_topic = stored_lineage.starts_with(LineagePrefix(image, topic));
  const std::int64_t known = same_topic ? stored_generation : 1;
  const std::int64_t recoveries = std::int64_t{image.generation.value} - known;
  const bool moved = stored_lineage != LineageIn(known, image, topic);
  return std::max<std::int64_t>(recoveries + (moved ? 1 : 0), 1);
}

}  // namespace kronika::metadata

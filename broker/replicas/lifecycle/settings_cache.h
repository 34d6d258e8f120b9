// SettingsCache: the settings of topics under the defaults in force on this broker. A topic's
// partitions are asked for one after the other, so it keeps those of the last topic.
//
// On the shard's loop. A topic of the image never changes: a change makes another object.
#pragma once

#include <utility>

#include "metadata/configs/topic_configs.h"
#include "metadata/image/image.h"

namespace kronika::broker {

class SettingsCache {
 public:
  void SetDefaults(metadata::ConfigMap defaults) {
    defaults_ = std::move(defaults);
    topic_ = nullptr;
  }

  metadata::TopicSettings Of(const metadata::TopicPtr& topic, std::int32_t partition) {
    if (topic != topic_) {
      settings_ = metadata::ResolveSettings(*topic, defaults_);
      topic_ = topic;
    }
    metadata::TopicSettings out = settings_;
    if (topic->mirror && std::cmp_less(partition, topic->mirror->begins_at.size()))
      out.mirror.begins_at = topic->mirror->begins_at[static_cast<std::size_t>(partition)];
    return out;
  }

 private:
  metadata::ConfigMap defaults_;
  metadata::TopicPtr topic_;
  metadata::TopicSettings settings_;
};

}  // namespace kronika::broker

// Recognizes the internal topics of Kafka Streams, which names them APPLICATION-NAME-KIND. The
// application's id is also that of its group. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "metadata/image/image.h"

namespace kronika::broker {

inline bool NamesChangelogTopic(std::string_view name) {
  return name.ends_with("-changelog");
}

inline bool NamesRepartitionTopic(std::string_view name) {
  return name.ends_with("-repartition");
}

// The application of an internal topic: the longest beginning of its name that is a group's id, and
// leaves a NAME. Empty if there is none.
inline std::string_view FindApplicationOf(std::string_view topic, const auto& groups) {
  std::string_view id = topic.substr(0, topic.rfind('-'));
  while (id.contains('-')) {
    id = id.substr(0, id.rfind('-'));
    if (groups.contains(std::string(id))) return id;
  }
  return {};
}

// Whether no retention limit, but only the application, deletes the topic's records. It deletes
// those that it has processed and committed.
inline bool IsPurgedOnlyByStreams(const metadata::Topic& topic) {
  if (!NamesRepartitionTopic(topic.name)) return false;
  const std::string* age_max = topic.Config("retention.ms");
  const std::string* bytes_max = topic.Config("retention.bytes");
  return age_max != nullptr && *age_max == "-1" && (bytes_max == nullptr || *bytes_max == "-1");
}

}  // namespace kronika::broker

// See bucket.h.
#include "metadata/image/bucket.h"

namespace kronika::metadata {

std::string TopicFolder::ToString() const {
  return cluster.ToString() + '/' + topic.ToString();
}

std::optional<TopicFolder> TopicFolder::Parse(std::string_view text) {
  const auto slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto first = Uuid::Parse(text.substr(0, slash));
  const auto second = Uuid::Parse(text.substr(slash + 1));
  if (!first || !second) return std::nullopt;
  return TopicFolder{.cluster = *first, .topic = *second};
}

}  // namespace kronika::metadata

// See matching_topics.h.
#include "cmd/kafka_tools/matching_topics.h"

#include <algorithm>

namespace kronika::cmd {

// std::regex tells of a wrong expression by an exception, which ends here.
Result<std::regex> CompileTopicPattern(std::string text) {
  std::erase_if(text, [](char letter) { return letter == ' ' || letter == '"' || letter == '\''; });
  std::ranges::replace(text, ',', '|');
  try {
    return std::regex(text, std::regex::ECMAScript | std::regex::optimize);
  } catch (const std::regex_error&) {
    return Fail(ErrorCode::kInvalidArgument, text + " is an invalid regex.");
  }
}

Result<std::vector<client::TopicInfo>> MatchingTopics(client::Cluster& cluster,
                                                      const std::optional<std::string>& pattern,
                                                      bool with_internal) {
  std::optional<std::regex> wanted;
  if (pattern) {
    KRONIKA_ASSIGN(wanted, CompileTopicPattern(*pattern));
  }
  KRONIKA_ASSIGN(auto info, cluster.Describe(std::nullopt));
  std::erase_if(info.topics, [&](const client::TopicInfo& topic) {
    return (topic.internal && !with_internal) || (wanted && !std::regex_match(topic.name, *wanted));
  });
  return std::move(info.topics);
}

}  // namespace kronika::cmd

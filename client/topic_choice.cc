// See topic_choice.h.
#include "client/topic_choice.h"

#include "base/text/parse_number.h"

namespace kronika::client {

Result<std::vector<std::int32_t>> ParseNumbers(std::string_view text) {
  std::vector<std::int32_t> out;
  for (std::string_view rest = text;;) {
    const std::string_view word = rest.substr(0, rest.find(','));
    const auto number = ParseWhole<std::int32_t>(word);
    if (!number || *number < 0) {
      return Fail(ErrorCode::kInvalidArgument,
                  "'" + std::string(text) + "' is not a list of numbers like 1,2,4");
    }
    out.push_back(*number);
    if (word.size() == rest.size()) return out;
    rest.remove_prefix(word.size() + 1);
  }
}

Result<TopicChoice> ParseTopicChoice(std::string_view text, std::string_view option) {
  const auto colon = text.find(':');
  Result<std::vector<std::int32_t>> partitions;
  if (colon != std::string_view::npos) partitions = ParseNumbers(text.substr(colon + 1));
  if (text.empty() || colon == 0 || !partitions) {
    return Fail(ErrorCode::kInvalidArgument,
                "'" + std::string(text) + "' is not TOPIC or TOPIC:PARTITION,...",
                std::string(option));
  }
  return TopicChoice{std::string(text.substr(0, colon)), std::move(*partitions)};
}

}  // namespace kronika::client

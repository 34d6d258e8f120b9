// The words behind a tool's name, read as Kafka's tools read them: `--topic t`, `--topic=t`,
// `-topic t`, and any beginning of an option that no other one has.
//
// Pure. CLI11 takes none of the last two and words its errors otherwise.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"

namespace kronika::cmd {

// Lists that ReadToolWords() adds to the options: all words, those that belong to no option, and
// the whole names of the options in their order.
inline constexpr std::string_view kAllWords = "WORDS";
inline constexpr std::string_view kPlainWords = "PLAIN";
inline constexpr std::string_view kOptionOrder = "ORDER";

// The name of a value that may be left out stands in brackets: "[states]".
inline bool HasOptionalValue(const Option& option) {
  return option.value.starts_with('[');
}

// The error is a sentence for the user. --help and --version are known to all.
std::expected<Arguments, std::string> ReadToolWords(const std::vector<Option>& options,
                                                    const std::vector<std::string_view>& words);

}  // namespace kronika::cmd

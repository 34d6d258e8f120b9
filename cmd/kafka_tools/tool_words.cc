// See tool_words.h.
#include "cmd/kafka_tools/tool_words.h"

#include <fmt/format.h>

#include <optional>

namespace kronika::cmd {
namespace {

constexpr Option kHelp{.name = "--help"};
constexpr Option kVersion{.name = "--version"};

// `name` without hyphens; null: none has it, or several begin with it.
const Option* Find(const std::vector<Option>& options, std::string_view name) {
  std::vector<const Option*> all = {&kHelp, &kVersion};
  for (const Option& option : options) all.push_back(&option);
  std::erase_if(all,
                [&](const Option* option) { return !option->name.substr(2).starts_with(name); });
  for (const Option* option : all) {
    if (option->name.substr(2) == name) return option;
  }
  return all.size() == 1 ? all.front() : nullptr;
}

}  // namespace

std::expected<Arguments, std::string> ReadToolWords(const std::vector<Option>& options,
                                                    const std::vector<std::string_view>& words) {
  Arguments out;
  for (const std::string_view word : words) out.Add(kAllWords, std::string(word));
  for (std::size_t i = 0; i < words.size(); ++i) {
    std::string_view word = words[i];
    if (!word.starts_with('-') || word == "-") {
      out.Add(kPlainWords, std::string(word));
      continue;
    }
    if (word == "--") break;
    word.remove_prefix(word.starts_with("--") ? 2 : 1);
    const auto equals = word.find('=');
    const std::string_view name = word.substr(0, equals);
    const Option* option = Find(options, name);
    if (option == nullptr)
      return std::unexpected(fmt::format("{} is not a recognized option", name));
    out.Add(kOptionOrder, std::string(option->name));
    if (option->value.empty()) {
      out.AddFlag(option->name);
      continue;
    }
    std::optional<std::string_view> value;
    if (equals != std::string_view::npos) value = word.substr(equals + 1);
    const bool optional = HasOptionalValue(*option);
    if (!value && i + 1 < words.size() && !words[i + 1].starts_with(optional ? "-" : "--"))
      value = words[++i];
    if (!value && optional) value = "";
    const std::string_view whole = option->name.substr(2);
    if (!value) return std::unexpected(fmt::format("Option {} requires an argument", whole));
    if (out.Has(option->name) && !option->repeated) {
      return std::unexpected(
          fmt::format("Found multiple arguments for option {}, but you asked for only one", whole));
    }
    out.Add(option->name, std::string(*value));
  }
  return out;
}

}  // namespace kronika::cmd

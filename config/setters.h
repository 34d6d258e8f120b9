// The text forms that many keys of the node file share: counts, sizes, choices, paths, addresses.
//
// Pure. Errors are kInvalidArgument with a sentence.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/text/utf8.h"
#include "config/options.h"
#include "raft/wire/links.h"

namespace kronika::config {

inline std::unexpected<Error> RefuseValue(std::string why) {
  return Fail(ErrorCode::kInvalidArgument, std::move(why));
}

struct Range {
  std::uint64_t min = 0;
  std::uint64_t max = 0;
};

inline Result<std::uint64_t> ParseCount(std::string_view text, Range range) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool whole = error == std::errc{} && end == text.data() + text.size();
  if (whole && value >= range.min && value <= range.max) return value;
  return RefuseValue(
      fmt::format("'{}' is not a whole number from {} to {}", text, range.min, range.max));
}

template <class Field>
Status SetCount(Field& field, std::string_view text, Range range) {
  KRONIKA_ASSIGN(const auto value, ParseCount(text, range));
  field = static_cast<Field>(value);
  return {};
}

inline Status SetWorkers(Options& options, std::string_view text) {
  options.workers.reset();
  if (text == "auto" || SetCount(options.workers.emplace(), text, {1, 64})) return {};
  return RefuseValue(fmt::format("'{}' is not a whole number from 1 to 64, or auto", text));
}

inline Status SetShards(Options& options, std::string_view text) {
  options.shards.reset();
  if (text == "auto") return {};
  std::uint32_t& shards = options.shards.emplace();
  if (SetCount(shards, text, {0, raft::kSlots}) && raft::IsShardCount(shards)) return {};
  return RefuseValue(fmt::format("'{}' is not one of auto, 0, 2, 4, 8, 16, 32 and 64", text));
}

inline Status SetSize(std::uint64_t& field, std::string_view text, Range range) {
  KRONIKA_ASSIGN(const auto value, ParseSize(text));
  if (value < range.min || value > range.max) {
    return RefuseValue(fmt::format("{} is not between {} and {}", text, FormatSize(range.min),
                                   FormatSize(range.max)));
  }
  field = value;
  return {};
}

// "auto" is 0.
inline Status SetSizeOrAuto(std::uint64_t& field, std::string_view text, Range range) {
  if (text != "auto") return SetSize(field, text, range);
  field = 0;
  return {};
}

template <class Choice>
struct Named {
  std::string_view name;
  Choice value;
};

template <class Choice, std::size_t kCount>
Status SetChoice(Choice& field, std::string_view text, const Named<Choice> (&choices)[kCount]) {
  std::string names;
  std::string wanted(text);  // INFO and True, too
  std::ranges::transform(wanted, wanted.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; });
  for (const auto& choice : choices) {
    if (choice.name == wanted) {
      field = choice.value;
      return {};
    }
    names += fmt::format("{}{}", names.empty() ? "" : ", ", choice.name);
  }
  return RefuseValue(fmt::format("'{}' is not one of {}", text, names));
}

// Only a shell knows what ~ is; a folder of that name is not meant.
inline Status SetPath(std::string& field, std::string_view text) {
  if (text.starts_with('~')) {
    return RefuseValue(fmt::format(
        "'{}' begins with ~, which is not expanded here; use the full path, or ./~ for a literal ~",
        text));
  }
  field = text;
  return {};
}

inline Result<HostPort> ParseAddress(std::string_view text) {
  if (!IsUtf8(text))
    return RefuseValue(fmt::format("'{}' is not UTF-8; write it in that encoding", ToUtf8(text)));
  auto address = HostPort::Parse(text);
  if (address && address->port == 0) return RefuseValue(fmt::format("'{}' has no port", text));
  return address;
}

inline Status SetAddress(HostPort& field, std::string_view text) {
  KRONIKA_ASSIGN(field, ParseAddress(text));
  return {};
}

inline Status SetRegistryListener(Options& options, std::string_view text) {
  options.schema_registry_listener.reset();
  return text.empty() ? Status() : SetAddress(options.schema_registry_listener.emplace(), text);
}

// A file of certificates or keys. A key that was pasted in its place is not repeated in the error.
inline Status SetKeyPath(std::string& field, std::string_view text) {
  if (text.contains("-----") || text.contains('\n') || text.contains("://"))
    return RefuseValue("the path of a file is expected, not its content or a URL");
  return SetPath(field, text);
}

template <std::string Options::* kField>
Status SetKeyFile(Options& options, std::string_view text) {
  return SetKeyPath(options.*kField, text);
}

inline Status SetSchemaRegistryUrl(Options& options, std::string_view text) {
  if (!text.empty() && !text.starts_with("http://") && !text.starts_with("https://"))
    return RefuseValue("a URL that begins with http:// or https:// is expected");
  if (text.contains('@'))
    return RefuseValue("put the credentials into console_schema_registry_login_file, not the URL");
  options.console_schema_registry.url = text;
  return {};
}

template <std::string ExternalRegistry::* kField>
Status SetSchemaRegistryFile(Options& options, std::string_view text) {
  return SetKeyPath(options.console_schema_registry.*kField, text);
}

template <std::string Options::* kField>
Status SetText(Options& options, std::string_view text) {
  options.*kField = text;
  return {};
}

}  // namespace kronika::config

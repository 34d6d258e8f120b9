// See jaas_file.h.
#include "cmd/kronika/image/jaas_file.h"

#include <algorithm>

#include "config/parts.h"

namespace kronika::cmd::container {
namespace {

// The length of the comment, quoted string or single character with which `text` begins.
std::size_t JaasTokenLength(std::string_view text) {
  if (text.starts_with("//")) return std::min(text.find('\n'), text.size());
  if (text.starts_with("/*")) return std::min(text.find("*/", 2), text.size() - 2) + 2;
  if (text.front() != '"' && text.front() != '\'') return 1;
  std::size_t end = 1;
  while (end < text.size() && text[end] != text.front()) end += text[end] == '\\' ? 2 : 1;
  return std::min(end + 1, text.size());
}

}  // namespace

Result<JaasSections> ParseJaasFile(std::string_view text) {
  const auto malformed = Fail(ErrorCode::kInvalidArgument,
                              "expected `KafkaServer { MODULE required name=\"value\" ...; };`, "
                              "with both semicolons");
  JaasSections out;
  std::string section, pending;
  while (!text.empty()) {
    const std::string_view token = text.substr(0, JaasTokenLength(text));
    text.remove_prefix(token.size());
    if (token != "{" && token != ";" && token != "}") {
      const bool blank = token.starts_with("//") || token.starts_with("/*") || token <= " ";
      pending += blank ? " " : token;
      continue;
    }
    const std::string words(config::Trimmed(pending));
    pending.clear();
    if (token == "{" && section.empty() && !words.empty()) {
      section = words;
    } else if (token == ";" && !section.empty() && !words.empty()) {
      out[section].push_back(words + ";");
    } else if (token == "{" || !words.empty()) {
      return malformed;
    } else if (token == "}") {
      section.clear();
    }
  }
  if (!section.empty() || !config::Trimmed(pending).empty()) return malformed;
  return out;
}

}  // namespace kronika::cmd::container

// See properties.h.
#include "config/properties.h"

#include <utf8cpp/utf8.h>

#include <charconv>
#include <utility>

#include "base/disk/read_file.h"

namespace kronika::config {
namespace {

constexpr std::string_view kBlanks = " \t\f";
constexpr std::string_view kLineEnds = "\r\n";

// Takes what stands behind a backslash.
void TakeEscape(std::string_view& text, std::string& out) {
  if (text.empty()) return;
  const char letter = text.front();
  text.remove_prefix(1);
  constexpr std::string_view kNamed = "tnrf", kMeant = "\t\n\r\f";
  std::uint32_t point = 0;
  const std::string hex(text.substr(0, 4));
  const char* const end = hex.data() + hex.size();
  if (letter == 'u' && hex.size() == 4 && std::from_chars(hex.data(), end, point, 16).ptr == end) {
    text.remove_prefix(4);
    utf8::unchecked::append(point, std::back_inserter(out));
    return;
  }
  const auto named = kNamed.find(letter);
  out += named == std::string_view::npos ? letter : kMeant[named];
}

std::string_view TakeBlanks(std::string_view text, std::string_view blanks) {
  return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

bool EndsInBackslash(std::string_view line) {
  const auto last = line.find_last_not_of('\\');
  const std::size_t count = line.size() - (last == std::string_view::npos ? 0 : last + 1);
  return count % 2 == 1;
}

// One line with those that continue it, without the backslashes between them.
std::string TakeLine(std::string_view& text) {
  std::string out;
  while (!text.empty()) {
    const auto end = std::min(text.find_first_of(kLineEnds), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end);
    if (text.starts_with("\r\n")) text.remove_prefix(1);
    if (!text.empty()) text.remove_prefix(1);
    const bool comment = out.empty() && (line.starts_with('#') || line.starts_with('!'));
    const bool goes_on = !comment && EndsInBackslash(line);
    out += line.substr(0, line.size() - (goes_on ? 1 : 0));
    if (!goes_on) break;
    text = TakeBlanks(text, kBlanks);
  }
  return out;
}

std::string Unescape(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const char letter = text.front();
    text.remove_prefix(1);
    if (letter == '\\') {
      TakeEscape(text, out);
    } else {
      out += letter;
    }
  }
  return out;
}

// Where the name ends.
std::size_t EndOfName(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':' || kBlanks.contains(line[i])) {
      return i;
    }
  }
  return line.size();
}

}  // namespace

Properties ParseProperties(std::string_view text) {
  Properties out;
  while (!(text = TakeBlanks(text, " \t\f\r\n")).empty()) {
    // Files that were joined keep their marks, which would hide a name such as security.protocol.
    if (utf8::starts_with_bom(text.begin(), text.end())) {
      text.remove_prefix(sizeof utf8::bom);
      continue;
    }
    const std::string whole = TakeLine(text);
    std::string_view line = whole;
    if (line.starts_with('#') || line.starts_with('!')) continue;
    const std::size_t end = EndOfName(line);
    std::string name = Unescape(line.substr(0, end));
    line = TakeBlanks(line.substr(end), kBlanks);
    if (line.starts_with('=') || line.starts_with(':')) line = TakeBlanks(line.substr(1), kBlanks);
    out.insert_or_assign(std::move(name), Unescape(line));
  }
  return out;
}

Result<Properties> ReadProperties(const std::string& path) {
  KRONIKA_ASSIGN(const auto text, ReadTextFile(path));
  return ParseProperties(text);
}

}  // namespace kronika::config

// See printable.h.
#include "cmd/cli/terminal/printable.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/text/utf8.h"

namespace kronika::cmd {
namespace {

struct Utf8Character {
  std::string_view bytes;
  std::optional<std::uint32_t> code_point;  // none: one byte that is no part of UTF-8
};

Utf8Character FirstCharacter(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  if (lead < 0x80) return {text.substr(0, 1), lead};
  const std::size_t size = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
  const std::string_view bytes = text.substr(0, size);
  if (!IsUtf8(bytes)) return {text.substr(0, 1), std::nullopt};
  std::uint32_t point = lead & (0x7FU >> size);
  for (const unsigned char byte : bytes.substr(1)) point = (point << 6) | (byte & 0x3FU);
  return {bytes, point};
}

bool IsControlCharacter(std::uint32_t point) {
  return point < 0x20 || (point >= 0x7F && point <= 0x9F) || (point >= 0x2028 && point <= 0x202E) ||
         (point >= 0x2066 && point <= 0x2069);
}

// `escape` gives what stands for a control character or a wrong byte.
std::string ReplaceControls(std::string_view text, std::string_view kept,
                            std::string (*escape)(const Utf8Character&)) {
  std::string out;
  for (;;) {
    const auto* other =
        std::ranges::find_if(text, [](unsigned char byte) { return byte < ' ' || byte > '~'; });
    out.append(text.begin(), other);
    text = {other, text.end()};
    if (text.empty()) return out;
    const Utf8Character next = FirstCharacter(text);
    if (kept.contains(text.front()) || (next.code_point && !IsControlCharacter(*next.code_point))) {
      out += next.bytes;
    } else {
      out += escape(next);
    }
    text.remove_prefix(next.bytes.size());
  }
}

std::string HexEscape(const Utf8Character& character) {
  std::string out;
  for (const unsigned char byte : character.bytes) out += fmt::format("\\x{:02x}", byte);
  return out;
}

std::string JsonEscape(const Utf8Character& character) {
  return character.code_point ? fmt::format("\\u{:04x}", *character.code_point) : "?";
}

}  // namespace

std::string Printable(std::string_view text) {
  return ReplaceControls(text, "", &HexEscape);
}

std::string PrintableLines(std::string_view text) {
  return ReplaceControls(text, "\n\t", &HexEscape);
}

std::string PrintableJson(std::string_view json) {
  return ReplaceControls(json, "", &JsonEscape);
}

}  // namespace kronika::cmd

// See text_encoding.h. Source: YAML 1.2, section 5.2, for telling encodings by their first bytes.
#include "base/text/text_encoding.h"

#include <fmt/format.h>
#include <iconv.h>

#include <algorithm>
#include <cstdint>

namespace kronika {
namespace {

// By the byte order mark, or by the zeros of a first character that is ASCII; null: neither.
const char* WideEncodingOf(std::string_view bytes) {
  const auto zero = [&](std::size_t i) { return i < bytes.size() && bytes[i] == '\0'; };
  if (zero(0) && zero(1)) return "UTF-32BE";
  if (zero(2) && zero(3)) return "UTF-32LE";
  if (zero(0) || bytes.starts_with("\xFE\xFF")) return "UTF-16BE";
  if (zero(1) || bytes.starts_with("\xFF\xFE")) return "UTF-16LE";
  return nullptr;
}

}  // namespace

Result<std::string> ConvertToUtf8(const char* encoding, std::string bytes) {
  std::string out(bytes.size() / 2 * 3, '\0');  // two bytes become three at most
  iconv_t converter = iconv_open("UTF-8", encoding);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return Fail(ErrorCode::kUnsupported,
                fmt::format("this system cannot convert {}; save the text as UTF-8", encoding));
  }
  char* from = bytes.data();
  char* to = out.data();
  std::size_t from_left = bytes.size();
  std::size_t to_left = out.size();
  const bool converted = iconv(converter, &from, &from_left, &to, &to_left) != SIZE_MAX;
  iconv_close(converter);
  if (!converted) {
    return Fail(
        ErrorCode::kInvalidArgument,
        fmt::format("the text begins as {}, but is not valid in that encoding; save it as UTF-8",
                    encoding));
  }
  out.resize(out.size() - to_left);
  return out;
}

Result<std::string> DecodeText(std::string bytes) {
  if (const char* encoding = WideEncodingOf(bytes)) {
    KRONIKA_ASSIGN(bytes, ConvertToUtf8(encoding, std::move(bytes)));
  }
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  if (bytes.starts_with(kMark)) bytes.erase(0, kMark.size());
  if (!bytes.contains('\n')) std::ranges::replace(bytes, '\r', '\n');
  const auto zero = std::ranges::find(bytes, '\0');
  if (zero == bytes.end()) return bytes;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("line {} has a zero byte, so this is not a text file; save it as UTF-8",
                          std::count(bytes.begin(), zero, '\n') + 1));
}

}  // namespace kronika

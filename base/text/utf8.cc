// See utf8.h.
#include "base/text/utf8.h"

#include <utf8cpp/utf8.h>

namespace kronika {

bool IsUtf8(std::string_view text) {
  return utf8::is_valid(text.begin(), text.end());
}

std::string ToUtf8(std::string_view text) {
  std::string out(text);
  for (auto at = out.begin(); (at = utf8::find_invalid(at, out.end())) != out.end();) *at = '?';
  return out;
}

Result<std::string_view> WithoutByteOrderMark(std::string_view text) {
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF") ||
      text.starts_with(std::string_view("\0\0\xFE\xFF", 4))) {
    return Fail(ErrorCode::kInvalidArgument,
                "the text is UTF-16 or UTF-32; save it as UTF-8 (`iconv -f UTF-16 -t UTF-8` "
                "converts UTF-16)");
  }
  return text.substr(utf8::starts_with_bom(text.begin(), text.end()) ? sizeof utf8::bom : 0);
}

}  // namespace kronika

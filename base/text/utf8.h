// UTF-8, the one encoding of text here. A client's names must be valid, since they come back to
// other clients, whose decoders may refuse a whole answer for one byte, as Prometheus does a page.
//
// Pure; any thread. The work is UTF8-CPP's.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace kronika {

bool IsUtf8(std::string_view text);

// The text with a question mark for each byte that is no part of UTF-8.
std::string ToUtf8(std::string_view text);

// kInvalidArgument: the mark is that of UTF-16 or UTF-32. No other byte is examined.
Result<std::string_view> WithoutByteOrderMark(std::string_view text);

}  // namespace kronika

// Text as editors and shells save it. The conversion is the C library's.
//
// Any thread. Errors: kInvalidArgument, the bytes are no such text; kUnsupported, the C library
// lacks the encoding.
#pragma once

#include <string>

#include "base/result.h"

namespace kronika {

// `encoding`: UTF-16 or UTF-32 with its byte order, such as "UTF-16LE".
Result<std::string> ConvertToUtf8(const char* encoding, std::string bytes);

// UTF-16 and UTF-32 become UTF-8, and a byte order mark goes. In a text without any line feed,
// carriage returns become line feeds. Other bytes stay as they are; a zero is refused.
Result<std::string> DecodeText(std::string bytes);

}  // namespace kronika

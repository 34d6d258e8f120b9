// Base64 with padding, as SCRAM and HTTP's Basic login use it.
//
// Pure; any thread. Source: RFC 4648, section 4.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kronika {

std::string ToBase64(std::string_view bytes);
// Nothing unless `text` is exactly what ToBase64 makes of some bytes.
std::optional<std::string> FromBase64(std::string_view text);

}  // namespace kronika

// Parses the query of a URL, or the body of an HTML form (application/x-www-form-urlencoded).
//
// Pure; any thread. Source: the URL Standard, section 5.1.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kronika {

struct QueryParameter {
  std::string name;
  std::string value;  // empty if there is no "="
};

// `text` is what follows the question mark. The parameters are decoded, and keep their order.
std::vector<QueryParameter> ParseQuery(std::string_view text);

// Decodes %XX and +. A % without two hex digits stands for itself.
std::string DecodeFormValue(std::string_view text);
// Escapes all but the unreserved characters of RFC 3986.
std::string EncodeFormValue(std::string_view text);

}  // namespace kronika

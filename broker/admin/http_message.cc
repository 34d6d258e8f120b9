// See http_message.h.
#include "broker/admin/http_message.h"

#include <algorithm>
#include <cctype>

namespace kronika::broker::admin {

bool SameButForCase(std::string_view one, std::string_view other) {
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  return std::ranges::equal(one, other, {}, lower, lower);
}

std::optional<std::string_view> HttpRequest::Header(std::string_view name) const {
  for (const auto& header : headers) {
    if (SameButForCase(header.name, name)) return header.value;
  }
  return std::nullopt;
}

HttpAnswer ErrorAnswer(int status, std::string_view text) {
  return {.status = status, .body = std::string(text) + "\n"};
}

bool HttpRequest::IsProxied() const {
  return Header("Forwarded") || Header("X-Forwarded-For") || Header("X-Real-IP") || Header("Via");
}

}  // namespace kronika::broker::admin

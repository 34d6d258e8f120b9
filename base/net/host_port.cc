#include "base/net/host_port.h"

#include <fmt/format.h>

#include "base/text/parse_number.h"

namespace kronika {

std::string HostPort::Describe() const {
  const bool brackets = host.find(':') != std::string::npos;
  return brackets ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

Result<HostPort> HostPort::Parse(std::string_view text) {
  auto refuse = [&] {
    return Fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not HOST:PORT", text));
  };
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return refuse();
  std::string_view host = text.substr(0, colon);
  const std::string_view digits = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return refuse();  // an IPv6 address without brackets: which colon starts the port is a guess
  }
  const auto port = ParseWhole<std::uint16_t>(digits);
  if (host.empty() || !port) return refuse();
  return HostPort{.host = std::string(host), .port = *port};
}

bool HostPort::loopback() const {
  const bool numeric = host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || host == "::1" || (numeric && host.starts_with("127."));
}

bool HostPort::wildcard() const {
  return host == "0.0.0.0" || host == "::";
}

}  // namespace kronika

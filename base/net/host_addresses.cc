// See host_addresses.h.
#include "base/net/host_addresses.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/net/host_port.h"

namespace kronika {
namespace {

using AddressList = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

// Null if the name is unknown.
AddressList ResolveHost(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  const bool known = ::getaddrinfo(host.c_str(), nullptr, &hints, &found) == 0;
  return {known ? found : nullptr, &freeaddrinfo};
}

void AppendNumericHost(const sockaddr* address, std::vector<std::string>& out) {
  std::array<char, NI_MAXHOST> text{};
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
    return;
  const socklen_t size = address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0)
    out.emplace_back(text.data());
}

}  // namespace

std::vector<std::string> AddressesOf(const std::string& host) {
  const AddressList found = ResolveHost(host, 0);
  std::vector<std::string> out;
  for (const addrinfo* each = found.get(); each != nullptr; each = each->ai_next)
    AppendNumericHost(each->ai_addr, out);
  return out;
}

bool IsThisMachine(const std::string& host) {
  std::vector<std::string> own;
  if (ifaddrs* interfaces = nullptr; ::getifaddrs(&interfaces) == 0) {
    for (const ifaddrs* each = interfaces; each != nullptr; each = each->ifa_next)
      AppendNumericHost(each->ifa_addr, own);
    ::freeifaddrs(interfaces);
  }
  return std::ranges::any_of(AddressesOf(host), [&](const std::string& address) {
    return HostPort{.host = address}.loopback() || std::ranges::contains(own, address);
  });
}

std::vector<std::string> OwnHostNames() {
  std::array<char, NI_MAXHOST> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return {};
  std::vector<std::string> out{name.data()};
  const AddressList found = ResolveHost(out.front(), AI_CANONNAME);
  if (found && found->ai_canonname != nullptr) out.emplace_back(found->ai_canonname);
  return out;
}

}  // namespace kronika

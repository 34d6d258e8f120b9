// Addresses in their one spelling; see caller.h.
#include "metadata/acl/caller.h"

#include <arpa/inet.h>

namespace kronika::metadata {
namespace {

std::string Print(int family, const void* address) {
  char text[INET6_ADDRSTRLEN] = {};
  return inet_ntop(family, address, text, sizeof text) ? text : "";
}

}  // namespace

std::string NormalAddress(std::string_view text) {
  if (text.contains('\0')) return {};
  in_addr four{};
  if (inet_pton(AF_INET, std::string(text).c_str(), &four) == 1) return Print(AF_INET, &four);
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  const std::string without_zone(text.substr(0, text.find('%')));
  in6_addr six{};
  if (inet_pton(AF_INET6, without_zone.c_str(), &six) != 1) return {};
  return IN6_IS_ADDR_V4MAPPED(&six) ? Print(AF_INET, &six.s6_addr[12]) : Print(AF_INET6, &six);
}

}  // namespace kronika::metadata

// See socket_owner.h.
#include "raft/peers/socket_owner.h"

#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <optional>

#include "base/net/host_port.h"
#include "raft/peers/socket.h"

namespace kronika::raft {
namespace {

// `name` is getsockname or getpeername. Returns the address family; 0 if the socket has no name.
std::uint8_t ReadEndpoint(const Descriptor& socket, int (*name)(int, sockaddr*, socklen_t*),
                          __be16& port, void* address) {
  sockaddr_in6 six{};
  socklen_t size = sizeof six;
  if (name(socket.get(), reinterpret_cast<sockaddr*>(&six), &size) != 0) return 0;
  sockaddr_in four{};
  std::memcpy(&four, &six, sizeof four);
  port = four.sin_port;
  if (four.sin_family == AF_INET) {
    std::memcpy(address, &four.sin_addr, sizeof four.sin_addr);
  } else {
    std::memcpy(address, &six.sin6_addr, sizeof six.sin6_addr);
  }
  return static_cast<std::uint8_t>(four.sin_family);
}

std::optional<uid_t> OwnerOf(const Descriptor& connected, OtherEnd end) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 query;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.query.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.query.id;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  request.query.sdiag_family = ReadEndpoint(connected, &getpeername, id.idiag_sport, id.idiag_src);
  // Without a destination the kernel finds the listener; the accepted socket has no owner yet.
  if (end == OtherEnd::kCaller) ReadEndpoint(connected, &getsockname, id.idiag_dport, id.idiag_dst);

  struct {
    nlmsghdr header;
    inet_diag_msg socket;
  } reply{};
  const Descriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (::send(kernel.get(), &request, sizeof request, 0) < 0 ||
      ::recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) != sizeof reply ||
      reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return std::nullopt;
  // A socket that its process has closed is reported as root's.
  const bool listens = reply.socket.idiag_state == TCP_LISTEN;
  if (reply.socket.idiag_inode == 0 || listens != (end == OtherEnd::kListener)) return std::nullopt;
  return reply.socket.idiag_uid;
}

}  // namespace

Status CheckOwnUser(const Descriptor& connected, OtherEnd end) {
  const std::string host = CallerOf(connected);
  if (host != kUnknownCaller && !HostPort{.host = host}.loopback()) return {};
  const auto owner = OwnerOf(connected, end);
  if (owner && (*owner == ::geteuid() || *owner == 0)) return {};
  return Fail(ErrorCode::kDenied,
              fmt::format("{}; with security, brokers on loopback must run as one user, use "
                          "'peer_tls: require', or have peer in allow_insecure",
                          owner ? fmt::format("it belongs to the user {}", *owner)
                                : "its user is not known, or it has closed the connection"));
}

}  // namespace kronika::raft

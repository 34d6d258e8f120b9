#include "cmd/kronika/admin_port.h"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <charconv>

#include "base/base64.h"
#include "cmd/client/socket.h"

namespace kronika::cmd {
namespace {

constexpr auto kPatience = std::chrono::seconds(15);
constexpr std::size_t kAnswerBytesMax = 64 << 10;

struct Channel {
  client::Socket socket;
  bool confidential = false;  // encrypted, or within this machine
};

// `name` is getsockname or getpeername. Empty if the socket has none.
std::string AddressOf(const client::Socket& socket, int (*name)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage storage{};
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  std::array<char, NI_MAXHOST> text{};
  if (name(socket.descriptor(), address, &size) != 0 ||
      ::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0)
    return "";
  return text.data();
}

Result<Channel> ConnectPlain(const HostPort& admin, client::Moment deadline) {
  auto socket = client::Socket::Connect(admin, deadline);
  if (!socket) return std::unexpected(socket.error());
  const HostPort peer{.host = AddressOf(*socket, &::getpeername)};
  const bool here =
      !peer.host.empty() && (peer.loopback() || peer.host == AddressOf(*socket, &::getsockname));
  return Channel{.socket = std::move(*socket), .confidential = here};
}

Result<Channel> Connect(const HostPort& admin, const client::Security& security,
                        client::Moment deadline) {
  auto channel = ConnectPlain(admin, deadline);
  if (!channel || !security.tls) return channel;
  const Status started = channel->socket.StartTls(*security.tls, admin.host, deadline);
  if (started) return Channel{.socket = std::move(channel->socket), .confidential = true};
  if (started.error().code != ErrorCode::kIo)
    return Fail(started.error().code, started.error().text, admin.Describe());
  // One file serves listeners with TLS and an admin port that is left on loopback without it.
  auto plain = ConnectPlain(admin, deadline);
  if (!plain || plain->confidential) return plain;
  return Fail(ErrorCode::kInvalidArgument,
              "--command-config asks for TLS, which this port does not speak; set `admin_tls: "
              "true` in its node file, or run the command on its machine",
              admin.Describe());
}

// A line of the header, or nothing.
std::string Authorization(const client::Security& security, const Channel& channel) {
  const auto& login = security.login;
  if (!login || login->password.empty() || !channel.confidential) return "";
  return "Authorization: Basic " + ToBase64((login->user + ":").append(login->password.Reveal())) +
         "\r\n";
}

// Everything that the other side says until it closes the connection.
Result<std::string> Exchange(const HostPort& admin, std::string_view request,
                             const client::Security& security) {
  const client::Moment deadline = client::Now() + kPatience;
  auto channel = Connect(admin, security, deadline);
  if (!channel) return std::unexpected(channel.error());
  const std::string head =
      fmt::format("{} HTTP/1.0\r\nHost: {}\r\n{}Content-Length: 0\r\n\r\n", request,
                  admin.Describe(), Authorization(security, *channel));
  KRONIKA_TRY(channel->socket.Write({Slice::CopyOf(head)}, deadline));
  std::string answer;
  std::byte next{};
  for (;;) {
    auto read = channel->socket.Read(MutableBytes(&next, 1), deadline);
    if (!read && read.error().code != ErrorCode::kIo)
      return Fail(read.error().code, read.error().text, admin.Describe());
    if (!read || answer.size() == kAnswerBytesMax) return answer;
    answer.push_back(static_cast<char>(next));
  }
}

}  // namespace

Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& security) {
  const auto answer = Exchange(admin, request, security);
  if (!answer) return std::unexpected(answer.error());
  const std::size_t body = answer->find("\r\n\r\n");
  const std::size_t code = answer->find(' ');
  AdminAnswer out;
  if (code == std::string::npos || body == std::string::npos ||
      std::from_chars(answer->data() + code + 1, answer->data() + body, out.status).ec !=
          std::errc{}) {
    const std::string hint =
        security.tls ? "" : ", or it has `admin_tls` and needs a --command-config with TLS";
    return Fail(ErrorCode::kInvalidArgument, "that is no admin port of a broker" + hint,
                admin.Describe());
  }
  out.body = answer->substr(body + 4);
  if (out.status != 401 && out.status != 403) return out;
  std::string why = out.body.substr(0, out.body.find('\n'));
  if (out.status == 401) why += "; the login comes from --command-config";
  return Fail(ErrorCode::kDenied, std::move(why), admin.Describe());
}

}  // namespace kronika::cmd

#include "cmd/kronika/cluster/admin_port.h"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/text/base64.h"
#include "cmd/client/net/socket.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kHeadBytesMax = 64 << 10;
constexpr std::size_t kBodyBytesMax = std::size_t{1} << 30;
constexpr std::size_t kReadBytes = 64 << 10;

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
  KRONIKA_ASSIGN(auto socket, client::Socket::Connect(admin, deadline));
  const HostPort peer{.host = AddressOf(socket, &::getpeername)};
  const bool here =
      !peer.host.empty() && (peer.loopback() || peer.host == AddressOf(socket, &::getsockname));
  return Channel{.socket = std::move(socket), .confidential = here};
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
  return Fail(
      ErrorCode::kInvalidArgument,
      "--command-config enables TLS, but this admin port does not use TLS; set `admin_tls: true` "
      "in the broker's node configuration file, or run the command on the broker's host",
      admin.Describe());
}

// A line of the header, or nothing.
std::string Authorization(const client::Security& security, const Channel& channel) {
  const auto& login = security.login;
  if (!login || login->password.empty() || !channel.confidential) return "";
  return "Authorization: Basic " + ToBase64((login->user + ":").append(login->password.Reveal())) +
         "\r\n";
}

// In steps, so that a length costs memory only when its bytes come.
Status ReadBody(client::Socket& socket, std::string& answer, client::Moment deadline) {
  constexpr std::string_view kLength = "\r\nContent-Length: ";
  std::size_t left = 0;
  if (const std::size_t at = answer.find(kLength); at != std::string::npos)
    std::from_chars(answer.data() + at + kLength.size(), answer.data() + answer.size(), left);
  if (left > kBodyBytesMax) return Fail(ErrorCode::kInvalidArgument, "the response is too large");
  while (left > 0) {
    const std::size_t part = std::min(left, kReadBytes);
    answer.resize(answer.size() + part);
    KRONIKA_TRY(socket.Read(std::as_writable_bytes(std::span(answer)).last(part), deadline));
    left -= part;
  }
  return {};
}

// Head and body; of somebody who speaks no HTTP, what it says until it closes the connection.
Result<std::string> Exchange(const HostPort& admin, std::string_view request,
                             const client::Security& security, const AdminContent& content) {
  const client::Moment deadline = client::Now() + content.patience;
  KRONIKA_ASSIGN(auto channel, Connect(admin, security, deadline));
  const std::string head =
      fmt::format("{} HTTP/1.0\r\nHost: {}\r\n{}Content-Length: {}\r\n\r\n", request,
                  admin.Describe(), Authorization(security, channel), content.body.size());
  KRONIKA_TRY(channel.socket.Write({Slice::CopyOf(head + std::string(content.body))}, deadline));
  std::string answer;
  Status read;
  while (!answer.ends_with("\r\n\r\n") && read) {
    std::byte next{};
    read = channel.socket.Read(MutableBytes(&next, 1), deadline);
    if (read ? answer.size() == kHeadBytesMax : read.error().code == ErrorCode::kIo) return answer;
    answer.push_back(static_cast<char>(next));
  }
  if (read) read = ReadBody(channel.socket, answer, deadline);
  if (!read) return Fail(read.error().code, read.error().text, admin.Describe());
  return answer;
}

}  // namespace

Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& security, const AdminContent& content) {
  KRONIKA_ASSIGN(const auto answer, Exchange(admin, request, security, content));
  const std::size_t body = answer.find("\r\n\r\n");
  const std::size_t code = answer.find(' ');
  AdminAnswer out;
  if (code == std::string::npos || body == std::string::npos ||
      std::from_chars(answer.data() + code + 1, answer.data() + body, out.status).ec !=
          std::errc{}) {
    const std::string hint =
        security.tls ? "" : ", or it has `admin_tls` and needs a --command-config with TLS";
    const std::string closed =
        answer.empty() ? "the connection closed without a response: the broker has stopped, or "
                       : "";
    return Fail(ErrorCode::kInvalidArgument, closed + "this is not a broker's admin port" + hint,
                admin.Describe());
  }
  out.body = answer.substr(body + 4);
  if (out.status != 401 && out.status != 403) return out;
  std::string why = out.FirstLine();
  if (out.status == 401) why += "; credentials are read from --command-config";
  return Fail(ErrorCode::kDenied, std::move(why), admin.Describe());
}

}  // namespace kronika::cmd

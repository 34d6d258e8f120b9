#include "cmd/kronika/admin/admin_port.h"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>

#include <array>

#include "base/text/base64.h"
#include "broker/admin/route.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/client/net/http_response.h"
#include "cmd/client/net/socket.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kBodyBytesMax = std::size_t{1} << 30;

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

Error ExplainReadFailure(Error error, const HostPort& admin, const client::Security& security) {
  error.where = admin.Describe();
  if (error.code == ErrorCode::kCorruption)
    error.text += "; check any proxy in front of the broker";
  const bool closed = error.code == ErrorCode::kIo;
  if (!closed && error.code != ErrorCode::kInvalidArgument) return error;
  error.code = ErrorCode::kInvalidArgument;
  error.text = fmt::format(
      "{}this is not a broker's admin port{}",
      closed ? "the connection closed without a response: the broker has stopped, or " : "",
      security.tls ? "" : ", or it has `admin_tls` and needs a --command-config with TLS");
  return error;
}

// HTTP/1.1, so that a proxy that does not know the length can send chunks.
Result<client::HttpResponse> Exchange(const HostPort& admin, std::string_view request,
                                      const client::Security& security,
                                      const AdminContent& content) {
  const client::Moment deadline = client::Now() + content.patience;
  KRONIKA_ASSIGN(auto channel, Connect(admin, security, deadline));
  const std::string head = fmt::format(
      "{} HTTP/1.1\r\nHost: {}\r\nAccept: {}\r\nConnection: close\r\n{}"
      "Content-Length: {}\r\n\r\n",
      request, admin.Describe(), broker::admin::kAcceptJson, Authorization(security, channel),
      content.body.size());
  KRONIKA_TRY(channel.socket.Write({Slice::CopyOf(head + std::string(content.body))}, deadline));
  auto response = client::ReadHttpResponse(channel.socket, deadline, kBodyBytesMax);
  if (response) return response;
  return std::unexpected(ExplainReadFailure(response.error(), admin, security));
}

// The text reports have no end marker, so one that is cut between two lines still parses. Brokers
// before 0.5.0 do not send Kronika-Body-Length.
Status CheckBodyIsComplete(const client::HttpResponse& response, const HostPort& admin) {
  const auto sent = response.headers.find("kronika-body-length");
  const bool has_length = sent != response.headers.end();
  if (has_length && sent->second != std::to_string(response.body.size()))
    return BadReport("does not have the length that the broker sent", admin);
  if (response.ended_by_close && (!has_length || response.body.empty()))
    return BadReport("may be cut off, as it has neither Content-Length nor chunks", admin);
  return {};
}

}  // namespace

Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& security, const AdminContent& content) {
  KRONIKA_ASSIGN(auto response, Exchange(admin, request, security, content));
  if (response.status == 200) KRONIKA_TRY(CheckBodyIsComplete(response, admin));
  AdminAnswer out{.status = response.status, .body = std::move(response.body)};
  // The broker explains each error in plain text. A proxy sends nothing, or a web page.
  const bool is_foreign = out.status != 200 && (out.body.empty() || out.body.starts_with('<'));
  if (out.status / 100 == 3) return BadReport("is a redirect, which is not followed", admin);
  // Callers take these two for the answer of an earlier release.
  if (is_foreign && (out.status == 404 || out.status == 405))
    return BadReport(fmt::format("is a {} that no broker would send", out.status), admin);
  if (is_foreign)
    out.body = fmt::format("HTTP status {} {}\n", out.status, Printable(response.reason));
  if (out.status != 401 && out.status != 403) return out;
  std::string why = out.FirstLine();
  if (out.status == 401) why += "; credentials are read from --command-config";
  return Fail(ErrorCode::kDenied, std::move(why), admin.Describe());
}

std::unexpected<Error> BadReport(std::string_view why, const HostPort& admin) {
  return Fail(ErrorCode::kCorruption,
              fmt::format("the admin port's response {}; check the address, and any proxy in "
                          "front of it",
                          why),
              admin.Describe());
}

}  // namespace kronika::cmd

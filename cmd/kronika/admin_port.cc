#include "cmd/kronika/admin_port.h"

#include <fmt/format.h>

#include <charconv>

#include "cmd/client/socket.h"

namespace kronika::cmd {
namespace {

constexpr auto kPatience = std::chrono::seconds(15);
constexpr std::size_t kAnswerBytesMax = 64 << 10;

// Everything that the other side says until it closes the connection.
Result<std::string> Exchange(const HostPort& admin, const std::string& request) {
  const client::Moment deadline = client::Now() + kPatience;
  auto socket = client::Socket::Connect(admin, deadline);
  if (!socket) return std::unexpected(socket.error());
  KRONIKA_TRY(socket->Write({Slice::CopyOf(request)}, deadline));
  std::string answer;
  std::byte next{};
  for (;;) {
    auto read = socket->Read(MutableBytes(&next, 1), deadline);
    if (!read && read.error().code == ErrorCode::kTimedOut)
      return Fail(ErrorCode::kTimedOut, read.error().text, admin.Describe());
    if (!read || answer.size() == kAnswerBytesMax) return answer;
    answer.push_back(static_cast<char>(next));
  }
}

}  // namespace

Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& /*security*/) {
  const auto answer =
      Exchange(admin, fmt::format("{} HTTP/1.0\r\nHost: {}\r\nContent-Length: 0\r\n\r\n", request,
                                  admin.Describe()));
  if (!answer) return std::unexpected(answer.error());
  const std::size_t body = answer->find("\r\n\r\n");
  const std::size_t code = answer->find(' ');
  AdminAnswer out;
  if (code == std::string::npos || body == std::string::npos ||
      std::from_chars(answer->data() + code + 1, answer->data() + body, out.status).ec !=
          std::errc{})
    return Fail(ErrorCode::kInvalidArgument, "that is no admin port of a broker", admin.Describe());
  out.body = answer->substr(body + 4);
  return out;
}

}  // namespace kronika::cmd

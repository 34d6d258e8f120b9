#include "cmd/kronika/admin/admin_port.h"

#include <fmt/format.h>

#include <utility>

#include "base/net/host_addresses.h"
#include "base/text/base64.h"
#include "broker/admin/route.h"
#include "client/net/http_response.h"
#include "client/net/sasl.h"
#include "client/net/socket.h"
#include "cmd/cli/terminal/printable.h"

namespace kronika::cmd {
namespace {

constexpr std::size_t kBodyBytesMax = std::size_t{1} << 30;

struct AdminTarget {
  const HostPort& address;
  const client::Security& security;
  client::Moment deadline;
};

Result<client::Socket> Connect(const AdminTarget& to) {
  KRONIKA_ASSIGN(auto socket, client::Socket::Connect(to.address, to.deadline));
  if (!to.security.tls) return socket;
  const Status started =
      socket.StartTls(*to.security.tls, to.address.host, to.deadline, to.address.loopback());
  if (started) return socket;
  if (started.error().code != ErrorCode::kIo)
    return Fail(started.error().code, started.error().text, to.address.Describe());
  return Fail(ErrorCode::kInvalidArgument,
              "--command-config requires TLS, but this port does not use TLS, so nothing was sent; "
              "check the address. A broker serves TLS if one of its listeners does, or with "
              "`admin_tls: true`; before 0.6.0 only with that key",
              to.address.Describe());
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
Result<client::HttpResponse> Exchange(const AdminTarget& to, std::string_view request,
                                      std::string_view authorization, std::string_view body) {
  const std::size_t blank = request.find(' ');
  const client::HttpRequestParts parts{
      .method = request.substr(0, blank),
      .target = request.substr(blank + 1),
      .headers = {{"Host", to.address.Describe()},
                  {"Accept", std::string(broker::admin::kAcceptJson)},
                  {"Authorization", std::string(authorization)}},
      .body = body};
  KRONIKA_ASSIGN(const auto bytes, client::SerializeHttpRequest(parts));
  KRONIKA_ASSIGN(auto socket, Connect(to));
  KRONIKA_TRY(socket.Write({Slice::CopyOf(bytes)}, to.deadline));
  auto response = client::ReadHttpResponse(socket, to.deadline, kBodyBytesMax);
  if (response) return response;
  return std::unexpected(ExplainReadFailure(response.error(), to.address, to.security));
}

// The client's side of broker/admin/sasl_logins.h.
class AdminSaslLogin {
 public:
  explicit AdminSaslLogin(const AdminTarget& to) : to_(to) {}

  Status Run() {
    const client::Login& login = *to_.security.login;
    std::string host = to_.address.host;
    if (login.kerberos && to_.address.loopback()) {
      // The principal has the name that clients use. A ticket for another machine's broker could
      // be passed on to it.
      KRONIKA_ASSIGN(const auto answer, Send(""));
      if (const std::string name(answer.auth_bytes.text()); IsThisMachine(name)) host = name;
    }
    return client::LogIn([this](std::string_view message) { return Send(message); }, host, login,
                         to_.deadline);
  }
  const std::string& authorization() const { return authorization_; }
  // The port has refused a step, as opposed to a fault of the connection or of the broker's proof.
  bool was_refused() const { return refused_; }

 private:
  Result<kafka::SaslAuthenticateResponse> Send(std::string_view message) {
    KRONIKA_ASSIGN(
        const auto response,
        Exchange(to_, "POST /v1/login/" + to_.security.login->mechanism, authorization_, message));
    const std::size_t end = response.body.find('\n');
    const std::string line = Printable(response.body.substr(0, end));
    kafka::SaslAuthenticateResponse out;
    refused_ = response.status != 200 || end == std::string::npos;
    if (!refused_) {
      authorization_ = line.empty() ? "" : "Session " + line;
      out.auth_bytes = Slice::CopyOf(std::string_view(response.body).substr(end + 1));
      return out;
    }
    // A broker that knows the route never asks for another login on it.
    if (response.headers.contains("www-authenticate")) {
      return Fail(ErrorCode::kDenied,
                  "brokers before 0.6.0 take only a password over TLS, or a certificate; use the "
                  "command of the broker's release");
    }
    if (response.status != 401) return Fail(ErrorCode::kUnavailable, line);
    out.error_code = kafka::KafkaError::kSaslAuthenticationFailed;
    out.error_message = line;
    return out;
  }

  const AdminTarget& to_;
  std::string authorization_;
  bool refused_ = false;
};

// Whether the Kafka listener would get the password as it is, or else get it under TLS.
bool MaySendPassword(const client::Security& security) {
  const client::Login& login = *security.login;
  const bool is_delegation_token = !login.token_extensions.empty();
  return !login.password.empty() && !is_delegation_token &&
         (security.tls || login.mechanism == "PLAIN");
}

Result<client::HttpResponse> ExchangeAsUser(const AdminTarget& to, std::string_view request,
                                            std::string_view body) {
  const auto& login = to.security.login;
  if (!login) return Exchange(to, request, "", body);
  if (MaySendPassword(to.security)) {
    const std::string pair = (login->user + ":").append(login->password.Reveal());
    return Exchange(to, request, "Basic " + ToBase64(pair), body);
  }
  AdminSaslLogin sasl(to);
  Status logged_in = sasl.Run();
  if (logged_in) return Exchange(to, request, sasl.authorization(), body);
  logged_in.error().where = to.address.Describe();
  if (!sasl.was_refused()) return std::unexpected(logged_in.error());
  // As with a wrong password, a port that demands no login still answers.
  auto response = Exchange(to, request, "", body);
  if (response && (response->status == 401 || response->status == 403))
    return std::unexpected(logged_in.error());
  return response;
}

// Not every body has an end marker, and a proxy may drop Kronika-Body-Length.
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
  const AdminTarget to{admin, security, client::Now() + content.patience};
  KRONIKA_ASSIGN(auto response, ExchangeAsUser(to, request, content.body));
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

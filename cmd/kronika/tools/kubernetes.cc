// See kubernetes.h.
#include "cmd/kronika/tools/kubernetes.h"

#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>

#include "base/disk/read_file.h"
#include "client/net/http_response.h"
#include "client/net/socket.h"
#include "client/net/tls_client.h"
#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {
namespace {

constexpr char kAccountToken[] = "/var/run/secrets/kubernetes.io/serviceaccount/token";
constexpr char kAccountAuthority[] = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";
constexpr client::Milliseconds kApiAnswerMax{30'000};
constexpr std::size_t kApiAnswerBytesMax = 8 << 20;

Result<HostPort> FindApiServer() {
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr) {
    return Fail(ErrorCode::kInvalidArgument,
                "KUBERNETES_SERVICE_HOST and _PORT are not set: this command must run in a pod");
  }
  const bool ipv6 = std::string_view(host).contains(':');
  return HostPort::Parse(ipv6 ? fmt::format("[{}]:{}", host, port)
                              : fmt::format("{}:{}", host, port));
}

Result<std::string> MakeApiRequest(const HostPort& server, const std::string& method,
                                   const std::string& path) {
  KRONIKA_ASSIGN(const auto token, ReadTextFile(kAccountToken));
  KRONIKA_ASSIGN(const auto body, method == "GET" ? Result<std::string>() : ReadStandardInput());
  return client::SerializeHttpRequest(
      {.method = method,
       .target = path,
       .headers = {{"Host", server.Describe()},
                   {"User-Agent", "kronika"},
                   {"Authorization", "Bearer " + token.substr(0, token.find('\n'))},
                   {"Accept", "application/json"},
                   {"Content-Type",
                    method == "PATCH" ? "application/merge-patch+json" : "application/json"}},
       .body = body});
}

std::string DescribeHttpStatus(const client::HttpResponse& response) {
  return fmt::format("HTTP status {} {}", response.status, response.reason);
}

Result<client::HttpResponse> AskApiServer(const HostPort& server, const std::string& request) {
  KRONIKA_ASSIGN(const auto authority, ReadTextFile(kAccountAuthority));
  const client::TlsSettings settings{.trusted = {.content = authority, .name = kAccountAuthority},
                                     .trust_system = false};
  KRONIKA_ASSIGN(const auto tls, client::TlsClient::Make(settings));
  const client::Moment deadline = client::Now() + kApiAnswerMax;
  KRONIKA_ASSIGN(auto socket, client::Socket::Connect(server, deadline));
  KRONIKA_TRY(socket.StartTls(*tls, server.host, deadline));
  KRONIKA_TRY(socket.Write({Slice::CopyOf(request)}, deadline));
  auto response = client::ReadHttpResponse(socket, deadline, kApiAnswerBytesMax);
  // The body is one JSON object on one line, so its end shows that nothing was cut off.
  if (response && response->body.starts_with('{') && response->body.ends_with("}\n"))
    return response;
  return Fail(
      ErrorCode::kUnavailable,
      fmt::format("the API server returned an incomplete or invalid JSON response ({}): retry",
                  response ? DescribeHttpStatus(*response) : response.error().text),
      server.Describe());
}

int RunApiRequest(const Arguments& arguments) {
  const std::string& method = arguments.Text("--method");
  const std::string& path = arguments.Text("PATH");
  if ((method != "GET" && method != "POST" && method != "PATCH") || !path.starts_with('/') ||
      path.find_first_of(" \r\n") != std::string::npos) {
    return UsageError({ErrorCode::kInvalidArgument,
                       "specify a path such as /api/v1, and GET, POST or PATCH as --method"});
  }
  const auto server = FindApiServer();
  if (!server) return UsageError(server.error());
  const auto request = MakeApiRequest(*server, method, path);
  if (!request) return OperationError(request.error());
  const auto answer = AskApiServer(*server, *request);
  if (!answer) return OperationError(answer.error());
  std::fputs(answer->body.c_str(), stdout);
  if (answer->status / 100 == 2) return kExitOk;
  return OperationError(
      {ErrorCode::kUnavailable, DescribeHttpStatus(*answer), method + " " + path});
}

}  // namespace

CommandList KubernetesCommands() {
  return {{.noun = "kubernetes",
           .help = "For the Helm chart's scripts: call the Kubernetes API server from a pod, and "
                   "print its JSON",
           .options = {{.name = "--method",
                        .value = "GET|POST|PATCH",
                        .help = "HTTP method; POST and PATCH send the JSON from standard input",
                        .default_value = "GET"},
                       {.name = "PATH",
                        .help = "API path, such as /api/v1/nodes/NAME",
                        .required = true}},
           .run = &RunApiRequest}};
}

}  // namespace kronika::cmd

// The HTTP transport to a schema registry; see registry_transport.h.
#include "client/registry/registry_transport.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>

#include "base/objects/http_client.h"
#include "base/text/base64.h"
#include "base/text/split.h"
#include "client/net/sasl.h"
#include "client/net/token_endpoint.h"

namespace kronika::client {
namespace {

constexpr std::size_t kRegistryReplyBytesMax = std::size_t{64} << 20;

class RegistryConnection {
 public:
  explicit RegistryConnection(RegistryEndpoint endpoint)
      : endpoint_(std::move(endpoint)),
        http_({.ca_file = {},
               .stall_max = std::chrono::hours(1),  // each request has its deadline
               .ca_pem = endpoint_.ca_pem,
               .certificate_pem = endpoint_.certificate_pem,
               .key_pem = std::string(endpoint_.key_pem.Reveal()),
               .ca_setting = endpoint_.ca_setting,
               .address_setting = endpoint_.url_setting,
               .timeout_advice = ""}) {}

  Result<RegistryReply> Send(const std::string& method, const std::string& target,
                             std::string_view body, Moment deadline) {
    const Slice slices[] = {Slice::CopyOf(body)};
    HttpRequest request{.method = method,
                        .url = {},
                        .headers = endpoint_.headers,
                        .body = slices,
                        .text_bytes_max = kRegistryReplyBytesMax};
    request.headers.insert(request.headers.end(),
                           {"Accept: application/vnd.schemaregistry.v1+json, application/json",
                            "Content-Type: application/vnd.schemaregistry.v1+json", "Expect:"});
    KRONIKA_ASSIGN(const std::string login, Authorization(deadline));
    if (!login.empty()) request.headers.push_back("Authorization: " + login);
    KRONIKA_ASSIGN(HttpAnswer answer, SendToAny(request, target, deadline));
    if (answer.too_long) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("the schema registry's response is larger than {} MiB",
                              kRegistryReplyBytesMax >> 20));
    }
    if (answer.status >= 500) current_ = (current_ + 1) % endpoint_.urls.size();
    return RegistryReply{.status = answer.status, .body = std::move(answer.text)};
  }

 private:
  Result<std::string> Authorization(Moment deadline) const {
    if (!endpoint_.user_and_password.empty())
      return "Basic " + ToBase64(endpoint_.user_and_password.Reveal());
    Secret token = endpoint_.token;
    if (endpoint_.token_endpoint) {
      KRONIKA_ASSIGN(const auto issued, endpoint_.token_endpoint->Get(deadline));
      token = issued.value;
    } else if (!endpoint_.token_file.empty()) {
      KRONIKA_ASSIGN(token, ReadToken(endpoint_.token_file));
    }
    if (token.Reveal().find_first_of("\r\n") != std::string::npos)
      return Fail(ErrorCode::kInvalidArgument, "the bearer token contains a line break");
    return token.empty() ? "" : fmt::format("Bearer {}", token.Reveal());
  }

  // Each URL gets an equal share of the time that is left.
  Result<HttpAnswer> SendToAny(HttpRequest& request, const std::string& target, Moment deadline) {
    const std::size_t count = endpoint_.urls.size(), first = current_;
    for (std::size_t tried = 0;; ++tried) {
      const std::size_t index = (first + tried) % count;
      request.url = endpoint_.urls[index] + target;
      request.without_proxy = IsLoopbackProvider(request.url);
      const Milliseconds share = Left(deadline) / static_cast<int>(count - tried);
      auto answer = http_.Send(request, Now() + std::max(share, Milliseconds(100)));
      if (answer) current_ = index;
      if (answer || tried + 1 == count) return answer;
    }
  }

  const RegistryEndpoint endpoint_;
  HttpClient http_;
  std::atomic<std::size_t> current_ = 0;
};

}  // namespace

Result<std::vector<std::string>> ParseRegistryUrls(std::string_view text) {
  if (text.contains('@')) {
    return Fail(ErrorCode::kInvalidArgument,
                "a registry URL must not contain a login; set basic.auth.user.info in the client "
                "properties file");
  }
  std::vector<std::string> urls;
  for (std::string_view url : SplitAt(text, ',')) {
    while (url.starts_with(' ')) url.remove_prefix(1);
    while (url.ends_with(' ') || url.ends_with('/')) url.remove_suffix(1);
    const bool has_scheme = url.starts_with("http://") || url.starts_with("https://");
    if (!has_scheme || url.find_first_of("?# \t\r\n") != url.npos) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("'{}' is not a URL like http://HOST:8081 or https://HOST", url));
    }
    urls.emplace_back(url);
  }
  if (urls.empty()) return Fail(ErrorCode::kInvalidArgument, "no registry URL was specified");
  return urls;
}

RegistryTransport HttpTransport(RegistryEndpoint endpoint) {
  return [connection = std::make_shared<RegistryConnection>(std::move(endpoint))](
             const std::string& method, const std::string& target, const std::string& body,
             Moment deadline) { return connection->Send(method, target, body, deadline); };
}

}  // namespace kronika::client

// See token_endpoint.h.
#include "client/net/token_endpoint.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/base64.h"

namespace kronika::client {

TokenEndpoint::TokenEndpoint(TokenEndpointOptions options)
    : options_(std::move(options)),
      http_({.ca_file = {},
             .stall_max = std::chrono::seconds(10),
             .ca_pem = options_.ca_pem,
             .ca_setting = "https.ca.location",
             .address_setting = "sasl.oauthbearer.token.endpoint.url",
             .timeout_advice = ""}) {}

Result<TokenEndpoint::Token> TokenEndpoint::Get(Moment deadline) {
  constexpr std::chrono::seconds kAssumedLifetime{20};
  constexpr std::chrono::seconds kRetryPause{1};
  const std::lock_guard lock(mutex_);
  const Moment began = Now();
  if (began >= refresh_at_ && began >= retry_at_) {
    // Leave time to authenticate with the old token.
    const Milliseconds patience = Left(deadline) / (began < expires_at_ ? 2 : 1);
    auto response = RequestToken(began + std::max(patience, Milliseconds(100)));
    if (response) {
      const Milliseconds lifetime = response->lifetime.value_or(kAssumedLifetime);
      token_ = std::move(response->token);
      refresh_at_ = began + lifetime / 2;
      expires_at_ = began + lifetime;
      return Token{.value = token_};
    }
    const ErrorCode code = response.error().code;
    const bool passing = code == ErrorCode::kUnavailable || code == ErrorCode::kTimedOut;
    failure_ = Error{passing ? ErrorCode::kUnavailable : ErrorCode::kDenied,
                     "cannot get an OAuth token: " + response.error().text};
    retry_at_ = Now() + kRetryPause;
  }
  if (began < expires_at_) return Token{.value = token_, .reused = true};
  return std::unexpected(failure_);
}

void TokenEndpoint::Discard(const Secret& token) {
  const std::lock_guard lock(mutex_);
  if (token == token_) refresh_at_ = expires_at_ = Moment::min();
}

Result<TokenResponse> TokenEndpoint::RequestToken(Moment deadline) {
  std::string form = "grant_type=client_credentials";
  if (!options_.scope.empty()) form += "&scope=" + PercentEncoded(options_.scope);
  const Slice body[] = {Slice::CopyOf(std::string_view(form))};
  const HttpRequest request{
      .method = "POST",
      .url = options_.url,
      .headers = {"Authorization: Basic " + ToBase64(options_.credentials.Reveal()),
                  "Content-Type: application/x-www-form-urlencoded", "Accept: application/json",
                  "Expect:"},
      .body = body,
      .text_bytes_max = std::size_t{1} << 20,
      .without_proxy = IsLoopbackProvider(options_.url)};
  KRONIKA_ASSIGN(const auto answer, http_.Send(request, deadline));
  TokenResponse response = ParseTokenResponse(answer.text);
  if (answer.ok() && !response.token.empty()) return response;
  std::string why = fmt::format("the provider responded with HTTP status {}", answer.status);
  if (answer.status >= 500 || answer.status == 408 || answer.status == 429)
    return Fail(ErrorCode::kUnavailable, why + "; try again later");
  if (answer.ok()) why += ", but without an access_token";
  if (answer.status / 100 == 3) why += ", and redirects are not followed";
  if (!response.error.empty()) why += fmt::format(" ({})", response.error);
  return Fail(
      ErrorCode::kDenied,
      why + "; check sasl.oauthbearer.token.endpoint.url and the client's id, secret and scope");
}

}  // namespace kronika::client

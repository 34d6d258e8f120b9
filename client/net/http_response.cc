// The only file of the commands that includes Beast; see http_response.h.
#include "client/net/http_response.h"

#include <algorithm>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <cctype>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

#include "client/net/socket.h"

namespace kronika::client {
namespace {

namespace http = boost::beast::http;

// Of all heads together, including interim responses; also of a chunk's size line, and of trailers.
constexpr std::size_t kHeadBytesMax = 64 << 10;
constexpr std::size_t kReadBytes = 64 << 10;
constexpr std::string_view kProtocol = "HTTP/";

std::unexpected<Error> BadResponse(const std::string& why) {
  return Fail(ErrorCode::kCorruption, "the HTTP response " + why);
}

class ResponseReader {
 public:
  explicit ResponseReader(std::size_t body_bytes_max) : body_bytes_max_(body_bytes_max) { Reset(); }

  Result<HttpResponse> Run(const ReadSome& read) {
    std::vector<std::byte> received(kReadBytes);
    while (!parser_->is_done()) {
      const auto count = read(received);
      if (!count) return FinishAfter(count.error());
      unparsed_ += AsText(Bytes(received).first(*count));
      if (head_bytes_ == 0 && !kProtocol.starts_with(unparsed_.substr(0, kProtocol.size())))
        return Fail(ErrorCode::kInvalidArgument, "the peer does not speak HTTP");
      KRONIKA_TRY(Parse());
    }
    return Finish();
  }

 private:
  void Reset() {
    parser_.emplace();
    parser_->header_limit(kHeadBytesMax);
    parser_->body_limit(body_bytes_max_);
  }

  // Consumes as much of `unparsed_` as the parser can take.
  Status Parse() {
    std::string piece(unparsed_.size(), '\0');
    boost::asio::const_buffer rest(unparsed_.data(), unparsed_.size());
    boost::system::error_code error;
    while (rest.size() > 0 && !error && !parser_->is_done()) {
      const bool in_head = !parser_->is_header_done();
      auto& room = parser_->get().body();
      room.data = piece.data();
      room.size = piece.size();
      const std::size_t used = parser_->put(rest, error);
      rest += used;
      body_.append(piece, 0, piece.size() - room.size);
      if (in_head) head_bytes_ += used;
      if (!error && parser_->is_done() && parser_->get().result_int() / 100 == 1) Reset();
    }
    unparsed_.erase(0, unparsed_.size() - rest.size());
    if (error == http::error::body_limit) return BadResponse("is too large");
    if (error == http::error::header_limit || head_bytes_ > kHeadBytesMax ||
        (error == http::error::need_more && unparsed_.size() > kHeadBytesMax))
      return BadResponse("has headers larger than 64 KiB");
    if (error && error != http::error::need_more)
      return BadResponse("is malformed: " + error.message());
    return {};
  }

  Result<HttpResponse> FinishAfter(const Error& failure) {
    if (head_bytes_ == 0 && unparsed_.empty()) return std::unexpected(failure);
    if (failure.code == ErrorCode::kIo && parser_->is_header_done() && parser_->need_eof())
      return Finish();
    return BadResponse("is incomplete: " + failure.text);
  }

  HttpResponse Finish() {
    const auto& head = parser_->get();
    HttpResponse out{.status = static_cast<int>(head.result_int()),
                     .reason = std::string(head.reason()),
                     .body = std::move(body_),
                     .ended_by_close = !parser_->is_done()};
    for (const auto& field : head) {
      std::string name(field.name_string());
      std::ranges::transform(name, name.begin(),
                             [](unsigned char letter) { return std::tolower(letter); });
      out.headers.emplace(std::move(name), std::string(field.value()));
    }
    return out;
  }

  const std::size_t body_bytes_max_;
  std::optional<http::response_parser<http::buffer_body>> parser_;  // never empty
  std::string unparsed_;
  std::size_t head_bytes_ = 0;
  std::string body_;
};

}  // namespace

Result<std::string> SerializeHttpRequest(const HttpRequestParts& parts) try {
  http::request<http::string_body> request;
  request.method_string(parts.method);
  request.target(parts.target);
  for (const auto& [name, value] : parts.headers) {
    if (!value.empty()) request.set(name, value);
  }
  request.keep_alive(false);
  request.content_length(parts.body.size());
  request.body() = parts.body;
  return (std::ostringstream() << request).str();
} catch (const std::length_error&) {
  return Fail(ErrorCode::kInvalidArgument, "an HTTP header, such as the login, exceeds 64 KiB");
}

Result<HttpResponse> ReadHttpResponse(const ReadSome& read, std::size_t body_bytes_max) {
  return ResponseReader(body_bytes_max).Run(read);
}

Result<HttpResponse> ReadHttpResponse(Socket& socket, Moment deadline, std::size_t body_bytes_max) {
  const auto read = [&](MutableBytes to) -> Result<std::size_t> {
    // The socket checks the deadline only when it has to wait.
    if (Now() > deadline) return Fail(ErrorCode::kTimedOut, "timed out waiting for a response");
    return socket.ReadSome(to, deadline);
  };
  return ReadHttpResponse(read, body_bytes_max);
}

}  // namespace kronika::client

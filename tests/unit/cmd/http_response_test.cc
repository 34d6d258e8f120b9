// ReadHttpResponse: every framing of RFC 9112, in pieces of any size, cut off anywhere.
#include "client/net/http_response.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kronika::client::http_response_test {
namespace {

constexpr std::size_t kBodyBytesMax = 200'000;
const std::string kOk = "HTTP/1.1 200 OK\r\n";
const std::string kChunked = kOk + "Transfer-Encoding: chunked\r\n\r\n";
const std::string kHello[] = {
    kOk + "content-LENGTH: 5\r\n\r\nhello",
    kChunked + "2;name=value\r\nhe\r\n3\r\nllo\r\n0\r\nTrailer: 1\r\n\r\n",
    "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: <a>\r\n\r\n" + kOk +
        "Content-Length: 5\r\n\r\nhello"};

// The peer sends `text` in pieces, and then the read fails with `end`.
Result<HttpResponse> Receive(std::string_view text, std::size_t piece = 1000,
                             ErrorCode end = ErrorCode::kIo) {
  const auto read = [&](MutableBytes to) -> Result<std::size_t> {
    if (text.empty()) return Fail(end, "the end");
    const std::size_t count = std::min({piece, text.size(), to.size()});
    std::ranges::copy(AsBytes(text.substr(0, count)), to.begin());
    text.remove_prefix(count);
    return count;
  };
  return ReadHttpResponse(read, kBodyBytesMax);
}

std::optional<ErrorCode> FailureOf(const Result<HttpResponse>& response) {
  return response ? std::nullopt : std::optional(response.error().code);
}

TEST(HttpResponse, ReadsEveryFramingInAnyPiecesWithoutWaitingForTheClose) {
  for (const std::string& text : kHello) {
    for (std::size_t piece = 1; piece <= text.size(); ++piece) {
      const auto response = Receive(text, piece, ErrorCode::kTimedOut);
      ASSERT_TRUE(response) << text << piece << response.error().text;
      EXPECT_EQ(response->status, 200);
      EXPECT_EQ(response->body, "hello");
      EXPECT_FALSE(response->ended_by_close);
    }
  }
  EXPECT_EQ(Receive(kHello[0])->headers.at("content-length"), "5");
}

TEST(HttpResponse, ACutOrAStallAnywhereIsCorruption) {
  for (const ErrorCode end : {ErrorCode::kIo, ErrorCode::kTimedOut}) {
    EXPECT_EQ(FailureOf(Receive("", 1, end)), end);
    for (const std::string& text : kHello) {
      for (std::size_t size = 1; size < text.size(); ++size)
        EXPECT_EQ(FailureOf(Receive(text.substr(0, size), 3, end)), ErrorCode::kCorruption) << size;
    }
  }
}

TEST(HttpResponse, TellsThatOnlyTheCloseEndedABody) {
  for (const std::string body : {"", "hello"}) {
    const std::string text = "HTTP/1.0 200 OK\r\n\r\n" + body;
    const auto response = Receive(text);
    ASSERT_TRUE(response);
    EXPECT_EQ(response->body, body);
    EXPECT_TRUE(response->ended_by_close);
    EXPECT_EQ(FailureOf(Receive(text, 1, ErrorCode::kTimedOut)), ErrorCode::kCorruption);
  }
}

TEST(HttpResponse, RejectsWhatIsMalformed) {
  EXPECT_EQ(FailureOf(Receive("SSH-2.0\r\n")), ErrorCode::kInvalidArgument);
  for (const std::string& text :
       {std::string("HTTP/1.1 OK\r\n\r\n"), kOk + "Content-Length: x\r\n\r\n",
        kOk + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", kChunked + "x\r\n\r\n"})
    EXPECT_EQ(FailureOf(Receive(text)), ErrorCode::kCorruption) << text;
}

TEST(HttpResponse, BoundsEveryPart) {
  const auto repeat = [](const std::string& text) {
    std::string out;
    while (out.size() <= 2 * kBodyBytesMax) out += text;
    return out;
  };
  const std::string largest(kBodyBytesMax, 'x');
  EXPECT_EQ(Receive(kOk + "Content-Length: 200000\r\n\r\n" + largest, 70'000)->body, largest);
  const std::string texts[] = {kOk + "Content-Length: 200001\r\n\r\n" + largest + "x",
                               kOk + "\r\n" + largest + "x",
                               kChunked + repeat("10\r\n0123456789abcdef\r\n") + "0\r\n\r\n",
                               kChunked + "1;" + largest + "\r\nx\r\n0\r\n\r\n",
                               kOk + repeat("Name: value\r\n") + "\r\n",
                               repeat("HTTP/1.1 100 Continue\r\n\r\n") + kHello[0]};
  for (const std::string& text : texts)
    EXPECT_EQ(FailureOf(Receive(text)), ErrorCode::kCorruption) << text.substr(0, 60);
}

TEST(HttpRequest, HasItsLengthAndNoEmptyHeader) {
  HttpRequestParts parts{.method = "POST",
                         .target = "/v1/a?b=c",
                         .headers = {{"Host", "h:1"}, {"Authorization", ""}},
                         .body = "text"};
  EXPECT_EQ(SerializeHttpRequest(parts).value(),
            "POST /v1/a?b=c HTTP/1.1\r\nHost: h:1\r\nConnection: close\r\n"
            "Content-Length: 4\r\n\r\ntext");
  parts.headers["Authorization"].assign(70'000, 'x');
  EXPECT_EQ(SerializeHttpRequest(parts).error().code, ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace kronika::client::http_response_test

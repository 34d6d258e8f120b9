// Writes one HTTP/1.1 request and reads its response (RFC 9112) with Beast, for the commands that
// speak HTTP over a Socket: those of the admin port, and `kronika kubernetes`.
//
// Any thread; blocks. A body grows as its bytes arrive, whatever length was announced.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::client {

class Socket;

struct HttpRequestParts {
  std::string_view method;
  std::string_view target;
  std::map<std::string, std::string> headers;  // those with an empty value are left out
  std::string_view body;
};

// Adds Content-Length and `Connection: close`. kInvalidArgument: a header exceeds 64 KiB.
Result<std::string> SerializeHttpRequest(const HttpRequestParts& parts);

struct HttpResponse {
  int status = 0;
  std::string reason;
  std::map<std::string, std::string> headers;  // by name in lower case
  std::string body;                            // without the chunks' framing
  // The response has neither a length nor chunks, so HTTP cannot tell whether its body is complete.
  bool ended_by_close = false;
};

// Fills the front of its argument with at least one byte, and returns how many. kIo: the end.
using ReadSome = std::function<Result<std::size_t>(MutableBytes)>;

// Skips interim (1xx) responses. Errors:
//   kInvalidArgument   the peer does not speak HTTP
//   kCorruption        the response began, but is cut off, stalls, is malformed or is too large
//   those of `read`    no byte arrived
Result<HttpResponse> ReadHttpResponse(const ReadSome& read, std::size_t body_bytes_max);
Result<HttpResponse> ReadHttpResponse(Socket& socket, Moment deadline, std::size_t body_bytes_max);

}  // namespace kronika::client

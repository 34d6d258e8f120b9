// The requests and responses of the admin port and of the schema registry's port, independent of
// the HTTP library. Plain values, used on the broker's loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/acl/caller.h"

namespace kronika::broker::admin {

struct HttpHeader {
  std::string_view name;
  std::string_view value;
};

struct HttpAnswer;
using Responder = std::function<void(HttpAnswer)>;

struct HttpAnswer {
  int status = 200;
  std::string_view content_type = "text/plain; charset=utf-8";
  std::string body = {};
  // Set: the response is not known yet. This is called once, with the function that takes it.
  std::function<void(Responder)> later = {};
  std::vector<HttpHeader> headers = {};  // of texts that last as long as the program
};

struct Login;  // guard.h

// What it points to lasts until the response is known, as long as somebody holds the Responder.
struct HttpRequest {
  std::string_view method;
  std::string_view target;  // path and query
  bool from_this_machine = false;
  std::vector<HttpHeader> headers = {};
  std::string_view body = {};
  std::string_view address = {};      // the client's, numeric and without the port
  std::string_view own_address = {};  // the one that the client connected to
  bool encrypted = false;
  std::string_view certificate_subject = {};      // of the client's verified certificate
  std::shared_ptr<const Login>* login = nullptr;  // the connection's place for the guard
  // Set by the guard.
  metadata::Caller caller = {};
  bool authorized = false;       // a login as a super user, or with a right that is enforced
  bool conceals_reason = false;  // a probe whose caller may not read the broker's reports

  std::string_view path() const { return target.substr(0, target.find('?')); }
  // The value of the first header with this name, in whatever case it was written.
  std::optional<std::string_view> Header(std::string_view name) const;
  // Whether a header shows that a proxy has passed it on.
  bool IsProxied() const;
};

// A refusal in plain text.
HttpAnswer ErrorAnswer(int status, std::string_view text);

using Handler = std::function<HttpAnswer(const HttpRequest&)>;

bool SameButForCase(std::string_view one, std::string_view other);

}  // namespace kronika::broker::admin

// How requests reach a schema registry: over HTTP, or by a function call inside a broker.
//
// A transport blocks, and any number of threads may use it. No error contains a password or token.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/crypto/secret.h"
#include "base/result.h"
#include "client/net/clock.h"

namespace kronika::client {

class TokenEndpoint;  // client/net/token_endpoint.h

struct RegistryReply {
  int status = 0;
  std::string body;
};

// `target` is a path with its query. Any HTTP status is a reply.
using RegistryTransport = std::function<Result<RegistryReply>(
    std::string method, std::string target, std::string body, Moment deadline)>;

// At most one kind of login is set.
struct RegistryEndpoint {
  std::vector<std::string> urls;  // of one registry, from ParseRegistryUrls()
  Secret user_and_password = {};  // "USER:PASSWORD"
  Secret token = {};
  std::string token_file = {};  // read for each request
  std::shared_ptr<TokenEndpoint> token_endpoint = {};
  std::vector<std::string> headers = {};  // "Name: value"
  std::string ca_pem = {};                // empty: the system's CAs
  std::string certificate_pem = {};       // the client's chain, if it has one
  Secret key_pem = {};
  bool requires_tls = false;  // the login is one that Kafka never gets in the clear
  // What errors tell the user to change.
  std::string url_setting = "--registry";
  std::string ca_setting = "schema.registry.ssl.truststore.location";
};

// "URL,...", each http:// or https:// with an optional path, and without a login. kInvalidArgument.
Result<std::vector<std::string>> ParseRegistryUrls(std::string_view text);

// Uses the first URL that responds, and stays with it until it fails.
RegistryTransport HttpTransport(RegistryEndpoint endpoint);

}  // namespace kronika::client

// HttpPort: the registry's listener, with the admin port's TLS and logins, and bearer tokens.
//
// Called on the broker's loop; it lives as long as the loop turns. Every response is JSON, also the
// refusals of the server and of the guard.
#pragma once

#include <memory>

#include "broker/admin/guard.h"
#include "broker/admin/http.h"
#include "services/registry/api/errors.h"

namespace kronika::registry {

struct HttpCall {
  std::string method;
  std::string target;
  std::string body;
  metadata::Caller caller;
};

class HttpPort {
 public:
  struct Setup {
    broker::admin::HttpServerPlace place;
    broker::admin::HttpServerOptions server;  // the address, TLS and number of connections
    broker::admin::GuardOptions guard;
    std::function<broker::admin::KnownRights()> known;
    broker::KeySource* token_keys = nullptr;
  };
  using Serve = std::function<void(HttpCall, std::function<void(Reply)>)>;

  HttpPort(Setup setup, broker::AuditLog& audit, Serve serve);

  // As HttpServer::Open().
  Status Listen();
  void Stop();

 private:
  broker::admin::HttpAnswer Answer(const broker::admin::HttpRequest& request) const;

  const Setup setup_;
  const Serve serve_;
  broker::admin::Guard guard_;
  std::unique_ptr<broker::admin::HttpServer> server_;
};

}  // namespace kronika::registry

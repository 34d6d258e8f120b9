// Console: the web page of the admin port (docs/reference/console.md, decisions 0021 and 0048).
//
//   /, /console           lead to /console/
//   /console/FILE         page_files.h
//   /console/api/NAME     api.h; a POST, since its form can be too long for an address
//
// Called on the broker's loop. Invariants:
// 1. Views run on threads of the console, which start with the first request for one.
// 2. The requests that run or wait are bounded; one more is answered with 503.
// 3. The broker never waits for a view (host/service.h).
// 4. Unless rights are off, a view asks the brokers in its visitor's name. A change always does.
// 5. A change that was made, or may have been, leaves an audit line.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "config/options.h"
#include "services/host/service.h"

namespace kronika::broker {
class Broker;
class Handlers;
}  // namespace kronika::broker

namespace kronika::metadata {
class Image;
}

namespace kronika::registry {
class Registry;
}

namespace kronika::web {

struct Job;
struct JobResult;
struct Route;
struct SchemaAccess;
struct Visitor;

class Console final : public host::Service {
 public:
  using HttpAnswer = broker::admin::HttpAnswer;
  using HttpRequest = broker::admin::HttpRequest;

  // All of it outlives the console.
  struct Parts {
    broker::Broker& broker;
    broker::Handlers& handlers;
    const config::Options& options;
    registry::Registry& registry;
    std::string_view version;  // it outlives the jobs, too
    bool dev = false;          // the broker is one of `kronika dev`
  };

  Console(const host::Environment& environment, Parts parts);
  // Drops the requests that have no response yet.
  ~Console() override;

  std::optional<HttpAnswer> Answer(const HttpRequest& request) override;

 private:
  using Responder = broker::admin::Responder;
  struct Waiting {
    const Route* route = nullptr;
    metadata::Caller caller;
    Responder tell;
  };

  HttpAnswer AnswerRoute(std::string_view name, const HttpRequest& request,
                         const metadata::Image* image);
  Visitor VisitorOf(const HttpRequest& request, const metadata::Image* image);
  SchemaAccess SchemaAccessOf(const metadata::Caller& caller, const metadata::Image* image);
  void StartJob(Job job, Responder tell);
  void Audit(const Waiting& request, const JobResult& result) const;

  const Parts parts_;
  std::map<std::uint64_t, Waiting> waiting_;  // these own sockets of the loop, and stay on it
  std::uint64_t last_request_ = 0;
};

}  // namespace kronika::web

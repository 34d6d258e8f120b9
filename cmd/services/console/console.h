// Console: the web page of the admin port (docs/operate/console.md, decisions 0021 and 0048).
//
//   /, /console           lead to /console/
//   /console/FILE         page_files.h
//   /console/api/NAME     api.h; a POST, since its form can be too long for an address
//
// Called on the broker's loop. Invariants:
// 1. Views run on threads of the console, which start with the first request for one.
// 2. The requests that run or wait are bounded; one more is answered with 503.
// 3. After Detach() nothing of the broker is touched, so the broker never waits for a view.
// 4. Unless rights are off, a view asks the brokers in its visitor's name. A change always does.
// 5. A change that was made, or may have been, leaves an audit line.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>

#include "base/runtime/worker_pool.h"
#include "broker/admin/routes.h"
#include "broker/node/console_relay.h"
#include "cmd/client/net/clock.h"
#include "config/options.h"

namespace kronika::broker {
class AuditLog;
}

namespace kronika::metadata {
class Image;
}

namespace kronika::web {

struct Job;
struct JobResult;
struct Route;
struct Visitor;

class Console {
 public:
  using HttpAnswer = broker::admin::HttpAnswer;
  using HttpRequest = broker::admin::HttpRequest;

  // The first two outlive the console. `dev`: the broker is one of `kronika dev`.
  Console(const config::Options& options, std::string_view version, bool dev)
      : options_(options), version_(version), dev_(dev) {}

  void Attach(Loop& loop, const broker::admin::Source& source, broker::ConsoleRelay& relay,
              broker::AuditLog& audit);
  // Drops the requests that have no answer yet.
  void Detach();
  // For the console's rows of admin::Routes(). `image` is null while the broker starts. Only
  // between Attach() and Detach().
  HttpAnswer Answer(const HttpRequest& request, const metadata::Image* image);
  // Whether the destructor would wait for a view.
  bool busy() const { return unfinished_ > 0; }

 private:
  using Tell = broker::admin::Tell;
  struct Waiting {
    const Route* route = nullptr;
    metadata::Caller caller;
    Tell tell;
  };

  HttpAnswer AnswerRoute(std::string_view name, const HttpRequest& request,
                         const metadata::Image* image);
  Visitor VisitorOf(const HttpRequest& request, const metadata::Image* image);
  // Called by a thread of the console; blocks.
  Result<Slice> Relay(const HostPort& to, broker::RelayedRequest request, client::Moment deadline);
  void Start(Job job, Tell tell);
  void Audit(const Waiting& request, const JobResult& result) const;

  const config::Options& options_;
  const std::string_view version_;
  const bool dev_;
  broker::AuditLog* audit_ = nullptr;
  const broker::admin::Source* source_ = nullptr;
  broker::ConsoleRelay* relay_ = nullptr;
  std::map<std::uint64_t, Waiting> waiting_;  // these own sockets of the loop, and stay on it
  std::uint64_t last_request_ = 0;
  std::atomic<std::size_t> unfinished_ = 0;
  std::mutex mutex_;  // guards loop_
  Loop* loop_ = nullptr;
  std::optional<WorkerPool> threads_;  // last, as they use the members above
};

}  // namespace kronika::web

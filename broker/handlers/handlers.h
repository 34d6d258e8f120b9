// Handlers: the broker's side of the admin routes (admin/routes.h). Each file of this folder serves
// one family of routes: it asks the broker's parts for their data, fills a report, and responds.
//
// On the main loop. It exists as soon as the broker does, so that a start can be watched.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/lifetime.h"
#include "broker/admin/metrics/shard_metrics.h"
#include "broker/admin/metrics/shard_walks.h"
#include "broker/admin/router.h"
#include "broker/admin/routes.h"
#include "broker/handlers/catch_up_wait.h"
#include "broker/node/broker.h"
#include "broker/node/server.h"

namespace kronika::broker {

class Handlers {
 public:
  // The references and views outlive the handlers.
  struct Parts {
    Broker& broker;
    Server& server;
    std::string_view version;
    std::string_view commit;
    std::string journal_io;
  };
  // What the broker has to be for a route. Otherwise the response is a 503.
  enum class Requires : std::uint8_t {
    kNothing,
    kStarted,  // it has recovered from its disk
    kRunning,  // and is not stopping
    kMember,   // and is not decommissioned
  };

  explicit Handlers(Parts parts);

  admin::Router& router() { return router_; }
  void SetStopping() { stopping_ = true; }
  // Before the broker stops: no handler is called any more, and no report is gathered further.
  void Stop();

  // The rest is for the handlers.
  template <class Request, class Response, class Function>
  void Serve(const admin::Route<Request, Response>& route, Requires state, Function handler) {
    router_.Serve(route, [this, state, handler](const admin::Exchange<Request, Response>& call) {
      if (auto refusal = RefusalUnless(state)) return call.Refuse(std::move(*refusal));
      handler(*this, call);
    });
  }
  Broker& broker() const { return parts_.broker; }
  const Parts& parts() const { return parts_; }
  bool stopping() const { return stopping_; }
  // It ends with Stop(). Work that is done in steps or later watches it.
  Lifetime::Watch watch() const { return lifetime_.watch(); }
  WalkOwner OwnerOfWalk(std::string_view name) const { return {broker().loop(), watch(), name}; }
  // For a call to the controller. Longer than it waits for a broker that asks to join.
  Instant Deadline() const { return broker().loop().Now() + std::chrono::seconds(10); }
  // Once the broker has started. `done` is not called after Stop().
  void ReadShards(std::move_only_function<void(const ShardMetrics&)> done) {
    shard_metrics_.Read(lifetime_.Guard(std::move(done)));
  }

  api::Readiness Ready() const;
  api::Readiness CaughtUp();

 private:
  std::optional<admin::HttpError> RefusalUnless(Requires state) const;

  const Parts parts_;
  admin::Router router_;
  ShardMetricsReader shard_metrics_{parts_.broker.shards().all()};
  bool stopping_ = false;
  Lifetime lifetime_;
  std::optional<CatchUpWait> catch_up_;  // from the first probe that finds the broker ready
};

// The progress of those brokers that exist; `done` may run inside the call.
void FindStates(const WalkOwner& owner, Broker& broker, const std::vector<BrokerId>& brokers,
                std::move_only_function<void(std::vector<api::StateSummary>)> done);
// What the main loop knows of the status, without the lists that grow with the broker.
api::BrokerStatus OverviewOf(const Handlers& handlers);

// Of a controller's error. 409: it is not to be done; 503: it may be tried again.
admin::HttpError RefusalOf(const Error& error);

// A callback that responds to a change with its outcome.
template <class Request>
auto RespondToChange(const admin::Exchange<Request, api::Accepted>& call) {
  return [call](const auto& outcome) {
    outcome ? call.respond(api::Accepted{}) : call.Refuse(RefusalOf(outcome.error()));
  };
}

void ServeBalance(Handlers& handlers);
void ServeBrokers(Handlers& handlers);
void ServeChecks(Handlers& handlers);
void ServeMetrics(Handlers& handlers);
void ServeMirrors(Handlers& handlers);
void ServeProbes(Handlers& handlers);
void ServeRecovery(Handlers& handlers);
void ServeStatus(Handlers& handlers);
void ServeStorage(Handlers& handlers);

}  // namespace kronika::broker

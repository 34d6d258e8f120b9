// A service is a Kafka client that runs inside a broker's process. It decides on the broker's loop,
// and does its blocking work in jobs on threads of its own (README.md).
//
// Every function here is called on the loop, and so is the destructor.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "broker/admin/http_message.h"
#include "broker/console/console_relay.h"
#include "broker/model/metrics.h"
#include "client/net/connection.h"
#include "proto/kafka/api_table.h"
#include "services/host/loop_bridge.h"
#include "services/host/service_threads.h"

namespace kronika::host {

// In a list of APIs, this stands for the queries of broker/console/console_query.h.
inline constexpr kafka::ApiKey kBrokerQueries{-1};

struct ServiceSpec {
  std::string_view name;  // also of its threads: at most 15 characters
  std::size_t threads = 1;
  std::span<const kafka::ApiKey> apis;  // the requests that it may send through the relay

  // `frame` is a request without its size field.
  bool Allows(const Slice& frame) const;
};

// What the host gives to each service.
struct Environment {
  Loop& loop;
  ServiceThreads& threads;
  // As broker::ConsoleRelay::Ask().
  std::function<void(const HostPort&, broker::RelayedRequest, Duration, Callback<Slice>)> relay;
};

class Service {
 public:
  Service(const ServiceSpec& spec, Environment environment)
      : spec_(spec), environment_(std::move(environment)), bridge_(environment_.loop) {}
  virtual ~Service() { bridge_.Close(); }
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  const ServiceSpec& spec() const { return spec_; }

  // The broker has recovered from its disk. It may not serve clients yet.
  virtual void Start() {}
  // The broker begins to shut down, possibly without a Start().
  virtual void Stop() {}
  // These two are also called before Start() and after Stop().
  virtual void Collect(broker::admin::MetricsText& /*out*/) const {}
  // The admin port has admitted the request. None: the path is not this service's.
  virtual std::optional<broker::admin::HttpAnswer> Answer(
      const broker::admin::HttpRequest& /*request*/) {
    return std::nullopt;
  }

 protected:
  const LoopBridge& bridge() const { return bridge_; }

  // Runs `job()` on a thread of this service, then `done(result)` on the loop unless the bridge is
  // closed. The job may outlive the service, so it has to own what it uses. `done` may be destroyed
  // on that thread. The caller bounds the number of jobs.
  void Submit(auto job, auto done) {
    auto run = [to_loop = bridge_, job = std::move(job), done = std::move(done)]() mutable {
      to_loop.Post([done = std::move(done), result = job()]() mutable { done(std::move(result)); });
    };
    environment_.threads.Submit(std::string(spec_.name), spec_.threads, std::move(run));
  }

  // A transport for a job's Kafka client. Brokers authorize its requests as `caller`'s, and respond
  // with the addresses of `listener`. It fails with kUnsupported for an API that the spec lacks.
  client::Relay RelayAs(metadata::Caller caller, std::string listener) const;

 private:
  const ServiceSpec spec_;
  const Environment environment_;
  const LoopBridge bridge_;
};

}  // namespace kronika::host

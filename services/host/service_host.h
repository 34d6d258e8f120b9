// ServiceHost owns the services of one broker (service.h); the daemon deals with them as one.
//
// Called on the broker's loop. It is destroyed before the broker, and waits for no job.
#pragma once

#include <memory>
#include <vector>

#include "services/host/service.h"

namespace kronika::host {

class ServiceHost {
 public:
  explicit ServiceHost(Environment environment) : environment_(std::move(environment)) {}

  // Before Start().
  template <class T>
  T& Add(typename T::Parts parts) {
    return static_cast<T&>(*services_.emplace_back(std::make_unique<T>(environment_, parts)));
  }

  // Services start in the order of Add(), and stop in the reverse order.
  void Start();
  void Stop();
  void Collect(broker::admin::MetricsText& out) const;
  // The response of the first service that knows the path, or 404.
  broker::admin::HttpAnswer Answer(const broker::admin::HttpRequest& request);
  // Whether any service may send this request. One that another broker relays does not name its
  // service.
  bool Allows(const Slice& frame) const;

 private:
  const Environment environment_;
  std::vector<std::unique_ptr<Service>> services_;
};

}  // namespace kronika::host

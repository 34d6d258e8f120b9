// See service_host.h.
#include "services/host/service_host.h"

#include <algorithm>
#include <ranges>

namespace kronika::host {

void ServiceHost::Start() {
  for (const auto& service : services_) service->Start();
}

void ServiceHost::Stop() {
  for (const auto& service : std::views::reverse(services_)) service->Stop();
}

void ServiceHost::Collect(broker::admin::MetricsText& out) const {
  for (const auto& service : services_) service->Collect(out);
}

broker::admin::HttpAnswer ServiceHost::Answer(const broker::admin::HttpRequest& request) {
  for (const auto& service : services_) {
    if (auto answer = service->Answer(request)) return std::move(*answer);
  }
  return {.status = 404, .body = "no service on this broker handles this path\n"};
}

bool ServiceHost::Allows(const Slice& frame) const {
  return std::ranges::any_of(services_,
                             [&](const auto& each) { return each->spec().Allows(frame); });
}

}  // namespace kronika::host

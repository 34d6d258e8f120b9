// InspectService does the work of `kronika mirror` that needs a Kafka client. It runs on a broker,
// because only brokers have the source's credentials and the command has only an admin address.
//
// Called on the broker's loop. It keeps no state between requests.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "services/host/service.h"
#include "services/mirror/service_parts.h"

namespace kronika::mirror {

class InspectService final : public host::Service {
 public:
  using Parts = ServiceParts;

  InspectService(const host::Environment& environment, Parts parts);

  void Start() override;
  void Stop() override;
  std::optional<broker::admin::HttpAnswer> Answer(
      const broker::admin::HttpRequest& request) override;

 private:
  template <class Request>
  broker::admin::HttpAnswer StartJob(const broker::admin::HttpRequest& request);

  const Parts parts_;
  bool running_ = false;
  std::uint64_t last_job_ = 0;
  // Kept out of the jobs, since a connection must be destroyed on the loop.
  std::map<std::uint64_t, broker::admin::Responder> waiting_;
};

}  // namespace kronika::mirror

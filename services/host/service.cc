// See service.h.
#include "services/host/service.h"

#include <algorithm>

#include "base/bytes.h"

namespace kronika::host {

bool ServiceSpec::Allows(const Slice& frame) const {
  return frame.size() >= sizeof(std::int16_t) &&
         std::ranges::count(apis, kafka::ApiKey{LoadBe<std::int16_t>(frame.data())}) > 0;
}

client::Relay Service::RelayAs(metadata::Caller caller, std::string listener) const {
  return [this, to_loop = bridge_, caller = std::move(caller), listener = std::move(listener)](
             const HostPort& to, const Slices& frame, client::Moment deadline) {
    const broker::RelayedRequest request{caller, listener, Flatten(frame)};
    // The bridge runs this only while the service exists.
    const auto send = [this, to, request, deadline](Done<Slice> done) {
      if (!spec_.Allows(request.frame)) {
        return done(Fail(ErrorCode::kUnsupported, "this service may not send this type of request",
                         std::string(spec_.name)));
      }
      environment_.relay(to, request, client::Left(deadline), std::move(done));
    };
    return to_loop.Call<Slice>(send, deadline);
  };
}

}  // namespace kronika::host

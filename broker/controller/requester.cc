// The controller's own check; see requester.h.
#include "broker/controller/requester.h"

#include <algorithm>

#include "metadata/image/rights.h"
#include "metadata/store/codec.h"

namespace kronika::broker {

ControllerService::Decide Requester::Authorize(RequiredRights rights,
                                               ControllerService::Decide decide) const {
  if (rights.check == RequiredRights::Check::kNone) return decide;
  if (rights.check == RequiredRights::Check::kOnCluster) {
    decide = [rights, allowed = std::move(decide)](
                 const metadata::ControllerView& view) -> Result<metadata::Records> {
      if (!metadata::IsAllowed(view.image, view.caller, rights.operation,
                               metadata::kClusterResource))
        return Fail(ErrorCode::kDenied, "Cluster authorization failed.");
      return allowed(view);
    };
  }
  return [caller = caller_,
          decide = std::move(decide)](metadata::ControllerView view) -> Result<metadata::Records> {
    if (!caller && view.image.rights == metadata::RightsMode::kEnforce) {
      // With this code the broker asks again, and names the caller once it has caught up.
      return Fail(ErrorCode::kNotLeader,
                  "this broker's metadata is behind the controller's; retry");
    }
    if (!caller) return decide(view);
    view.caller = *caller;
    const metadata::AskedBy author{.principal = caller->principal, .address = caller->address};
    view.entry_bytes_max -=
        std::min<std::uint64_t>(view.entry_bytes_max, metadata::EncodeRecords({author}).size());
    auto records = decide(view);
    if (records && !records->empty()) records->insert(records->begin(), author);
    return records;
  };
}

}  // namespace kronika::broker

// Applying the records about a cluster's tenants: users, tokens, ACLs, quotas, producer ids, and
// the configs of groups and subscriptions. Private to Apply() of image.h, whose rules hold here.
#pragma once

#include "metadata/image/image.h"

namespace kronika::metadata {

// The error that makes a batch void.
inline std::unexpected<Error> Void(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text), "metadata record");
}

Status ApplyRecord(const Image& next, const AskedBy& record);
Status ApplyRecord(Image& next, const VerifierSet& record);
Status ApplyRecord(Image& next, const VerifierRemoved& record);
Status ApplyRecord(Image& next, const AclAdded& record);
Status ApplyRecord(Image& next, const AclRemoved& record);
Status ApplyRecord(Image& next, const QuotaSet& record);
Status ApplyRecord(Image& next, const ProducerIdsAllocated& record);
Status ApplyRecord(Image& next, const DelegationTokenSet& record);
Status ApplyRecord(Image& next, const DelegationTokenRemoved& record);
// Of a group or a telemetry subscription.
Status ApplyNamedConfig(Image& next, const ConfigSet& record);

}  // namespace kronika::metadata

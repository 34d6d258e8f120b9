// Who may set the `mirrored` field of OffsetCommit and InitProducerId: only a mirror link, whose
// requests come through the relay in the cluster's own name. The broker's loop.
#pragma once

#include "broker/kafka/request/services.h"
#include "metadata/acl/caller.h"
#include "metadata/image/format_version.h"

namespace kronika::broker {

inline KafkaError CheckMirroredRequest(const Services& services, const metadata::Caller& caller) {
  if (caller != metadata::TheCluster()) return KafkaError::kClusterAuthorizationFailed;
  const bool known = services.metadata->Image()->format_version >= metadata::kVersionOfMirrors;
  return known ? KafkaError::kNone : KafkaError::kUnsupportedVersion;
}

}  // namespace kronika::broker

// How a peer certificate names its broker: by the alternative name urn:kronika:CLUSTER:broker:ID.
// Subject and host names mean nothing between brokers (docs/decisions/0024).
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/crypto/certificate.h"
#include "base/ids.h"
#include "base/result.h"

namespace kronika::raft {

std::string PeerUri(std::string_view cluster, BrokerId broker);
// kInvalidArgument unless the certificate names exactly one broker, and that one of `cluster`.
Result<BrokerId> BrokerNamedBy(const Certificate& certificate, std::string_view cluster);

}  // namespace kronika::raft

// What messages of the metadata log and of its stored image have in common. Private to the codecs.
//
// Values of a message go in by Put, come out by Take. A Take that finds what no Put makes says
// false. Any thread.
#pragma once

#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image/records.h"
#include "proto/metadata.pb.h"

namespace kronika::metadata {

using WireReplicas = google::protobuf::RepeatedPtrField<wire::Replica>;
using WireConfigs = google::protobuf::RepeatedPtrField<wire::Config>;
using WireFolders = google::protobuf::RepeatedPtrField<wire::TopicFolder>;

std::unexpected<Error> Corrupt(std::string_view what);

void Put(std::string& out, const Uuid& uuid);
bool Take(const std::string& in, Uuid& uuid);
void Put(wire::HostPort& out, const HostPort& address);
bool Take(const wire::HostPort& in, HostPort& address);
void Put(WireReplicas& out, const std::vector<raft::ReplicaId>& replicas);
bool Take(const WireReplicas& in, std::vector<raft::ReplicaId>& replicas);
void Put(WireConfigs& out, const std::vector<ConfigValue>& configs);
bool Take(const WireConfigs& in, std::vector<ConfigValue>& configs);
void Put(wire::BrokerRegistered& out, const BrokerRegistered& record);
bool Take(const wire::BrokerRegistered& in, BrokerRegistered& record);
bool Take(std::uint32_t in, BrokerState& state);

// In access_codec.cc.
void Put(wire::AskedBy& out, const AskedBy& record);
bool Take(const wire::AskedBy& in, AskedBy& record);
void Put(wire::VerifierSet& out, const VerifierSet& record);
bool Take(const wire::VerifierSet& in, VerifierSet& record);
void Put(wire::VerifierRemoved& out, const VerifierRemoved& record);
bool Take(const wire::VerifierRemoved& in, VerifierRemoved& record);
void Put(wire::Acl& out, const Acl& acl);
bool Take(const wire::Acl& in, Acl& acl);
void Put(wire::DelegationToken& out, const DelegationTokenSet& record);
bool Take(const wire::DelegationToken& in, DelegationTokenSet& record);

// In tenant_codec.cc.
void Put(wire::QuotaSet& out, const QuotaSet& record);
bool Take(const wire::QuotaSet& in, QuotaSet& record);

// In bucket_codec.cc.
void Put(wire::TopicFolder& out, const TopicFolder& folder);
bool Take(const wire::TopicFolder& in, TopicFolder& folder);
void Put(WireFolders& out, const std::vector<TopicFolder>& folders);
bool Take(const WireFolders& in, std::vector<TopicFolder>& folders);
void Put(wire::OwnerMark& out, const OwnerMark& mark);
bool Take(const wire::OwnerMark& in, OwnerMark& mark);
void Put(wire::BucketClaimed& out, const BucketClaimed& record);
bool Take(const wire::BucketClaimed& in, BucketClaimed& record);
void Put(wire::Ownership& out, const Ownership& ownership);
bool Take(const wire::Ownership& in, Ownership& ownership);

// In mirror_codec.cc.
void Put(wire::TopicMirror& out, const TopicMirror& mirror);
bool Take(const wire::TopicMirror& in, TopicMirror& mirror);
void Put(wire::MirrorLinkCreated& out, const MirrorLinkCreated& record);
bool Take(const wire::MirrorLinkCreated& in, MirrorLinkCreated& record);
void Put(wire::MirrorLinkPaused& out, const MirrorLinkPaused& record);
bool Take(const wire::MirrorLinkPaused& in, MirrorLinkPaused& record);
void Put(std::string& out, const MirrorLinkDeleted& record);
bool Take(const std::string& in, MirrorLinkDeleted& record);
void Put(wire::MirrorBegun& out, const MirrorBegun& record);
bool Take(const wire::MirrorBegun& in, MirrorBegun& record);
void Put(wire::MirrorEnded& out, const MirrorEnded& record);
bool Take(const wire::MirrorEnded& in, MirrorEnded& record);
void Put(wire::MirrorAclSet& out, const MirrorAclSet& record);
bool Take(const wire::MirrorAclSet& in, MirrorAclSet& record);
void Put(wire::MirrorQuotaSet& out, const MirrorQuotaSet& record);
bool Take(const wire::MirrorQuotaSet& in, MirrorQuotaSet& record);
void Put(wire::SiteSwitch& out, const SiteSwitch& state);
bool Take(const wire::SiteSwitch& in, SiteSwitch& state);
void Put(wire::SiteSwitchSet& out, const SiteSwitchSet& record);
bool Take(const wire::SiteSwitchSet& in, SiteSwitchSet& record);
void Put(wire::SwitchAttemptSet& out, const SwitchAttemptSet& record);
bool Take(const wire::SwitchAttemptSet& in, SwitchAttemptSet& record);

template <class Message>
bool Parse(Message& message, Bytes bytes) {
  return bytes.size() <= std::numeric_limits<int>::max() &&
         message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

// False: the enum, whose values go from 0 to `last`, has no such value.
template <class Enum>
bool TakeUpTo(std::uint32_t in, Enum last, Enum& out) {
  if (in > static_cast<std::uint32_t>(last)) return false;
  out = static_cast<Enum>(in);
  return true;
}

}  // namespace kronika::metadata

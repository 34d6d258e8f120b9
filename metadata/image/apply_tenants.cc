// See apply_tenants.h.
#include "metadata/image/apply_tenants.h"

#include "metadata/image/format_version.h"

namespace kronika::metadata {
namespace {

Status VoidBefore(const Image& image, std::uint32_t version) {
  if (image.format_version < version) return Void("a record of a later metadata version");
  return {};
}

}  // namespace

Status ApplyRecord(const Image& next, const AskedBy& /*record*/) {
  return VoidBefore(next, kVersionOfRights);
}

Status ApplyRecord(Image& next, const VerifierSet& record) {
  KRONIKA_TRY(VoidBefore(next, kVersionOfRights));
  next.users.Set({record.user, record.verifier.mechanism},
                 std::make_shared<const ScramVerifier>(record.verifier));
  return {};
}

Status ApplyRecord(Image& next, const VerifierRemoved& record) {
  if (!next.users.Erase(std::pair(record.user, record.mechanism)))
    return Void("removes an unknown password");
  return {};
}

Status ApplyRecord(Image& next, const AclAdded& record) {
  KRONIKA_TRY(VoidBefore(next, kVersionOfRights));
  if (!next.acls.Add(record.acl)) return Void("adds an ACL that already exists");
  return {};
}

Status ApplyRecord(Image& next, const AclRemoved& record) {
  if (!next.acls.Remove(record.acl)) return Void("removes an unknown ACL");
  next.mirrored_acls.Erase(record.acl);
  return {};
}

Status ApplyRecord(Image& next, const QuotaSet& record) {
  KRONIKA_TRY(VoidBefore(next, kVersionOfQuotas));
  next.mirrored_quotas.Erase(record.key);
  if (record.value) {
    next.quotas.Set(record.key, *record.value);
  } else {
    next.quotas.Erase(record.key);
  }
  return {};
}

Status ApplyRecord(Image& next, const ProducerIdsAllocated& record) {
  if (record.first != next.next_producer_id || record.count <= 0)
    return Void("the producer ids are out of sequence");
  next.next_producer_id += record.count;
  return {};
}

Status ApplyRecord(Image& next, const DelegationTokenSet& record) {
  KRONIKA_TRY(VoidBefore(next, kVersionOfDelegationTokens));
  next.delegation_tokens.Set(record.token.id,
                             std::make_shared<const DelegationToken>(record.token));
  return {};
}

Status ApplyRecord(Image& next, const DelegationTokenRemoved& record) {
  if (!next.delegation_tokens.Erase(record.id)) return Void("removes an unknown delegation token");
  return {};
}

Status ApplyNamedConfig(Image& next, const ConfigSet& record) {
  const bool of_group = record.scope == ConfigScope::kGroup;
  KRONIKA_TRY(VoidBefore(next, of_group ? kVersionOfGroupConfigs : kVersionOfTelemetry));
  NamedConfigs& all = of_group ? next.group_configs : next.telemetry_subscriptions;
  const auto* before = all.Find(record.subject);
  ConfigValues configs = before != nullptr ? **before : ConfigValues();
  SetConfig(configs, record.name, record.value);
  if (configs.empty()) {
    all.Erase(record.subject);
  } else {
    all.Set(record.subject, std::make_shared<const ConfigValues>(std::move(configs)));
  }
  return {};
}

}  // namespace kronika::metadata

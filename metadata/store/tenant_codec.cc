// Quotas and the configs of groups as bytes; see codec.h.
#include <cmath>

#include "metadata/store/codec.h"
#include "metadata/store/codec_parts.h"

namespace kronika::metadata {

void Put(wire::QuotaSet& out, const QuotaSet& record) {
  const QuotaEntity& entity = record.key.entity;
  if (entity.user) out.set_user(*entity.user);
  if (entity.client_id) out.set_client_id(*entity.client_id);
  if (entity.ip) out.set_ip(*entity.ip);
  out.set_type(std::to_underlying(record.key.type));
  if (record.value) out.set_value(*record.value);
}

bool Take(const wire::QuotaSet& in, QuotaSet& record) {
  QuotaEntity& entity = record.key.entity;
  if (in.has_user()) entity.user = in.user();
  if (in.has_client_id()) entity.client_id = in.client_id();
  if (in.has_ip()) entity.ip = in.ip();
  if (in.has_value()) record.value = in.value();
  return TakeUpTo(in.type(), QuotaType::kConnection, record.key.type) &&
         (!in.has_value() || (in.value() > 0 && std::isfinite(in.value())));
}

std::string EncodeQuota(const QuotaSet& quota) {
  wire::QuotaSet stored;
  Put(stored, quota);
  return stored.SerializeAsString();
}

Result<QuotaSet> DecodeQuota(Bytes bytes) {
  wire::QuotaSet stored;
  QuotaSet out;
  if (!Parse(stored, bytes) || !Take(stored, out)) return Corrupt("a quota");
  return out;
}

std::string EncodeGroupConfigs(const ConfigValues& configs) {
  wire::StoredGroupConfigs stored;
  Put(*stored.mutable_configs(), configs);
  return stored.SerializeAsString();
}

Result<ConfigValues> DecodeGroupConfigs(Bytes bytes) {
  wire::StoredGroupConfigs stored;
  ConfigValues out;
  if (!Parse(stored, bytes) || !Take(stored.configs(), out)) return Corrupt("a group's configs");
  return out;
}

}  // namespace kronika::metadata

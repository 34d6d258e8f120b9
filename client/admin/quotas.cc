// See quotas.h.
#include "client/admin/quotas.h"

#include "metadata/acl/unmatchable.h"
#include "proto/kafka/alter_client_quotas.h"
#include "proto/kafka/describe_client_quotas.h"

namespace kronika::client {
namespace {

// Kafka's numbers.
constexpr std::int8_t kMatchName = 0;
constexpr std::int8_t kMatchDefault = 1;
constexpr std::int8_t kMatchAny = 2;

std::optional<metadata::QuotaEntity> EntityOf(const auto& entry) {
  metadata::QuotaEntity out;
  for (const auto& part : entry.entity) {
    const auto* type = metadata::FindEntityType(part.entity_type);
    if (type == nullptr) return std::nullopt;
    out.*type->member = part.entity_name.value_or("");
  }
  return out;
}

}  // namespace

Result<Quotas> DescribeQuotas(Cluster& cluster, const QuotaFilter& filter) {
  kafka::DescribeClientQuotasRequest request;
  request.strict = filter.strict;
  for (const auto& [type, member] : metadata::kEntityTypes) {
    const std::optional<std::string>& name = filter.names.*member;
    if (name && name->empty()) request.components.push_back({type, kMatchDefault, std::nullopt});
    if (name && !name->empty()) request.components.push_back({type, kMatchName, *name});
  }
  for (const auto type : filter.types)
    request.components.push_back({type, kMatchAny, std::nullopt});
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckPart(answer, "quotas"));
  Quotas out;
  if (!answer.entries) return out;
  for (const auto& entry : *answer.entries) {
    const auto entity = EntityOf(entry);
    for (const auto& quota : entry.values) {
      const auto type = metadata::ParseQuotaType(quota.key);
      if (entity && type) out[{*entity, *type}] = quota.value;
    }
  }
  return out;
}

Status AlterQuotas(Cluster& cluster, std::span<const metadata::QuotaSet> changes, bool dry_run) {
  kafka::AlterClientQuotasRequest request;
  request.validate_only = dry_run;
  for (const metadata::QuotaEntity* last = nullptr; const auto& [key, value] : changes) {
    if (last == nullptr || *last != key.entity)
      AddToMessage(key.entity, request.entries.emplace_back().entity);
    last = &key.entity;
    request.entries.back().ops.push_back(
        {.key = NameOf(key.type), .value = value.value_or(0), .remove = !value});
  }
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  for (const auto& entry : answer.entries)
    KRONIKA_TRY(CheckPart(entry, Describe(EntityOf(entry).value_or(metadata::QuotaEntity{}))));
  return {};
}

Status CheckNewQuota(const metadata::QuotaEntity& entity) {
  for (const auto& [type, member] : metadata::kEntityTypes) {
    const std::string name = (entity.*member).value_or("");  // empty: the default
    if (!name.empty()) KRONIKA_TRY(metadata::CheckQuotaName(type, name));
  }
  return {};
}

}  // namespace kronika::client

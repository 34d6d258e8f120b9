// Decisions and their traces; see access.h.
#include "broker/kafka/rights/access.h"

#include <limits>
#include <utility>

#include "broker/kafka/rights/recent_rights.h"
#include "broker/model/audit_log.h"
#include "metadata/image/rights.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker::rights {
namespace {

using metadata::ResourceType;

constexpr std::int32_t kNotAskedFor = std::numeric_limits<std::int32_t>::min();

metadata::Resource ResourceOf(const Right& right, std::string_view name) {
  if (right.type == ResourceType::kCluster) return metadata::kClusterResource;
  return {right.type, name};
}

}  // namespace

KafkaError DenialOf(const Right& right) {
  switch (right.type) {
    case ResourceType::kTopic:
      return KafkaError::kTopicAuthorizationFailed;
    case ResourceType::kGroup:
      return KafkaError::kGroupAuthorizationFailed;
    case ResourceType::kTransactionalId:
      return KafkaError::kTransactionalIdAuthorizationFailed;
    case ResourceType::kDelegationToken:
    case ResourceType::kUser:
      return KafkaError::kDelegationTokenAuthorizationFailed;
    case ResourceType::kAny:
    case ResourceType::kCluster:
    case ResourceType::kUserGroup:
      break;
  }
  return KafkaError::kClusterAuthorizationFailed;
}

bool Access::Allows(const Right& right, std::string_view name) const {
  if (!is_checked() || Has(right, name)) return true;
  TraceDenial(right, name);
  return !is_enforced();
}

bool Access::AllowsAny(const Right& right) const {
  if (!is_checked() || HasOnCluster(right) ||
      HasRightOnAny(*image_, *caller_, right.operation, right.type))
    return true;
  TraceDenial(right, "(any)");
  return !is_enforced();
}

bool Access::Shows(const Right& right, std::string_view name) const {
  return !is_enforced() || Has(right, name);
}

void Access::KeepAllowed(std::int32_t& operations, metadata::Resource resource) const {
  if (operations == kNotAskedFor) return;
  for (int number = 0; (operations >> number) > 0; ++number) {
    const std::int32_t bit = 1 << number;
    const Right right{static_cast<metadata::Operation>(number), resource.type};
    if ((operations & bit) != 0 && !Shows(right, resource.name)) operations &= ~bit;
  }
}

bool Access::Has(const Right& right, std::string_view name) const {
  return recent_->HasRight(image_, caller_, right.operation, ResourceOf(right, name)) ||
         HasOnCluster(right);
}

bool Access::HasOnCluster(const Right& right) const {
  return right.on_cluster &&
         HasRight(*image_, *caller_, *right.on_cluster, metadata::kClusterResource);
}

void Access::TraceDenial(const Right& right, std::string_view name) const {
  audit_->Write(is_enforced() ? AuditEvent::kDenied : AuditEvent::kWouldDeny,
                {{"principal", caller_->principal},
                 {"address", caller_->address},
                 {"api", kafka::GetApi(api_).name},
                 {"operation", NameOf(right.operation)},
                 {"resource_type", NameOf(right.type)},
                 {"resource", ResourceOf(right, name).name}});
}

void Access::TraceChange(metadata::Resource resource, std::string_view change,
                         KafkaError outcome) const {
  audit_->Write(AuditEvent::kChange,
                {{"principal", caller_->principal},
                 {"address", caller_->address},
                 {"api", kafka::GetApi(api_).name},
                 {"resource_type", NameOf(resource.type)},
                 {"resource", resource.name},
                 {"change", change},
                 {"unconfirmed", outcome == KafkaError::kNone ? "" : Name(outcome)}});
}

void Access::TraceRefusal(metadata::Resource resource, std::string_view why) const {
  audit_->Write(AuditEvent::kRefused, {{"principal", caller_->principal},
                                       {"address", caller_->address},
                                       {"api", kafka::GetApi(api_).name},
                                       {"resource_type", NameOf(resource.type)},
                                       {"resource", resource.name},
                                       {"why", why}});
}

}  // namespace kronika::broker::rights

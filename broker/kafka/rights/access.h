// Access: what the caller of one request may do by one image. The rights mode and the audit log are
// minded here, and nowhere else in the gate.
//
// The request's loop; a copy may be kept until the answer. Every question is answered with yes
// unless rights are enforced. A name is ignored where the resource is the cluster.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/kafka/request/record_services.h"
#include "broker/kafka/request/request.h"
#include "metadata/acl/acl.h"
#include "metadata/acl/caller.h"
#include "proto/kafka/api_info.h"

namespace kronika::broker::rights {

struct Right {
  metadata::Operation operation;
  metadata::ResourceType type;
  std::optional<metadata::Operation> on_cluster = std::nullopt;  // will do instead
};

// The code that tells a client that it lacks the right.
KafkaError DenialOf(const Right& right);

class Access {
 public:
  Access(const RecordServices& services, const RequestContext& context, kafka::ApiKey api)
      : image_(services.metadata->Image()),
        caller_(context.caller),
        audit_(services.audit),
        recent_(services.recent_rights),
        api_(api) {}

  const metadata::Image& image() const { return *image_; }
  const metadata::Caller& caller() const { return *caller_; }
  // False: there is nothing to refuse or report.
  bool is_checked() const {
    return image_->rights != metadata::RightsMode::kOff && !caller_->super_user;
  }
  bool is_enforced() const {
    return image_->rights == metadata::RightsMode::kEnforce && !caller_->super_user;
  }

  // For what the caller asked for by name: a missing right is traced.
  bool Allows(const Right& right, std::string_view name) const;
  // The same, for at least one resource of the type.
  bool AllowsAny(const Right& right) const;
  // For what an answer lists: a missing right is not traced.
  bool Shows(const Right& right, std::string_view name) const;
  // Clears the bits of `authorized_operations` that the caller lacks, if they were asked for.
  void KeepAllowed(std::int32_t& operations, metadata::Resource resource) const;

  void TraceDenial(const Right& right, std::string_view name) const;
  // `outcome` is kNone, or an error after which the change may take effect all the same.
  void TraceChange(metadata::Resource resource, std::string_view change, KafkaError outcome) const;
  // For a change that a guard rail or a limit has refused.
  void TraceRefusal(metadata::Resource resource, std::string_view why) const;

 private:
  bool Has(const Right& right, std::string_view name) const;
  bool HasOnCluster(const Right& right) const;

  metadata::ImagePtr image_;
  std::shared_ptr<const metadata::Caller> caller_;
  AuditLog* audit_;
  RecentRights* recent_;
  kafka::ApiKey api_;
};

}  // namespace kronika::broker::rights

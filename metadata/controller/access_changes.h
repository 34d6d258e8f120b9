// The controller's decisions about users, ACLs, user groups and the rights mode.
//
// Pure functions; any thread. Source: Kafka's CreateAcls, DeleteAcls and AlterUserScramCredentials.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

// A filter stands for the removal of the ACLs that it matches.
using AccessChange = std::variant<AclAdded, AclFilter, VerifierSet, VerifierRemoved>;

struct AccessResult {
  std::optional<Refusal> refusal = {};
  std::vector<Acl> removed = {};  // by a filter
};

struct AccessPlan {
  Records records;
  std::vector<AccessResult> results;  // one a change, in order
};

// What is wrong with a change. Only a change that passes can be encoded.
std::optional<Refusal> CheckAccessChange(const AccessChange& change);
// Whether `member` may join that many more user groups.
std::optional<Refusal> CheckGroupCount(const Image& image, const std::string& member,
                                       std::size_t added);
std::optional<Refusal> CheckUser(const std::string& user, ScramMechanism mechanism);

// Each change is judged by the image as it is, and all that pass are one batch. An error means that
// nothing is done. kInvalidArgument: too much at once.
// If the batch would lock everybody out (access/lockout.h), all its changes are refused.
Result<AccessPlan> ChangeAccess(const ControllerView& view, std::span<const AccessChange> changes);

// Whether the view's caller may give `subject` this config, for which IsAccessConfig() holds. An
// empty value resets it.
std::optional<Refusal> CheckAccessConfig(const ControllerView& view, std::string_view subject,
                                         const ConfigValue& config);

}  // namespace kronika::metadata

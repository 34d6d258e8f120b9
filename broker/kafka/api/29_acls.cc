// DescribeAcls, CreateAcls and DeleteAcls (keys 29 to 31), versions 1-3.
//
// While the rights mode is off, changes get SECURITY_DISABLED, as from Kafka without an authorizer,
// so that no tool takes a new ACL to be in force. Stored ACLs are still listed. Before metadata
// version 3 a listing gets that error too: tools that copy a cluster go on then.
#include <fmt/format.h>

#include <set>
#include <tuple>

#include "broker/kafka/api/access_changes.h"
#include "broker/kafka/api/serve.h"
#include "metadata/controller/access/lockout.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/describe_acls.h"

namespace kronika::broker {
namespace {

using kafka::CreateAclsRequest;
using kafka::CreateAclsResponse;
using kafka::DeleteAclsRequest;
using kafka::DeleteAclsResponse;
using kafka::DescribeAclsRequest;
using kafka::DescribeAclsResponse;
using metadata::Acl;

template <class Filter>
metadata::AclFilter ReadFilter(const Filter& in) {
  metadata::AclFilter out{.type = metadata::ResourceType{in.resource_type_filter},
                          .pattern = metadata::PatternType{in.pattern_type_filter},
                          .operation = metadata::Operation{in.operation},
                          .permission = metadata::Permission{in.permission_type}};
  if (in.resource_name_filter) out.name = *in.resource_name_filter;
  if (in.principal_filter) out.principal = *in.principal_filter;
  if (in.host_filter) out.host = metadata::NormalHost(*in.host_filter);
  return out;
}

template <class Out>
void TellResource(const Acl& acl, Out& out) {
  out.resource_type = std::to_underlying(acl.type);
  out.resource_name = acl.name;
  out.pattern_type = std::to_underlying(acl.pattern);
}

template <class Out>
void TellRule(const Acl& acl, Out& out) {
  out.principal = acl.principal;
  out.host = acl.host;
  out.operation = std::to_underlying(acl.operation);
  out.permission_type = std::to_underlying(acl.permission);
}

template <class Out>
void TellError(const AccessOutcome& outcome, Out& out) {
  out.error_code = outcome.error;
  out.error_message.reset();
  if (outcome.error != KafkaError::kNone) out.error_message = outcome.text;
}

AccessOutcome CheckAclsEnabled(const metadata::Image& image) {
  if (image.rights != metadata::RightsMode::kOff) return {};
  return {KafkaError::kSecurityDisabled,
          "authorization is off, so ACLs and user groups have no effect. To prepare them, run "
          "`kronika rights report`, which denies nothing; `kronika rights enforce` applies them"};
}

void Forward(const Services& services, const RequestContext& context,
             std::vector<metadata::AccessChange> changes,
             std::move_only_function<void(std::vector<AccessOutcome>)> done) {
  const AccessOutcome enabled = CheckAclsEnabled(*services.metadata->Image());
  if (enabled.error != KafkaError::kNone || changes.empty())
    return done(std::vector(changes.size(), enabled));
  ForwardAccessChanges(services, *context.caller, std::move(changes), std::move(done));
}

// Without groups in tokens, a group that has neither members nor ACLs is a typing error.
AccessOutcome CheckGroupsAreKnown(const Services& services, const metadata::Image& image,
                                  const std::set<Acl>& added) {
  if (services.logins.token_groups) return {};
  std::set<std::string> unknown;
  for (const Acl& acl : added) {
    if (acl.principal.starts_with(metadata::kGroupPrefix)) unknown.insert(acl.principal);
  }
  if (unknown.empty()) return {};
  for (const Acl& acl : image.acls.Find(metadata::kAclsAndMemberships))
    unknown.erase(IsMembership(acl) ? metadata::PrincipalOfGroup(acl.name) : acl.principal);
  if (unknown.empty()) return {};
  return {KafkaError::kInvalidRequest,
          fmt::format("{} has no members, so its ACLs would match nobody: check the name with "
                      "`kronika user-group list`, or run `kronika user-group add` first",
                      *unknown.begin())};
}

// What Kronika's commands have to know before a change: the refusal that it would get from a
// controller with this broker's logins, or that it names an unknown group.
AccessOutcome JudgeTrial(const Services& services, const metadata::Caller& caller,
                         const DescribeAclsRequest& request) {
  const auto image = services.metadata->Image();
  if (request.trial_changes.empty() && request.trial_deleted_users.empty()) return {};
  if (!request.trial_changes.empty()) {
    AccessOutcome enabled = CheckAclsEnabled(*image);
    if (enabled.error != KafkaError::kNone) return enabled;
  }
  std::set<Acl> added;
  std::set<Acl> removed;
  for (const auto& in : request.trial_changes) {
    const Acl acl{.type = metadata::ResourceType{in.resource_type},
                  .pattern = metadata::PatternType{in.pattern_type},
                  .name = std::string(in.resource_name),
                  .principal = std::string(in.principal),
                  .host = metadata::NormalHost(in.host),
                  .operation = metadata::Operation{in.operation},
                  .permission = metadata::Permission{in.permission_type}};
    if (image->acls.Contains(acl) != in.is_removal) continue;
    (in.is_removal ? removed : added).insert(acl);
  }
  metadata::Records records;
  for (const Acl& acl : added) {
    if (const auto wrong = metadata::CheckAccessChange(metadata::AclAdded{acl}))
      return {OutcomeOf(wrong).error, wrong->text};
    records.emplace_back(metadata::AclAdded{acl});
  }
  if (auto known = CheckGroupsAreKnown(services, *image, added); known.error != KafkaError::kNone)
    return known;
  for (const Acl& acl : removed) records.emplace_back(metadata::AclRemoved{acl});
  for (const auto& user : request.trial_deleted_users) {
    for (const ScramMechanism mechanism : kScramMechanisms) {
      if (image->FindVerifier(user.name, mechanism) != nullptr)
        records.emplace_back(metadata::VerifierRemoved{std::string(user.name), mechanism});
    }
  }
  if (!metadata::LocksOut(*image, services.logins, caller, records)) return {};
  return {KafkaError::kPolicyViolation, std::string(metadata::kLockoutRefusal)};
}

void AnswerDescribe(const Services& services, const RequestContext& context,
                    Allowed<DescribeAclsRequest> request, Reply<DescribeAclsResponse> reply) {
  const auto image = services.metadata->Image();
  metadata::AclFilter filter = ReadFilter(*request);
  filter.with_memberships = request->with_memberships;
  DescribeAclsResponse response;
  response.error_message.reset();
  if (const auto wrong = metadata::CheckAccessChange(filter))
    TellError({KafkaError::kInvalidRequest, wrong->text}, response);
  if (response.error_code == KafkaError::kNone)
    TellError(JudgeTrial(services, *context.caller, *request), response);
  if (response.error_code != KafkaError::kNone) return reply(response);
  const std::vector<Acl> acls = image->acls.Find(filter);
  const auto resource = [](const Acl& acl) { return std::tie(acl.type, acl.pattern, acl.name); };
  for (std::size_t i = 0; i < acls.size(); ++i) {
    if (i == 0 || resource(acls[i]) != resource(acls[i - 1]))
      TellResource(acls[i], response.resources.emplace_back());
    TellRule(acls[i], response.resources.back().acls.emplace_back());
  }
  reply(response);
}

void AnswerCreate(const Services& services, const RequestContext& context,
                  Allowed<CreateAclsRequest> request, Reply<CreateAclsResponse> reply) {
  std::vector<metadata::AccessChange> changes;
  for (const auto& in : request->creations) {
    const Acl acl{.type = metadata::ResourceType{in.resource_type},
                  .pattern = metadata::PatternType{in.resource_pattern_type},
                  .name = std::string(in.resource_name),
                  .principal = std::string(in.principal),
                  .host = metadata::NormalHost(in.host),
                  .operation = metadata::Operation{in.operation},
                  .permission = metadata::Permission{in.permission_type}};
    changes.emplace_back(metadata::AclAdded{acl});
  }
  Forward(services, context, std::move(changes),
          [reply = std::move(reply)](const std::vector<AccessOutcome>& outcomes) mutable {
            CreateAclsResponse response;
            for (const auto& outcome : outcomes)
              TellError(outcome, response.results.emplace_back());
            reply(response);
          });
}

void AnswerDelete(const Services& services, const RequestContext& context,
                  Allowed<DeleteAclsRequest> request, Reply<DeleteAclsResponse> reply) {
  std::vector<metadata::AccessChange> changes;
  for (const auto& filter : request->filters) changes.emplace_back(ReadFilter(filter));
  Forward(services, context, std::move(changes),
          [reply = std::move(reply)](const std::vector<AccessOutcome>& outcomes) mutable {
            DeleteAclsResponse response;
            for (const auto& outcome : outcomes) {
              auto& result = response.filter_results.emplace_back();
              TellError(outcome, result);
              for (const Acl& acl : outcome.removed) {
                auto& removed = result.matching_acls.emplace_back();
                removed.error_message.reset();
                TellResource(acl, removed);
                TellRule(acl, removed);
              }
            }
            reply(response);
          });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeAcls, &broker::AnswerDescribe)
KRONIKA_SERVE_WITH(CreateAcls, &broker::AnswerCreate)
KRONIKA_SERVE_WITH(DeleteAcls, &broker::AnswerDelete)

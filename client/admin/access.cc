// See access.h.
#include "client/admin/access.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "client/admin/configs.h"
#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/describe_acls.h"
#include "proto/kafka/describe_delegation_token.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "proto/kafka/features.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

constexpr std::size_t kFiltersPerRequest = 1000;

Status CheckEach(const auto& parts, std::size_t expected, const std::string& where) {
  KRONIKA_TRY(CheckParts(parts, where));
  if (parts.size() == expected) return {};
  return Fail(ErrorCode::kCorruption, "the broker's response is incomplete", where);
}

void SetFilter(auto& to, const metadata::AclFilter& filter) {
  to.resource_type_filter = std::to_underlying(filter.type);
  to.resource_name_filter = filter.name;
  to.pattern_type_filter = std::to_underlying(filter.pattern);
  to.principal_filter = filter.principal;
  to.host_filter = filter.host;
  to.operation = std::to_underlying(filter.operation);
  to.permission_type = std::to_underlying(filter.permission);
}

Status ChangeCredential(Cluster& cluster, const std::string& user, const CredentialChange& change) {
  kafka::AlterUserScramCredentialsRequest request;
  const auto mechanism = std::to_underlying(change.mechanism);
  if (change.password) {
    const std::string salt = NewScramSalt();
    const Secret salted = SaltPassword(change.mechanism, *change.password, salt, change.iterations);
    request.upsertions.push_back({.name = user,
                                  .mechanism = mechanism,
                                  .iterations = change.iterations,
                                  .salt = Slice::CopyOf(salt),
                                  .salted_password = Slice::CopyOf(salted.Reveal())});
  } else {
    request.deletions.push_back({.name = user, .mechanism = mechanism});
  }
  const auto answer = cluster.CallAny(request);
  // Even a refused login may come from a change that the broker asked before has made.
  if (!answer) return Fail(ErrorCode::kTimedOut, answer.error().text, answer.error().where);
  return CheckEach(answer->results, 1, "user " + user);
}

}  // namespace

Result<std::map<std::string, Credentials>> DescribeUsers(Cluster& cluster,
                                                         const std::vector<std::string>& names) {
  kafka::DescribeUserScramCredentialsRequest request;
  request.users.emplace();
  for (const auto& name : names) request.users->emplace_back().name = name;
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckPart(answer, "users"));
  std::map<std::string, Credentials> out;
  for (const auto& user : answer.results) {
    if (user.error_code == KafkaError::kResourceNotFound) continue;
    KRONIKA_TRY(CheckPart(user, "user " + user.user));
    for (const auto& each : user.credential_infos) {
      const ScramMechanism mechanism{each.mechanism};
      if (std::ranges::count(kScramMechanisms, mechanism) == 0 || each.iterations < 1)
        return Fail(ErrorCode::kUnsupported, "a credential uses an unknown SCRAM mechanism",
                    "user " + user.user);
      out[user.user][mechanism] = each.iterations;
    }
  }
  return out;
}

Status ChangeUser(Cluster& cluster, const std::string& user,
                  std::vector<CredentialChange> changes) {
  const Security& security = cluster.options().security;
  if (!security.tls) {
    return Fail(ErrorCode::kDenied,
                "users can be changed only over TLS, so nothing was sent; connect to an SSL or "
                "SASL_SSL listener with --command-config");
  }
  KRONIKA_TRY(cluster.DescribeBrokers());
  // The credential of our own login goes last, so that a command that fails can be repeated.
  std::ranges::partition(changes, [&](const auto& each) {
    return !security.login || security.login->mechanism != Name(each.mechanism);
  });
  for (const auto& change : changes) {
    Status changed = ChangeCredential(cluster, user, change);
    if (changed) continue;
    const Error& error = changed.error();
    const bool refused =
        error.code == ErrorCode::kDenied || error.code == ErrorCode::kInvalidArgument;
    if (refused && &change == &changes.front()) return changed;
    if (KafkaErrorOf(error) == KafkaError::kPolicyViolation) {
      return Fail(ErrorCode::kInvalidArgument,
                  fmt::format("its other password was removed, but that for {} stays: {}",
                              Name(change.mechanism), DetailOf(error)),
                  error.where);
    }
    return Fail(
        ErrorCode::kTimedOut,
        error.text +
            "; the user may be changed in part, so set the password or delete the user again",
        error.where);
  }
  return {};
}

Result<std::vector<StoredUser>> CopyVerifiers(Cluster& cluster) {
  kafka::DescribeUserScramCredentialsRequest request;
  request.with_verifiers = true;
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckPart(answer, "users"));
  std::vector<StoredUser> out;
  for (const auto& user : answer.results) {
    KRONIKA_TRY(CheckPart(user, "user " + user.user));
    for (const auto& each : user.credential_infos) {
      const ScramMechanism mechanism{each.mechanism};
      if (std::ranges::count(kScramMechanisms, mechanism) == 0 || each.stored_key.empty())
        return Fail(ErrorCode::kUnsupported,
                    "the broker does not export SCRAM credentials; use --no-access to skip users",
                    "user " + user.user);
      out.push_back({user.user,
                     {.mechanism = mechanism,
                      .salt = std::string(each.salt.text()),
                      .iterations = each.iterations,
                      .stored_key = Secret(each.stored_key.text()),
                      .server_key = Secret(each.server_key.text())}});
    }
  }
  return out;
}

Status SetVerifier(Cluster& cluster, const StoredUser& user) {
  if (!cluster.options().security.tls)
    return Fail(ErrorCode::kDenied, "users can be changed only over TLS, so nothing was sent");
  const ScramVerifier& verifier = user.verifier;
  kafka::AlterUserScramCredentialsRequest request;
  request.upsertions.push_back({.name = user.name,
                                .mechanism = std::to_underlying(verifier.mechanism),
                                .iterations = verifier.iterations,
                                .salt = Slice::CopyOf(verifier.salt),
                                .stored_key = Slice::CopyOf(verifier.stored_key.Reveal()),
                                .server_key = Slice::CopyOf(verifier.server_key.Reveal())});
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  return CheckEach(answer.results, 1, "user " + user.name);
}

bool HasDelegationTokensEnabled(Cluster& cluster) {
  kafka::DescribeDelegationTokenRequest request;
  request.owners.emplace();  // selects no token
  const auto answer = cluster.CallSameBroker(request);
  return answer && answer->error_code == KafkaError::kNone;
}

Result<Acls> DescribeAcls(Cluster& cluster, const metadata::AclFilter& filter) {
  kafka::DescribeAclsRequest request;
  SetFilter(request, filter);
  request.with_memberships = filter.with_memberships;  // Kafka ignores it
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckPart(answer, "ACLs"));
  Acls out;
  for (const auto& resource : answer.resources) {
    for (const auto& each : resource.acls) {
      out.insert({.type = metadata::ResourceType{resource.resource_type},
                  .pattern = metadata::PatternType{resource.pattern_type},
                  .name = resource.resource_name,
                  .principal = each.principal,
                  .host = each.host,
                  .operation = metadata::Operation{each.operation},
                  .permission = metadata::Permission{each.permission_type}});
    }
  }
  return out;
}

Result<metadata::AclStore> DescribeAclStore(Cluster& cluster) {
  KRONIKA_ASSIGN(const auto acls, DescribeAcls(cluster, metadata::kAclsAndMemberships));
  metadata::AclStore store;
  for (const metadata::Acl& acl : acls) store.Add(acl);
  return store;
}

Status CreateAcls(Cluster& cluster, const Acls& acls) {
  kafka::CreateAclsRequest request;
  for (const auto& acl : acls) {
    request.creations.push_back({.resource_type = std::to_underlying(acl.type),
                                 .resource_name = acl.name,
                                 .resource_pattern_type = std::to_underlying(acl.pattern),
                                 .principal = acl.principal,
                                 .host = acl.host,
                                 .operation = std::to_underlying(acl.operation),
                                 .permission_type = std::to_underlying(acl.permission)});
  }
  KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
  return CheckEach(answer.results, acls.size(), "ACLs");
}

Status DeleteAcls(Cluster& cluster, const std::vector<metadata::AclFilter>& filters) {
  for (std::span left(filters); !left.empty();) {
    kafka::DeleteAclsRequest request;
    const std::size_t count = std::min(left.size(), kFiltersPerRequest);
    for (const auto& filter : left.first(count)) SetFilter(request.filters.emplace_back(), filter);
    left = left.subspan(count);
    KRONIKA_ASSIGN(const auto answer, cluster.CallAny(request));
    KRONIKA_TRY(CheckEach(answer.filter_results, count, "ACLs"));
    for (const auto& result : answer.filter_results)
      KRONIKA_TRY(CheckParts(result.matching_acls, "ACLs"));
  }
  return {};
}

AclsByEffect SplitByEffect(const Acls& acls) {
  AclsByEffect out;
  std::set<std::string> denied;
  // A set has the memberships last, and so after all DENY ACLs.
  for (const metadata::Acl& acl : acls) {
    const bool denies = acl.permission == metadata::Permission::kDeny;
    if (denies) denied.insert(acl.principal);
    const bool restricts =
        denies || (IsMembership(acl) && denied.contains(metadata::PrincipalOfGroup(acl.name)));
    (restricts ? out.restricting : out.granting).push_back(acl);
  }
  return out;
}

metadata::AclFilter FilterFor(const metadata::Acl& acl) {
  return {acl.type, acl.pattern, acl.name, acl.principal, acl.host, acl.operation, acl.permission};
}

Result<std::string> DescribeRightsMode(Cluster& cluster) {
  KRONIKA_ASSIGN(const auto configs, DescribeConfigs(cluster, {}));
  for (const auto& each : configs) {
    if (each.name == metadata::kRightsConfig && !each.is_null) return each.value;
  }
  kafka::ApiVersionsRequest request;
  request.client_software_name = kClientId;
  request.client_software_version = "1";
  KRONIKA_ASSIGN(const auto versions, cluster.CallAny(request));
  for (const auto& feature : versions.supported_features) {
    if (feature.name == kafka::kMetadataVersionFeature) return "off";
  }
  return Fail(
      ErrorCode::kUnsupported,
      "this cluster has no authorization mode: it is not Kronika, or its release is too old");
}

Status SetRightsMode(Cluster& cluster, const std::string& mode, bool dry_run) {
  KRONIKA_TRY(AlterConfigs(cluster, {}, {{std::string(metadata::kRightsConfig), mode}}, dry_run));
  if (dry_run) return {};
  AwaitBrokers(cluster,
               [&](Cluster& broker) { return DescribeRightsMode(broker).value_or(mode) == mode; });
  return {};
}

void AwaitBrokers(Cluster& cluster, const std::function<bool(Cluster& one_broker)>& knows) {
  if (!cluster.DescribeBrokers()) return;
  ClientOptions options = cluster.options();
  options.request_timeout = options.metadata_timeout;
  const Moment deadline = Now() + options.metadata_timeout;
  for (const auto& [id, broker] : cluster.brokers()) {
    options.brokers = {broker.address};
    Cluster one(options);
    while (Now() < deadline && !knows(one)) Pause(options.retry_pause);
  }
}

void AwaitAcl(Cluster& cluster, const metadata::Acl& acl, bool present) {
  AwaitBrokers(cluster, [&](Cluster& broker) {
    const auto found = DescribeAcls(broker, FilterFor(acl));
    return !found || found->empty() != present;
  });
}

}  // namespace kronika::client

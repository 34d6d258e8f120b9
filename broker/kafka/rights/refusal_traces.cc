// The audit lines of changes to the metadata that a protected topic, a topic policy or the lockout
// protection has refused. The metadata log has no trace of them.
//
// The request's loop, in every rights mode. A line is written when the answer leaves. Dry runs get
// none. The answer of DeleteTopics does not show such a refusal; see deletion_disabled.h.
#include <algorithm>

#include "broker/kafka/rights/needs.h"
#include "proto/kafka/alter_configs.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/incremental_alter_configs.h"

namespace kronika::broker::rights {
namespace {

template <class Part>
void TraceRefusedPart(const Access& access, metadata::Resource resource, const Part& part) {
  if (part.error_code == KafkaError::kPolicyViolation)
    access.TraceRefusal(resource, part.error_message.value_or(""));
}

// Calls `trace(access, part)` for each of the answer's `parts`.
template <class Request, class Parts, class Trace>
void TraceEachPart(Check<Request>& check, Parts parts, Trace trace) {
  if constexpr (requires { check.request().validate_only; }) {
    if (check.request().validate_only) return;
  }
  check.Amend([access = check.access(), parts, trace](const typename Request::Response& response) {
    for (const auto& part : response.*parts) trace(access, part);
  });
}

constexpr auto kTraceTopic = [](const Access& access, const auto& topic) {
  TraceRefusedPart(access, {metadata::ResourceType::kTopic, topic.name}, topic);
};

// For parts that are all refused for the same reason.
template <class Parts>
void TraceFirstRefusedPart(const Access& access, metadata::Resource resource, const Parts& parts) {
  const auto found =
      std::ranges::find(parts, KafkaError::kPolicyViolation, &Parts::value_type::error_code);
  if (found != parts.end()) TraceRefusedPart(access, resource, *found);
}

template <class Request, class Parts>
void TraceLockout(Check<Request>& check, Parts parts) {
  check.Amend([access = check.access(), parts](const typename Request::Response& response) {
    TraceFirstRefusedPart(access, metadata::kClusterResource, response.*parts);
  });
}

constexpr auto kTraceTopicConfigs = [](const Access& access, const auto& owner) {
  if (owner.resource_type != kafka::kTopicResource) return;
  TraceRefusedPart(access, {metadata::ResourceType::kTopic, owner.resource_name}, owner);
  // Only the controller knows that a change lifts a protection, which needs this right.
  if (owner.error_code == KafkaError::kClusterAuthorizationFailed)
    access.TraceDenial({metadata::Operation::kAlter, metadata::ResourceType::kCluster}, {});
};

}  // namespace

void TraceChanges(Check<kafka::CreateTopicsRequest>& check) {
  TraceEachPart(check, &kafka::CreateTopicsResponse::topics, kTraceTopic);
}

void TraceChanges(Check<kafka::CreatePartitionsRequest>& check) {
  TraceEachPart(check, &kafka::CreatePartitionsResponse::results, kTraceTopic);
}

void TraceChanges(Check<kafka::AlterConfigsRequest>& check) {
  TraceEachPart(check, &kafka::AlterConfigsResponse::responses, kTraceTopicConfigs);
}

void TraceChanges(Check<kafka::IncrementalAlterConfigsRequest>& check) {
  TraceEachPart(check, &kafka::IncrementalAlterConfigsResponse::responses, kTraceTopicConfigs);
}

void TraceChanges(Check<kafka::AlterPartitionReassignmentsRequest>& check) {
  const auto trace = [](const Access& access, const auto& topic) {
    TraceFirstRefusedPart(access, {metadata::ResourceType::kTopic, topic.name}, topic.partitions);
  };
  TraceEachPart(check, &kafka::AlterPartitionReassignmentsResponse::responses, trace);
}

void TraceChanges(Check<kafka::CreateAclsRequest>& check) {
  TraceLockout(check, &kafka::CreateAclsResponse::results);
}

void TraceChanges(Check<kafka::DeleteAclsRequest>& check) {
  TraceLockout(check, &kafka::DeleteAclsResponse::filter_results);
}

void TraceChanges(Check<kafka::AlterUserScramCredentialsRequest>& check) {
  TraceLockout(check, &kafka::AlterUserScramCredentialsResponse::results);
}

}  // namespace kronika::broker::rights

// The controller's refusals as Kafka's errors; see admin_forwarder.h.
#include "broker/rpc/admin_forwarder.h"

namespace kronika::broker {
namespace {

KafkaError ToKafka(metadata::RefusalCode code) {
  switch (code) {
    case metadata::RefusalCode::kInvalidTopicName:
      return KafkaError::kInvalidTopicException;
    case metadata::RefusalCode::kTopicExists:
      return KafkaError::kTopicAlreadyExists;
    case metadata::RefusalCode::kUnknownTopic:
      return KafkaError::kUnknownTopicOrPartition;
    case metadata::RefusalCode::kUnknownTopicId:
      return KafkaError::kUnknownTopicId;
    case metadata::RefusalCode::kInvalidPartitions:
      return KafkaError::kInvalidPartitions;
    case metadata::RefusalCode::kInvalidReplicationFactor:
      return KafkaError::kInvalidReplicationFactor;
    case metadata::RefusalCode::kInvalidReplicaAssignment:
      return KafkaError::kInvalidReplicaAssignment;
    case metadata::RefusalCode::kInvalidConfig:
      return KafkaError::kInvalidConfig;
    case metadata::RefusalCode::kInvalidRequest:
      return KafkaError::kInvalidRequest;
    case metadata::RefusalCode::kPolicyViolation:
      return KafkaError::kPolicyViolation;
    case metadata::RefusalCode::kNoReassignment:
      return KafkaError::kNoReassignmentInProgress;
    case metadata::RefusalCode::kUnsupportedVersion:
      return KafkaError::kUnsupportedVersion;
    case metadata::RefusalCode::kTopicDenied:
      return KafkaError::kTopicAuthorizationFailed;
    case metadata::RefusalCode::kGroupDenied:
      return KafkaError::kGroupAuthorizationFailed;
    case metadata::RefusalCode::kClusterDenied:
      return KafkaError::kClusterAuthorizationFailed;
    case metadata::RefusalCode::kUnknownUser:
      return KafkaError::kResourceNotFound;
    case metadata::RefusalCode::kUnknownMechanism:
      return KafkaError::kUnsupportedSaslMechanism;
    case metadata::RefusalCode::kUnacceptableCredential:
      return KafkaError::kUnacceptableCredential;
  }
  std::unreachable();
}

}  // namespace

ChangeOutcome OutcomeOf(const std::optional<metadata::Refusal>& refusal) {
  return refusal ? ChangeOutcome{ToKafka(refusal->code), refusal->text} : ChangeOutcome{};
}

ChangeOutcome OutcomeAt(const Result<op::TopicResults>& response, std::size_t position) {
  if (!response) return {FromError(response.error()), response.error().text};
  if (position >= response->size())
    return {KafkaError::kKafkaStorageError,
            "the controller's response has fewer results than the request has topics"};
  return OutcomeOf((*response)[position].refusal);
}

ChangeOutcome OutcomeAt(const Result<op::Refusals>& response, std::size_t position) {
  if (!response) return {FromError(response.error()), response.error().text};
  return position < response->size() ? OutcomeOf((*response)[position]) : ChangeOutcome{};
}

}  // namespace kronika::broker

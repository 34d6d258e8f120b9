// The rules of the APIs that create and delete topics, and read and change configs. The controller
// checks each change again.
//
// The broker's loop. Source: Kafka's ControllerApis and ConfigHelper.
#include "broker/kafka/rights/deletion_disabled.h"
#include "broker/kafka/rights/needs.h"
#include "metadata/controller/controller.h"
#include "proto/kafka/alter_configs.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "proto/kafka/incremental_alter_configs.h"

namespace kronika::broker::rights {
namespace {

using kafka::DeleteTopicsRequest;
using kafka::DeleteTopicsResponse;
using metadata::DeleteIntent;

// The configs of every type but topics and groups belong to the cluster.
template <class Needs, class Request, class Answers>
void CheckConfigs(Check<Request>& check, Answers answers) {
  check.RefuseEach(&Request::resources, answers, [&](const auto& resource) {
    const Right& right = resource.resource_type == kafka::kTopicResource   ? Needs::kTopic
                         : resource.resource_type == kafka::kGroupResource ? Needs::kGroup
                                                                           : Needs::kBroker;
    return check.access().Allows(right, resource.resource_name) ? KafkaError::kNone
                                                                : DenialOf(right);
  });
}

DeleteIntent IntentOf(const DeleteTopicsRequest& request) {
  return static_cast<DeleteIntent>(request.intent);
}

bool AllowsIntent(const Access& access, const DeleteTopicsRequest& request, std::string_view name) {
  using Needs = DeleteTopicsNeeds;
  if (!metadata::Renames(IntentOf(request))) {
    return access.Allows(Needs::kDeletion, name) &&
           (IntentOf(request) != DeleteIntent::kUndo || access.Allows(Needs::kUndoing, name));
  }
  // If the request comes twice, the topic has its new name already.
  const bool done = name == request.new_name && access.image().FindTopic(name);
  return access.Allows(Needs::kUndoing, request.new_name) &&
         access.Allows(Needs::kRenamingTo, request.new_name) &&
         (done ||
          (access.Allows(Needs::kDeletion, name) && access.Allows(Needs::kRenamingFrom, name)));
}

// Only a caller who may describe the topic learns that there is none.
KafkaError JudgeDeletionByName(const Access& access, const DeleteTopicsRequest& request,
                               std::string_view name) {
  if (AllowsIntent(access, request, name) && access.Allows(DeleteTopicsNeeds::kName, name))
    return KafkaError::kNone;
  const bool exists =
      access.image().FindTopic(name) ||
      (IntentOf(request) != DeleteIntent::kDelete && access.image().FindHiddenTopic(name));
  if (access.Shows(DeleteTopicsNeeds::kName, name) && !exists)
    return KafkaError::kUnknownTopicOrPartition;
  return KafkaError::kTopicAuthorizationFailed;
}

// Adds the name to a refused `asked` if the caller may know it.
KafkaError JudgeDeletionById(const Access& access, const DeleteTopicsRequest& request,
                             DeleteTopicsRequest::Topic& asked) {
  const auto topic = IntentOf(request) == DeleteIntent::kDelete
                         ? access.image().FindTopic(asked.topic_id)
                         : access.image().FindStoredTopic(asked.topic_id);
  // The controller may know the id already, and nothing unchecked goes there.
  if (!topic) return access.is_enforced() ? KafkaError::kUnknownTopicId : KafkaError::kNone;
  if (AllowsIntent(access, request, topic->name)) return KafkaError::kNone;
  if (access.Shows(DeleteTopicsNeeds::kName, topic->name)) asked.name = topic->name;
  return KafkaError::kTopicAuthorizationFailed;
}

void RefuseDisabledDeletion(Check<DeleteTopicsRequest>& check) {
  constexpr std::string_view kWhy =
      "Topic deletion is disabled: this broker has delete.topic.enable=false.";
  for (const std::string_view name : check.request().topic_names)
    TraceRefusedDeletion(check.access(), name, {}, kWhy);
  for (const auto& topic : check.request().topics)
    TraceRefusedDeletion(check.access(), topic.name.value_or(""), topic.topic_id, kWhy);
  check.Refuse(DeletionDisabledError(check.version()));
}

}  // namespace

void ApplyRule(Check<kafka::CreateTopicsRequest>& check) {
  check.Amend([access = check.access()](kafka::CreateTopicsResponse& response) {
    for (auto& topic : response.topics) {
      if (topic.error_code != KafkaError::kNone) continue;
      if (access.Shows(CreateTopicsNeeds::kConfigs, topic.name)) continue;
      topic.topic_config_error_code = KafkaError::kTopicAuthorizationFailed;
      topic.num_partitions = -1;
      topic.replication_factor = -1;
      topic.configs.emplace();
    }
  });
}

// A version has one of the two lists.
void ApplyRule(Check<DeleteTopicsRequest>& check) {
  const Access& access = check.access();
  const DeleteTopicsRequest& request = check.request();
  if (request.list_hidden) {
    check.Amend([access](DeleteTopicsResponse& response) {
      std::erase_if(response.hidden_topics, [&](const auto& topic) {
        return !access.Shows(DeleteTopicsNeeds::kName, topic.name);
      });
    });
  }
  // As in Kafka, this comes before the rights, and whether or not a topic exists.
  const bool names_topics = !request.topic_names.empty() || !request.topics.empty();
  if (names_topics && !check.settings().delete_topics && metadata::Deletes(IntentOf(request)))
    return RefuseDisabledDeletion(check);
  check.RefuseEach(
      &DeleteTopicsRequest::topic_names, &DeleteTopicsResponse::responses,
      [&](std::string_view name) { return JudgeDeletionByName(access, request, name); });
  check.RefuseEach(&DeleteTopicsRequest::topics, &DeleteTopicsResponse::responses,
                   [&](DeleteTopicsRequest::Topic& asked) {
                     const std::string_view name = asked.name.value_or("");
                     if (name.empty() == asked.topic_id.IsZero())
                       return KafkaError::kInvalidRequest;
                     return name.empty() ? JudgeDeletionById(access, request, asked)
                                         : JudgeDeletionByName(access, request, name);
                   });
}

void ApplyRule(Check<kafka::DescribeConfigsRequest>& check) {
  CheckConfigs<DescribeConfigsNeeds>(check, &kafka::DescribeConfigsResponse::results);
}

void ApplyRule(Check<kafka::AlterConfigsRequest>& check) {
  CheckConfigs<AlterConfigsNeeds>(check, &kafka::AlterConfigsResponse::responses);
}

void ApplyRule(Check<kafka::IncrementalAlterConfigsRequest>& check) {
  CheckConfigs<IncrementalAlterConfigsNeeds>(check,
                                             &kafka::IncrementalAlterConfigsResponse::responses);
}

void ApplyRule(Check<kafka::DescribeUserScramCredentialsRequest>& check) {
  if (!check.request().with_verifiers) return;
  check.Demand(DescribeUserScramCredentialsNeeds::kVerifiers, metadata::kClusterResource.name);
}

}  // namespace kronika::broker::rights

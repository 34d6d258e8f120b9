// The rules of the APIs that create and delete topics, and read and change configs. The controller
// checks each change again.
//
// The broker's loop. Source: Kafka's ControllerApis and ConfigHelper.
#include "base/planted.h"
#include "broker/rights/needs.h"
#include "metadata/controller.h"
#include "proto/kafka/alter_configs.h"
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

// What has configs, in Kafka's numbers. Every other type belongs to the cluster.
constexpr std::int8_t kTopicConfigs = 2;
constexpr std::int8_t kGroupConfigs = 32;

template <class Needs, class Request, class Answers>
void CheckConfigs(Check<Request>& check, Answers answers) {
  check.RefuseEach(&Request::resources, answers, [&](const auto& resource) {
    const Right& right = resource.resource_type == kTopicConfigs   ? Needs::kTopic
                         : resource.resource_type == kGroupConfigs ? Needs::kGroup
                                                                   : Needs::kBroker;
    return check.access().Allows(right, resource.resource_name) ? KafkaError::kNone
                                                                : DenialOf(right);
  });
}

bool AllowsIntent(const Access& access, DeleteIntent intent, std::string_view name) {
  return access.Allows(DeleteTopicsNeeds::kDeletion, name) &&
         (intent != DeleteIntent::kUndo || access.Allows(DeleteTopicsNeeds::kUndoing, name));
}

// Only a caller who may describe the topic learns that there is none.
KafkaError JudgeDeletionByName(const Access& access, DeleteIntent intent, std::string_view name) {
  if (AllowsIntent(access, intent, name) && access.Allows(DeleteTopicsNeeds::kName, name))
    return KafkaError::kNone;
  const bool exists = access.image().FindTopic(name) ||
                      (intent != DeleteIntent::kDelete && access.image().FindHiddenTopic(name));
  if (access.Shows(DeleteTopicsNeeds::kName, name) && !exists)
    return KafkaError::kUnknownTopicOrPartition;
  return KafkaError::kTopicAuthorizationFailed;
}

// Adds the name to a refused `asked` if the caller may know it.
KafkaError JudgeDeletionById(const Access& access, DeleteIntent intent,
                             DeleteTopicsRequest::Topic& asked) {
  const auto topic = intent == DeleteIntent::kDelete
                         ? access.image().FindTopic(asked.topic_id)
                         : access.image().FindStoredTopic(asked.topic_id);
  // The controller may know the id already, and nothing unchecked goes there.
  if (!topic) return access.is_enforced() ? KafkaError::kUnknownTopicId : KafkaError::kNone;
  if (AllowsIntent(access, intent, topic->name)) return KafkaError::kNone;
  if (access.Shows(DeleteTopicsNeeds::kName, topic->name)) asked.name = topic->name;
  return KafkaError::kTopicAuthorizationFailed;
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
  const auto intent = static_cast<DeleteIntent>(check.request().intent);
  if (check.request().list_hidden && !KRONIKA_PLANTED("hidden-topics-told-to-all")) {
    check.Amend([access](DeleteTopicsResponse& response) {
      std::erase_if(response.hidden_topics, [&](const auto& topic) {
        return !access.Shows(DeleteTopicsNeeds::kName, topic.name);
      });
    });
  }
  check.RefuseEach(
      &DeleteTopicsRequest::topic_names, &DeleteTopicsResponse::responses,
      [&](std::string_view name) { return JudgeDeletionByName(access, intent, name); });
  check.RefuseEach(&DeleteTopicsRequest::topics, &DeleteTopicsResponse::responses,
                   [&](DeleteTopicsRequest::Topic& asked) {
                     const std::string_view name = asked.name.value_or("");
                     if (name.empty() == asked.topic_id.IsZero())
                       return KafkaError::kInvalidRequest;
                     return name.empty() ? JudgeDeletionById(access, intent, asked)
                                         : JudgeDeletionByName(access, intent, name);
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

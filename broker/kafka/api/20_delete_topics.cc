// DeleteTopics (key 20), versions 1-6: any broker takes it; the controller decides.
//
//   v1-v5   names
//   v3      TOPIC_DELETION_DISABLED, for which earlier versions get INVALID_REQUEST
//   v5      messages in the answer
//   v6      names or ids; an entry has one of the two
//           tagged, for `kronika topic`: the intent, and the list of hidden topics (decision 0034)
#include "proto/kafka/delete_topics.h"

#include <map>
#include <utility>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/rights/deletion_disabled.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/topic_policy.h"
#include "metadata/controller/hidden_topics.h"
#include "metadata/controller/topic_rules.h"

namespace kronika::broker {
namespace {

using kafka::DeleteTopicsRequest;
using kafka::DeleteTopicsResponse;
using Deleted = DeleteTopicsResponse::Topic;

constexpr std::int16_t kIdsFirstVersion = 6;

struct DeleteCall {
  Reply<DeleteTopicsResponse> reply;
  DeleteTopicsResponse response;
  op::DeleteTopics::Request topics;    // sent to the controller
  std::vector<std::size_t> positions;  // where their results belong
  MutationQuota quota;
  rights::Access access;
  const MetadataView* lists_hidden_of = nullptr;
};

void ListHidden(const metadata::Image& image, DeleteTopicsResponse& response) {
  for (const auto& topic : metadata::HiddenTopics(image)) {
    response.hidden_topics.push_back(
        {.name = topic->name,
         .topic_id = topic->id,
         .partitions = static_cast<std::int32_t>(topic->partitions.size()),
         .from_ms = topic->hidden->from_ms,
         .until_ms = topic->hidden->until_ms});
  }
}

void Finish(DeleteCall call, const Result<op::TopicResults>& results) {
  call.quota.Settle(results);
  for (std::size_t i = 0; i < call.positions.size(); ++i) {
    Deleted& out = call.response.responses[call.positions[i]];
    const ChangeOutcome outcome = OutcomeAt(results, i);
    out.error_code = outcome.error;
    if (outcome.error == KafkaError::kPolicyViolation) {
      rights::TraceRefusedDeletion(call.access, out.name.value_or(""), out.topic_id, outcome.text);
      // Kafka's clients know this error for a topic that may not be deleted.
      if (!outcome.text.starts_with(metadata::kViolationOpening))
        out.error_code = rights::DeletionDisabledError(call.reply.version());
    }
    if (results && i < results->size()) {
      const metadata::TopicResult& topic = (*results)[i];
      if (!topic.name.empty()) out.name = topic.name;
      if (!topic.id.IsZero()) out.topic_id = topic.id;
    }
    if (outcome.error != KafkaError::kNone) {
      out.error_message =
          outcome.text.empty() ? std::string(kafka::Text(outcome.error)) : outcome.text;
    }
  }
  if (call.lists_hidden_of) ListHidden(*call.lists_hidden_of->Image(), call.response);
  call.reply(call.response);
}

op::DeleteTopics::Request ReadTopics(const DeleteTopicsRequest& request, std::int16_t version) {
  op::DeleteTopics::Request out;
  if (version < kIdsFirstVersion) {
    for (const auto name : request.topic_names) out.push_back({.name = std::string(name)});
    return out;
  }
  // No topic's name is longer, and the controller refuses what is left of a longer one.
  const auto new_name =
      std::string_view(request.new_name).substr(0, metadata::kTopicNameBytesMax + 1);
  for (const auto& topic : request.topics) {
    out.push_back({.name = std::string(topic.name.value_or(std::string_view{})),
                   .id = topic.topic_id,
                   .intent = static_cast<metadata::DeleteIntent>(request.intent),
                   .new_name = std::string(new_name)});
  }
  return out;
}

// A hidden topic was charged when it was deleted.
std::int64_t PartitionsDeletedBy(const metadata::Image& image,
                                 const metadata::DeleteRequest& asked) {
  if (asked.intent > metadata::DeleteIntent::kForGood) return 0;
  const auto topic = asked.name.empty() ? image.FindTopic(asked.id) : image.FindTopic(asked.name);
  return topic ? std::ssize(topic->partitions) : 0;
}

void Add(DeleteCall& call, const metadata::Image& image, const metadata::DeleteRequest& topic,
         bool is_duplicate) {
  const std::size_t position = call.response.responses.size();
  Deleted& out = call.response.responses.emplace_back();
  out.name.reset();
  if (!topic.name.empty() || call.reply.version() < kIdsFirstVersion) out.name = topic.name;
  out.topic_id = topic.id;
  if (is_duplicate) {
    out.error_code = KafkaError::kInvalidRequest;
    out.error_message = "the topic is in the request more than once";
  } else if (topic.name.empty() == topic.id.IsZero()) {
    out.error_code = KafkaError::kInvalidRequest;
    out.error_message = "specify either a topic name or a topic id";
  } else if (topic.intent > metadata::DeleteIntent::kRename) {
    out.error_code = KafkaError::kInvalidRequest;
    out.error_message = "this broker does not support the requested deletion mode: upgrade it";
  } else if (!call.quota.Take(PartitionsDeletedBy(image, topic))) {
    out.error_code = KafkaError::kThrottlingQuotaExceeded;
    out.error_message = kMutationQuotaExceeded;
  } else {
    call.positions.push_back(position);
    call.topics.push_back(topic);
  }
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<DeleteTopicsRequest> request, Reply<DeleteTopicsResponse> reply) {
  DeleteCall call{.reply = std::move(reply),
                  .response = {},
                  .topics = {},
                  .positions = {},
                  .quota = MutationQuotaOf(services, context, *request),
                  .access = {services, context, DeleteTopicsRequest::kApiKey}};
  const auto topics = ReadTopics(*request, context.version);
  std::map<std::pair<std::string, Uuid>, int> times;
  for (const auto& topic : topics) ++times[{topic.name, topic.id}];
  for (const auto& topic : topics) {
    // Once by name and once by id is twice, too.
    const auto known = services.metadata->Image()->FindTopic(topic.id);
    if (!known || !topic.name.empty() || !times.contains({known->name, Uuid{}})) continue;
    ++times[{known->name, Uuid{}}];
    ++times[{topic.name, topic.id}];
  }
  const auto image = services.metadata->Image();
  for (const auto& topic : topics) Add(call, *image, topic, times[{topic.name, topic.id}] > 1);
  if (request->list_hidden) {
    call.lists_hidden_of = services.metadata;
    call.response.grace_ms =
        metadata::SettingsInForce(*image, services.broker, services.settings).delete_topic_grace_ms;
  }
  if (call.topics.empty()) return Finish(std::move(call), {});
  auto forwarded = call.topics;
  services.admin->Call<op::DeleteTopics>(
      *context.caller, std::move(forwarded), DeadlineOf(services, *request),
      [call = std::move(call)](const Result<op::TopicResults>& results) mutable {
        Finish(std::move(call), results);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DeleteTopics, &broker::Answer)

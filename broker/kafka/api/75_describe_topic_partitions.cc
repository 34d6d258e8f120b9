// DescribeTopicPartitions (key 75), version 0: what Metadata tells of topics, a page at a time in
// the order of their names.
//
// A page ends after `response_partition_limit` partitions, 2,000 at most, and names where the next
// one begins. That topic has to be among those asked for, if any are named; it may be deleted
// meanwhile.
// Source: Kafka protocol guide; KIP-966.
#include "proto/kafka/describe_topic_partitions.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "broker/controller/topic_creator.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeTopicPartitionsRequest;
using kafka::DescribeTopicPartitionsResponse;

constexpr std::int32_t kPartitionsMax = 2000;  // max.request.partition.size.limit

class Page {
 public:
  Page(const Services& services, const RequestContext& context,
       const DescribeTopicPartitionsRequest& request)
      : services_(services),
        context_(context),
        request_(request),
        image_(services.metadata->Image()),
        left_(std::clamp(request.response_partition_limit, 1, kPartitionsMax)) {}

  DescribeTopicPartitionsResponse Make() {
    for (const std::string_view name : Names()) {
      if (left_ == 0) {
        EndBefore(name, 0);
        break;
      }
      const auto topic = image_->FindTopic(name);
      if (!topic) {
        AddUnknown(name);
      } else if (!AddTopic(*topic)) {
        break;
      }
    }
    return std::move(response_);
  }

 private:
  // From the cursor's topic on.
  std::set<std::string_view> Names() const {
    std::set<std::string_view> out;
    for (const auto& topic : request_.topics) out.insert(topic.name);
    if (out.empty()) {
      image_->topic_names.ForEach(
          [&](const std::string& name, const Uuid&) { out.insert(out.end(), name); });
    }
    if (request_.cursor) out.erase(out.begin(), out.lower_bound(request_.cursor->topic_name));
    return out;
  }

  void EndBefore(std::string_view topic, std::int32_t partition) {
    auto& next = response_.next_cursor.emplace();
    next.topic_name = topic;
    next.partition_index = partition;
  }

  void AddUnknown(std::string_view name) {
    auto& out = response_.topics.emplace_back();
    out.name = name;
    out.error_code = IsValidTopicName(name) ? KafkaError::kUnknownTopicOrPartition
                                            : KafkaError::kInvalidTopicException;
  }

  // False if the page ends within it.
  bool AddTopic(const metadata::Topic& topic) {
    auto& out = response_.topics.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.id;
    out.is_internal = topic.internal();
    out.topic_authorized_operations = kTopicOperations;
    const bool resumes = request_.cursor && request_.cursor->topic_name == topic.name;
    const auto count = static_cast<std::int32_t>(topic.partitions.size());
    std::int32_t next = resumes ? request_.cursor->partition_index : 0;
    for (; next < count && left_ > 0; ++next, --left_)
      out.partitions.push_back(Describe(topic, *topic.partitions[static_cast<std::size_t>(next)]));
    if (next < count) EndBefore(topic.name, next);
    return next >= count;
  }

  DescribeTopicPartitionsResponse::Partition Describe(const metadata::Topic& topic,
                                                      const metadata::Partition& known) const {
    DescribedPartition described =
        DescribePartition(services_, *image_, context_.listener, topic, known);
    DescribeTopicPartitionsResponse::Partition out;
    out.partition_index = known.number;
    out.leader_id = described.leader.value;  // none is no error here
    out.leader_epoch = described.leader_epoch;
    out.replica_nodes = std::move(described.replicas);
    out.isr_nodes = std::move(described.in_sync);
    out.offline_replicas = std::move(described.offline);
    // A majority elects, so nobody else is eligible. Java's client takes no null.
    out.eligible_leader_replicas.emplace();
    out.last_known_elr.emplace();
    return out;
  }

  const Services& services_;
  const RequestContext& context_;
  const DescribeTopicPartitionsRequest& request_;
  const metadata::ImagePtr image_;
  DescribeTopicPartitionsResponse response_;
  std::int32_t left_;  // partitions that the page still has room for
};

bool IsValid(const DescribeTopicPartitionsRequest& request) {
  if (!request.cursor) return true;
  const auto is_it = [&](const auto& topic) { return topic.name == request.cursor->topic_name; };
  return request.cursor->partition_index >= 0 &&
         (request.topics.empty() || std::ranges::any_of(request.topics, is_it));
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<DescribeTopicPartitionsRequest> request,
            Reply<DescribeTopicPartitionsResponse> reply) {
  if (!IsValid(*request)) return reply(MakeErrorResponse(*request, KafkaError::kInvalidRequest));
  reply(Page(services, context, *request).Make());
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeTopicPartitions, &broker::Answer)

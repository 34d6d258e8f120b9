// DescribeQuorum (key 55), versions 0-2: the copies of the metadata log, as the controller knows
// them.
//
//   v1   when each was heard last (to a second), and when it had everything
//   v2   texts with errors, directories, and where the brokers are reached
//
// Kafka's tools ask for partition 0 of __cluster_metadata, which is no topic here: its offsets are
// the log's indexes, and brokers vote on it themselves. Times are of this broker's clock.
// Source: Kafka protocol guide; KIP-595, KIP-836, KIP-853.
#include "proto/kafka/describe_quorum.h"

#include <string_view>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeQuorumRequest;
using kafka::DescribeQuorumResponse;

constexpr std::string_view kMetadataTopic = "__cluster_metadata";
constexpr Duration kQuorumTimeout =
    std::chrono::seconds(10);  // the request has no limit of its own

class Description {
 public:
  Description(const Services& services, std::string_view listener, const Quorum& quorum)
      : services_(services),
        listener_(listener),
        quorum_(quorum),
        image_(services.metadata->Image()) {}

  DescribeQuorumResponse Make(const DescribeQuorumRequest& request) const {
    DescribeQuorumResponse response;
    response.error_message.reset();
    for (const auto& asked : request.topics) {
      auto& topic = response.topics.emplace_back();
      topic.topic_name = asked.topic_name;
      for (const auto& partition : asked.partitions) {
        auto& out = topic.partitions.emplace_back();
        out.partition_index = partition.partition_index;
        out.error_message.reset();
        if (asked.topic_name == kMetadataTopic && partition.partition_index == 0) {
          Describe(out);
        } else {
          out.error_code = KafkaError::kUnknownTopicOrPartition;
          out.leader_id = kNoBroker.value;
        }
      }
    }
    for (const QuorumMember& member : quorum_.members) AddNode(member.broker, response);
    return response;
  }

 private:
  void Describe(DescribeQuorumResponse::Partition& out) const {
    out.leader_id = quorum_.leader.value;
    out.leader_epoch = static_cast<std::int32_t>(quorum_.term.value);
    out.high_watermark = static_cast<std::int64_t>(quorum_.commit.value);
    for (const QuorumMember& member : quorum_.members)
      (member.voter ? out.current_voters : out.observers).push_back(Replica(member));
  }

  DescribeQuorumResponse::Replica Replica(const QuorumMember& member) const {
    const std::int64_t now_ms = services_.loop->WallNowMs();
    DescribeQuorumResponse::Replica out;
    out.replica_id = member.broker.value;
    if (const auto* broker = image_->FindBroker(member.broker))
      out.replica_directory_id = broker->directory;
    out.log_end_offset = static_cast<std::int64_t>(member.last.value);
    if (member.heard && member.broker != quorum_.leader) out.last_fetch_timestamp = now_ms;
    out.last_caught_up_timestamp = now_ms - member.behind_ms;
    return out;
  }

  void AddNode(BrokerId id, DescribeQuorumResponse& response) const {
    const metadata::Listener* listener = FindListener(*image_, id, listener_);
    if (listener == nullptr) return;
    auto& node = response.nodes.emplace_back();
    node.node_id = id.value;
    auto& out = node.listeners.emplace_back();
    out.name = listener->name;
    out.host = listener->address.host;
    out.port = listener->address.port;
  }

  const Services& services_;
  const std::string_view listener_;  // that the client came by
  const Quorum& quorum_;
  const metadata::ImagePtr image_;
};

void Answer(const Services& services, const RequestContext& context,
            Allowed<DescribeQuorumRequest> request, Reply<DescribeQuorumResponse> reply) {
  DropRepeats(request->topics, [](const auto& topic) { return topic.topic_name; });
  for (auto& topic : request->topics)
    DropRepeats(topic.partitions, [](const auto& partition) { return partition.partition_index; });
  services.admin->Call<op::DescribeQuorum>(
      *context.caller, {}, services.loop->Now() + kQuorumTimeout,
      [&services, listener = context.listener, request = std::move(*request),
       reply = std::move(reply)](const Result<Quorum>& quorum) mutable {
        if (quorum) return reply(Description(services, listener, *quorum).Make(request));
        auto refused = MakeErrorResponse(request, FromError(quorum.error()));
        refused.error_message = quorum.error().text;
        reply(refused);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeQuorum, &broker::Answer)

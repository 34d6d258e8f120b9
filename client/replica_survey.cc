// See replica_survey.h.
#include "client/replica_survey.h"

#include <set>
#include <utility>

#include "client/admin/admin.h"
#include "client/fetcher.h"
#include "metadata/acl/acl.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/metadata.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;
using OffsetField = std::optional<std::int64_t> PartitionSurvey::*;

// A leader that was just elected tells no offsets for a moment.
constexpr Milliseconds kNewLeaderWait{500};
constexpr std::int8_t kReadCommitted = 1;

class Surveyor {
 public:
  Surveyor(Cluster& cluster, const std::vector<TopicInfo>& topics)
      : cluster_(cluster), topics_(topics) {
    for (const auto& topic : topics) {
      for (const auto& each : topic.partitions) out_.try_emplace({topic.name, each.index});
    }
  }
  Survey Take() { return std::move(out_); }

  void AskSizes() {
    std::map<std::int32_t, kafka::DescribeLogDirsRequest> requests;
    for (const auto& topic : topics_) {
      for (const auto& each : topic.partitions) {
        for (const auto broker : each.replicas) {
          requests[broker].include_tiers = true;
          auto& asked = requests[broker].topics;
          if (!asked) asked.emplace();
          if (asked->empty() || asked->back().topic != topic.name)
            asked->emplace_back().topic = topic.name;
          asked->back().partitions.push_back(each.index);
        }
      }
    }
    for (const auto& [broker, request] : requests) {
      const auto answer = Call(broker, request);
      if (!answer) continue;
      for (const auto& directory : answer->results) TakeSizes(broker, directory);
    }
  }

  // False: a leader refused, and asking again may help.
  bool AskOffsets(OffsetField field) {
    bool all = true;
    for (const auto& [leader, request] : OffsetRequests(field)) {
      const auto answer = Call(leader, request);
      if (!answer) continue;
      for (const auto& topic : answer->topics) {
        for (const auto& each : topic.partitions) {
          const bool told = each.error_code == KafkaError::kNone;
          if (told) out_[{std::string(topic.name), each.partition_index}].*field = each.offset;
          all = all && told;
        }
      }
    }
    return all;
  }

  // A follower tells its high watermark with a fetch from an offset that it has (KIP-392).
  void AskFollowers(const TopicInfo& topic, OffsetField from) {
    std::map<std::int32_t, std::vector<FetchFrom>> wanted;
    for (const auto& each : topic.partitions) {
      const PartitionSurvey& known = out_[{topic.name, each.index}];
      for (const auto broker : each.replicas) {
        if (known.*from && broker != each.leader && !known.follower_ends.contains(broker))
          wanted[broker].push_back({.partition = each.index, .offset = *(known.*from)});
      }
    }
    for (const auto& [broker, partitions] : wanted) {
      const FetchCall call{.topic = topic.name,
                           .topic_id = topic.id,
                           .partitions = partitions,
                           .bytes_max = 1,
                           .partition_bytes_max = 1,
                           .bytes_min = 0,
                           .wait_max = Milliseconds(0)};
      const auto answer = Ask<std::vector<Fetched>>(
          broker, [&](Connection& to, Moment deadline) -> Result<std::vector<Fetched>> {
            KRONIKA_TRY(SendFetch(to, call, deadline));
            return ReceiveFetch(to, deadline);
          });
      if (!answer) continue;
      for (const auto& each : *answer) {
        if (each.high_watermark >= 0)
          out_[{topic.name, each.partition}].follower_ends[broker] = each.high_watermark;
      }
    }
  }

 private:
  template <class Answer, class Exchange>
  std::optional<Answer> Ask(std::int32_t broker, const Exchange& exchange) {
    if (failed_.contains(broker)) return std::nullopt;
    if (const auto connection = cluster_.To(broker)) {
      Result<Answer> answer = exchange(**connection, cluster_.RequestDeadline());
      if (answer) return std::move(*answer);
      if (answer.error().code == ErrorCode::kUnsupported) return std::nullopt;
    }
    cluster_.Drop(broker);
    failed_.insert(broker);
    return std::nullopt;
  }

  template <class Request>
  std::optional<typename Request::Response> Call(std::int32_t broker, const Request& request) {
    return Ask<typename Request::Response>(
        broker, [&](Connection& to, Moment deadline) { return to.Call(request, deadline); });
  }

  void TakeSizes(std::int32_t broker, const kafka::DescribeLogDirsResponse::Directory& directory) {
    for (const auto& topic : directory.topics) {
      for (const auto& each : topic.partitions) {
        if (each.is_future_key) continue;
        PartitionSurvey& survey = out_[{topic.name, each.partition_index}];
        survey.bytes[broker] = each.partition_size;
        if (each.remote_bytes < 0) continue;
        survey.remote_bytes = each.remote_bytes;
        survey.pending_bytes = each.pending_bytes;
      }
    }
  }

  // By leader, for the partitions that lack `field`.
  std::map<std::int32_t, kafka::ListOffsetsRequest> OffsetRequests(OffsetField field) {
    std::map<std::int32_t, kafka::ListOffsetsRequest> out;
    for (const auto& topic : topics_) {
      for (const auto& each : topic.partitions) {
        if (each.leader < 0 || out_[{topic.name, each.index}].*field) continue;
        auto& request = out[each.leader];
        request.replica_id = -1;
        request.timeout_ms = static_cast<std::int32_t>(cluster_.options().metadata_timeout.count());
        if (field == &PartitionSurvey::stable) request.isolation_level = kReadCommitted;
        if (request.topics.empty() || request.topics.back().name != topic.name)
          request.topics.emplace_back().name = topic.name;
        request.topics.back().partitions.push_back(
            {.partition_index = each.index,
             .timestamp = field == &PartitionSurvey::start ? kStartOfLog : kEndOfLog});
      }
    }
    return out;
  }

  Cluster& cluster_;
  const std::vector<TopicInfo>& topics_;
  std::set<std::int32_t> failed_;
  Survey out_;
};

// Those that the caller is known not to be allowed to read (KIP-430).
std::set<std::string> UnreadableTopics(Cluster& cluster, const std::vector<TopicInfo>& topics) {
  constexpr std::int32_t kReadBit = 1 << std::to_underlying(metadata::Operation::kRead);
  kafka::MetadataRequest request;
  request.topics.emplace();
  for (const auto& topic : topics) request.topics->emplace_back().name = topic.name;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  std::set<std::string> out;
  const auto answer = cluster.CallAny(request);
  if (!answer) return out;
  for (const auto& topic : answer->topics) {
    const std::int32_t allowed = topic.topic_authorized_operations;  // negative: not told
    if (topic.name && allowed >= 0 && (allowed & kReadBit) == 0) out.emplace(*topic.name);
  }
  return out;
}

}  // namespace

Survey SurveySizes(Cluster& cluster, const std::vector<TopicInfo>& topics) {
  Surveyor surveyor(cluster, topics);
  surveyor.AskSizes();
  return surveyor.Take();
}

Survey SurveyReplicas(Cluster& cluster, const std::vector<TopicInfo>& topics) {
  Surveyor surveyor(cluster, topics);
  const Moment deadline = Now() + kNewLeaderWait;
  // In rising order, so that they rise also while the partition is written.
  for (const auto field :
       {&PartitionSurvey::start, &PartitionSurvey::stable, &PartitionSurvey::end}) {
    while (!surveyor.AskOffsets(field) && Now() < deadline) Pause(cluster.options().retry_pause);
  }
  surveyor.AskSizes();
  const std::set<std::string> unreadable = UnreadableTopics(cluster, topics);
  for (const auto& topic : topics) {
    // The brokers would deny the fetch, and write that to their audit log.
    if (unreadable.contains(topic.name)) continue;
    // Only a follower that lacks the leader's end is made to read an old batch.
    for (const auto from : {&PartitionSurvey::end, &PartitionSurvey::start})
      surveyor.AskFollowers(topic, from);
  }
  return surveyor.Take();
}

}  // namespace kronika::client

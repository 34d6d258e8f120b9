// What `kronika mirror failover` needs to list the doubtful transactions; see inspect_jobs.h.
#include "client/transactions.h"
#include "services/mirror/control/topics.h"
#include "services/mirror/inspect_jobs.h"

namespace kronika::mirror::inspect {
namespace {

// A failover must not wait long for a broker that is down.
constexpr client::Milliseconds kDoubtsRequestTimeout{2000};

// This cluster dates a marker by its own clock, but only until the producer's next batch.
bool MayHaveMarkerSince(const client::PartitionProducer& producer, std::int64_t since_ms) {
  return producer.coordinator_epoch >= 0 &&
         (producer.transaction_first_offset >= 0 || producer.last_timestamp_ms >= since_ms);
}

}  // namespace

Result<DoubtsResponse> RunJob(const JobContext& context, const DoubtsRequest& request) {
  client::ClientOptions options = context.own;
  options.request_timeout = kDoubtsRequestTimeout;
  client::Cluster local(std::move(options));
  const auto info = local.Describe(std::nullopt);
  if (!info) return DoubtsResponse{.problem = info.error().Describe()};
  DoubtsResponse out;
  std::map<std::int32_t, std::vector<client::TopicPartition>> by_leader;
  for (const metadata::TopicPtr& topic : control::MirroringTopics(*context.image, request.link)) {
    const client::TopicInfo* copy = control::FindSourceTopic(*info, topic->name);
    if (copy == nullptr) continue;  // deleted meanwhile
    for (const client::PartitionInfo& each : copy->partitions)
      by_leader[each.leader].push_back({topic->name, each.index});
  }
  const auto add = [&](const client::PartitionProducer& each) {
    if (MayHaveMarkerSince(each, request.since_ms))
      out.producers.push_back({each.where.topic, each.where.partition, each.producer.id});
  };
  for (auto& [leader, partitions] : by_leader) {
    if (leader < 0) {
      out.problem = partitions.front().Describe() + " has no leader";
    } else if (const Status read = DescribeProducers(local, leader, std::move(partitions), add);
               !read) {
      out.problem = read.error().Describe();
    }
  }
  std::ranges::sort(out.producers);
  return out;
}

}  // namespace kronika::mirror::inspect

#include "tests/sim/clients/cluster_trimmer.h"

#include <fmt/format.h>

#include <utility>

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::milliseconds;

SimTrimmer::SimTrimmer(ClientWorld& world, std::string topic, LogId log)
    : world_(world), client_(world, "trimmer"), topic_(std::move(topic)), log_(log) {}

void SimTrimmer::Later() {
  client_.After(milliseconds(50 + world_.rng.Below(800)),
                [this] { client_.Refresh(topic_, [this] { Trim(); }); });
}

void SimTrimmer::Trim() {
  const BrokerId leader = client_.Leader(log_.partition).broker;
  const std::int64_t end = world_.oracle.End(log_);
  if (leader.value < 0 || end == 0) return Later();
  const auto part =
      static_cast<std::int64_t>(world_.rng.Below(static_cast<std::uint64_t>(end) + 1));
  const std::int64_t asked = world_.rng.Chance(0.2) ? end : part;
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_;
  topic.partitions.push_back({.partition_index = log_.partition, .offset = asked});
  world_.oracle.MayTrim(log_, asked);
  client_.Ask(leader, request, world_.Version(0, 2),
              [this, asked](Result<kafka::DeleteRecordsResponse> answer) {
                Answered(asked, std::move(answer));
              });
}

void SimTrimmer::Answered(std::int64_t asked, Result<kafka::DeleteRecordsResponse> answer) {
  if (!answer) return Later();
  if (answer->topics.size() != 1 || answer->topics[0].partitions.size() != 1)
    return world_.Violation("a DeleteRecords answer without its partition");
  const auto& partition = answer->topics[0].partitions[0];
  if (partition.error_code != KafkaError::kNone) {
    world_.Count(fmt::format("trim {}", kafka::Name(partition.error_code)));
    return Later();
  }
  world_.Count("log starts moved");
  if (partition.low_watermark < asked) {
    return world_.Violation(fmt::format("{}-{} begins at {} after all below {} was deleted", topic_,
                                        log_.partition, partition.low_watermark, asked));
  }
  world_.oracle.Trimmed(log_, partition.low_watermark);
  Later();
}

}  // namespace kronika::sim

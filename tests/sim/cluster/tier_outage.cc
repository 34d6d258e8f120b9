// An outage of the store, while nothing else could delay an answer (safety rule S6).
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "tests/sim/cluster/tier_faults.h"
#include "wal/record_builder.h"

namespace kronika::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr const char* kProbedTopic = "t";  // it has two partitions, and keeps all records
// Below the fetch's own wait, and far below the store's deadline.
constexpr Duration kPromptAnswer = milliseconds(700);

template <class Request>
std::optional<typename Request::Response> AwaitPromptAnswer(SimCluster& cluster, SimBroker& broker,
                                                            const Request& request) {
  std::optional<Result<typename Request::Response>> answer;
  SimClient client(cluster.load().world(), "outage-probe");
  client.Ask(broker.id(), request, 11, [&](auto given) { answer = std::move(given); });
  if (cluster.RunUntilTrue([&] { return answer.has_value(); }, kPromptAnswer))
    return *answer ? std::optional(**answer) : std::nullopt;
  cluster.Violation(fmt::format("a {} waits on broker {} while the store is away", Request::kName,
                                broker.id().value));
  return std::nullopt;
}

void ProbeProduce(SimCluster& cluster, SimBroker& broker) {
  const broker::Partition* replica = broker.FindReplica(kProbedTopic, 1);
  if (replica == nullptr || !replica->Status().leads) return;
  const std::string value = fmt::format("o0:{}", cluster.scheduler().events_run());
  cluster.oracle().Sent(value);
  wal::RecordBuilder builder(wal::RecordBuilder::Options{});
  builder.Add({.timestamp = cluster.load().world().loop.WallNowMs(), .value = value});
  kafka::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = 1000;
  request.topic_data.push_back({.name = kProbedTopic, .partition_data = {{1, builder.Build()}}});
  const auto answer = AwaitPromptAnswer(cluster, broker, request);
  if (answer &&
      answer->responses.at(0).partition_responses.at(0).error_code == kafka::KafkaError::kNone)
    cluster.Count("produces in an outage");
}

// The first partition is read from the bucket, and the second from the disk.
void ProbeMixedFetch(SimCluster& cluster, SimBroker& broker) {
  const broker::Partition* remote = broker.FindReplica(kProbedTopic, 0);
  const broker::Partition* local = broker.FindReplica(kProbedTopic, 1);
  if (remote == nullptr || local == nullptr || !remote->Tiers() || !local->Tiers()) return;
  const std::int64_t dropped = remote->Tiers()->local_start_offset;
  const std::int64_t newest = local->Status().high_watermark - 1;
  if (dropped == 0 || newest < std::max<std::int64_t>(0, local->Tiers()->uploaded_end_offset))
    return;
  const auto old = static_cast<std::int64_t>(cluster.rng().Below(dropped));
  kafka::FetchRequest request;
  request.max_wait_ms = 1200;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  request.topics.push_back(
      {.topic = kProbedTopic,
       .partitions = {{.partition = 0, .fetch_offset = old, .partition_max_bytes = 1},
                      {.partition = 1, .fetch_offset = newest, .partition_max_bytes = 1 << 16}}});
  const auto answer = AwaitPromptAnswer(cluster, broker, request);
  if (!answer) return;
  const auto& given = answer->responses.at(0).partitions.at(1);
  if (given.error_code != kafka::KafkaError::kNone) return;
  cluster.Count("mixed fetches in an outage");
  if (TotalSize(given.records.value_or(Slices{})) == 0)
    cluster.Violation("a fetch leaves out local records while the store is away");
}

// The entry of an extent has to pass, because it is what frees them (safety rule B11).
void FillDisks(SimCluster& cluster) {
  for (SimBroker* broker : cluster.Responsive()) LeaveRoom(*broker, kSimDiskReserve / 4);
  cluster.RunFor(milliseconds(1200));
  cluster.Count("uploads over full disks");
}

void AwaitUploads(SimCluster& cluster) {
  const std::int64_t end = cluster.oracle().End(cluster.load().Logs().front());
  const auto has_uploaded = [end](SimBroker* broker) {
    const broker::Partition* replica = broker->FindReplica(kProbedTopic, 0);
    return replica && replica->Tiers() && replica->Tiers()->uploaded_end_offset >= end;
  };
  const auto caught_up = [&] { return std::ranges::any_of(cluster.Responsive(), has_uploaded); };
  if (!PollUntil(cluster, caught_up, seconds(15)))
    cluster.Violation("uploads do not go on after an outage:" + cluster.DescribeBrokers());
}

}  // namespace

bool StopStoreWhileSound(SimCluster& cluster) {
  cluster.HealFaults();
  cluster.load().mover().Rest();
  const bool sound = cluster.RunUntilTrue([&] { return cluster.SoundAndAtRest(); }, seconds(8));
  if (sound) {
    cluster.log().Info("the store of a sound cluster is away");
    cluster.bucket().fake.faults.lost_request = 1;
    for (std::uint64_t probes = 5 + cluster.rng().Below(8); probes > 0; --probes) {
      cluster.RunFor(milliseconds(300));
      for (SimBroker* broker : cluster.Responsive()) {
        ProbeProduce(cluster, *broker);
        ProbeMixedFetch(cluster, *broker);
      }
    }
    if (cluster.rng().Chance(0.4)) FillDisks(cluster);
    cluster.bucket().fake.faults = {};
    AwaitUploads(cluster);
    cluster.HealFaults();
  }
  cluster.load().mover().Resume();
  return sound;
}

}  // namespace kronika::sim

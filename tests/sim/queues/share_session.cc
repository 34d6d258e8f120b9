#include "tests/sim/queues/share_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <type_traits>
#include <utility>

#include "proto/kafka/share_acknowledge.h"

namespace kronika::sim {

using kafka::KafkaError;

namespace {

constexpr std::int32_t kClosingEpoch = -1;

// Of a partition in a ShareFetch. Java's consumer throws on others.
constexpr std::array kExpectedFetchErrors{
    KafkaError::kNotLeaderOrFollower, KafkaError::kReplicaNotAvailable,
    KafkaError::kKafkaStorageError,   KafkaError::kFencedLeaderEpoch,
    KafkaError::kOffsetNotAvailable,  KafkaError::kUnknownTopicOrPartition,
    KafkaError::kUnknownTopicId,      KafkaError::kUnknownLeaderEpoch};

template <class Request>
typename Request::Partition& PartitionIn(Request& request, const LogId& log) {
  auto topic = std::ranges::find(request.topics, log.topic, &Request::Topic::topic_id);
  if (topic == request.topics.end()) topic = request.topics.insert(topic, {.topic_id = log.topic});
  auto& all = topic->partitions;
  const auto found = std::ranges::find(all, log.partition, &Request::Partition::partition_index);
  return found != all.end() ? *found : *all.insert(found, {.partition_index = log.partition});
}

// Neighbours make one batch, which names its type once if it has only one.
template <class Batch>
void AddAckBatches(std::vector<Batch>& out, const std::map<std::int64_t, AckType>& acks) {
  for (const auto& [offset, type] : acks) {
    if (out.empty() || out.back().last_offset + 1 != offset)
      out.push_back({.first_offset = offset});
    out.back().last_offset = offset;
    out.back().acknowledge_types.push_back(std::to_underlying(type));
  }
  for (Batch& batch : out) {
    auto& types = batch.acknowledge_types;
    if (std::ranges::count(types, types.front()) == std::ssize(types)) types.resize(1);
  }
}

bool Renews(const ShareAcks& acks) {
  return std::ranges::any_of(acks, [](const auto& partition) {
    return std::ranges::any_of(partition.second,
                               [](const auto& ack) { return ack.second == AckType::kRenew; });
  });
}

}  // namespace

SimShareSession::SimShareSession(ClientWorld& world, QueueOracle& oracle, Identity identity)
    : world_(world),
      oracle_(oracle),
      identity_(std::move(identity)),
      owner_{fmt::format("{} at broker {}", identity_.member, identity_.broker.value),
             identity_.broker},
      client_(world, identity_.member),
      second_client_(world, identity_.member) {}

void SimShareSession::Trace(std::string_view message,
                            const std::function<std::string()>& json) const {
  if (world_.log->Enabled(LogLevel::kDebug))
    world_.log->Debug("client {}: {} {}", owner_.name, message, json());
}

void SimShareSession::Abandon() {
  if (std::exchange(ended_, true)) return;
  world_.After(0, world_.rng.Chance(0.2) ? 400 : 0, [this] {
    client_.Stop();
    second_client_.Stop();
  });
}

bool SimShareSession::TakeOutcome(const QueueExchange& exchange, KafkaError error) {
  oracle_.Acknowledged(exchange, error);
  if (!exchange.acks.empty()) world_.Count(fmt::format("acknowledgement {}", kafka::Name(error)));
  if (error == KafkaError::kNone) return true;
  // Safety rule Q2: too few replicas in sync refuse no acknowledgement.
  if (error == KafkaError::kNotEnoughReplicas ||
      (!kafka::IsRetriable(error) && error != KafkaError::kInvalidRecordState))
    world_.Violation(fmt::format("{} acknowledges, and hears {}", owner_.name, kafka::Name(error)));
  return false;
}

bool SimShareSession::TakeRecords(const LogId& log, const QueueExchange& exchange,
                                  const kafka::ShareFetchResponsePartition& answer) {
  if (answer.error_code == KafkaError::kNone) {
    held_[log].merge(oracle_.Fetched(exchange, answer));
    return true;
  }
  if (std::ranges::count(kExpectedFetchErrors, answer.error_code) == 0) {
    world_.Violation(
        fmt::format("{} fetches, and hears {}", owner_.name, kafka::Name(answer.error_code)));
  }
  return false;
}

template <class Response>
bool SimShareSession::TakeAnswer(Exchanges& exchanges, const Response& answer) {
  bool ok = true;
  for (const auto& topic : answer.responses) {
    for (const auto& partition : topic.partitions) {
      auto asked = exchanges.extract({topic.topic_id, partition.partition_index});
      if (!asked) {
        world_.Violation(owner_.name + " hears of a partition twice, or unasked");
        return false;
      }
      oracle_.Answered(asked.mapped());
      if constexpr (std::is_same_v<Response, kafka::ShareFetchResponse>) {
        ok = TakeOutcome(asked.mapped(), partition.acknowledge_error_code) && ok;
        ok = TakeRecords(asked.key(), asked.mapped(), partition) && ok;
      } else {
        ok = TakeOutcome(asked.mapped(), partition.error_code) && ok;
      }
    }
  }
  if (std::ranges::any_of(exchanges, [](const auto& left) { return !left.second.acks.empty(); }))
    world_.Violation(owner_.name + " hears nothing of its acknowledgements");
  // An answer that names nothing says of each partition that it has no records for the group.
  if (answer.responses.empty()) {
    for (const auto& [log, exchange] : exchanges) oracle_.Fetched(exchange, {});
  }
  return ok;
}

template <class Request>
void SimShareSession::Send(SimClient& client, Request request, const ShareAcks& acks,
                           const Then& then) {
  request.group_id = identity_.group;
  request.member_id = identity_.member;
  request.share_session_epoch = epoch_;
  request.is_renew_ack = Renews(acks);
  const auto exchanges = std::make_shared<Exchanges>();
  for (const auto& [log, types] : acks) {
    AddAckBatches(PartitionIn(request, log).acknowledgement_batches, types);
    exchanges->emplace(log, oracle_.Asked(*queues_.at(log), owner_, types));
    for (const auto& [offset, type] : types) {
      if (type != AckType::kRenew) Forget(log, offset);
    }
  }
  if constexpr (std::is_same_v<Request, kafka::ShareFetchRequest>) {
    for (const auto& [log, queue] : fetched_)
      exchanges->emplace(log, oracle_.Asked(*queue, owner_, {}));
  }
  Trace(Request::kName, [&] { return request.ToJson(identity_.version); });
  using Response = typename Request::Response;
  const auto answered = [this, exchanges, then,
                         sent = world_.loop.Now()](const Result<Response>& answer) {
    if (ended_) return;
    Trace(Response::kName, [&] { return answer ? answer->ToJson(identity_.version) : "lost"; });
    const KafkaError error = answer ? answer->error_code : KafkaError::kNetworkException;
    if (!kafka::IsRetriable(error) && error != KafkaError::kNone &&
        error != KafkaError::kUnsupportedVersion)
      world_.Violation(fmt::format("{} is answered {}", owner_.name, kafka::Name(error)));
    if (error == KafkaError::kNone) oracle_.Lives(owner_, sent);
    const bool ok = error == KafkaError::kNone && TakeAnswer(*exchanges, *answer);
    if (error != KafkaError::kNone || epoch_ == kClosingEpoch) Abandon();
    ++epoch_;
    then(ok);
  };
  client.Ask<Request>(identity_.broker, request, identity_.version, answered);
}

void SimShareSession::Fetch(const ShareFetchPlan& plan, const Then& then) {
  kafka::ShareFetchRequest request;
  request.max_bytes = 0;
  if (!Renews(plan.acks)) {
    request.max_wait_ms = plan.wait_ms;
    request.min_bytes = 1;
    request.max_bytes = plan.bytes_max;
    request.max_records = request.batch_size = plan.records_max;
  }
  const bool strict = plan.record_limit && identity_.version >= 2;
  request.share_acquire_mode = strict ? 1 : 0;
  QueuesById before = std::exchange(fetched_, plan.queues);
  // A partition that a request names stays in the session.
  for (const auto& [log, types] : plan.acks) fetched_.emplace(log, queues_.at(log));
  for (const auto& [log, queue] : fetched_) {
    if (before.erase(log) == 0) PartitionIn(request, log);
    queues_.emplace(log, queue);
  }
  for (const auto& [log, queue] : before)
    request.forgotten_topics_data.push_back({log.topic, {log.partition}});
  Send(client_, request, plan.acks, then);
}

void SimShareSession::Acknowledge(const ShareAcks& acks, const Then& then) {
  Send(world_.rng.Chance(0.3) ? second_client_ : client_, kafka::ShareAcknowledgeRequest{}, acks,
       then);
}

void SimShareSession::Close(const ShareAcks& acks, const Then& then) {
  epoch_ = kClosingEpoch;
  Acknowledge(acks, then);
}

}  // namespace kronika::sim

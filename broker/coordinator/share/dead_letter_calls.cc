// See dead_letter_calls.h.
#include "broker/coordinator/share/dead_letter_calls.h"

#include <fmt/core.h>

#include <utility>

#include "broker/rpc/operations.h"
#include "metadata/configs/topic_configs.h"

namespace kronika::broker {
namespace {

constexpr Duration kDeadLetterCallTimeout = std::chrono::seconds(5);

Status OutcomeOfDeadLetters(const Result<DeadLetterResponse>& answer) {
  if (!answer) return Fail(ErrorCode::kUnavailable, answer.error().text);
  const auto& [error, text] = *answer;
  if (error == KafkaError::kNone) return {};
  const bool too_large =
      error == KafkaError::kMessageTooLarge || error == KafkaError::kRecordListTooLarge;
  return Fail(too_large ? ErrorCode::kInvalidArgument : ErrorCode::kUnavailable,
              fmt::format("{} {}", Name(error), text));
}

// On the shard's loop.
void AppendDeadLetters(Partitions& shard, DeadLetterRequest request,
                       Callback<DeadLetterResponse> answer) {
  auto done = [answer = std::move(answer)](const AppendResult& result) mutable {
    answer(DeadLetterResponse{result.error, std::string(result.text)});
  };
  // A deleted topic's replicas stay for a while, but are not found.
  Partition* partition = shard.Find(request.target.topic, request.target.number);
  if (partition == nullptr) return done({.error = KafkaError::kNotLeaderOrFollower});
  // The leader stamps the batch in place; decoding has copied it.
  partition->Append({.batch = std::move(request.batch),
                     .timeout_ms = kDeadLetterCallTimeout / std::chrono::milliseconds(1)},
                    std::move(done));
}

}  // namespace

DeadLetterCalls::DeadLetterCalls(Environment environment) : environment_(std::move(environment)) {
  rpc::WriteDeadLetters::Serve(environment_.calls, [this](BrokerId, auto request, auto answer) {
    Append(std::move(request), std::move(answer));
  });
}

void DeadLetterCalls::Create(const std::string& topic) {
  if (!creating_.insert(topic).second) return;
  const metadata::TopicRequest request{
      .name = topic, .configs = {{std::string(metadata::kTakesDeadLettersConfig), "true"}}};
  environment_.admin.Call<op::CreateTopics>(
      metadata::TheCluster(), {.topics = {request}}, scope_.Now() + kDeadLetterCallTimeout,
      scope_.Guard([this, topic](const Result<op::TopicResults>&) { creating_.erase(topic); }));
}

void DeadLetterCalls::Write(PartitionId target, const Slice& batch, Done<void> done) {
  const BrokerId leader = environment_.leadership.Find(target.topic, target.number).leader;
  if (leader == kNoBroker) {
    return scope_.Post([done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kUnavailable, "the dead-letter partition has no leader"));
    });
  }
  rpc::WriteDeadLetters::Send(
      environment_.calls, leader, {target, batch}, kDeadLetterCallTimeout,
      [done = std::move(done)](const Result<DeadLetterResponse>& answer) mutable {
        done(OutcomeOfDeadLetters(answer));
      });
}

void DeadLetterCalls::Append(DeadLetterRequest request, Callback<DeadLetterResponse> answer) const {
  const PartitionId target = request.target;
  environment_.partitions.Of(target).Ask<DeadLetterResponse>(
      [request = std::move(request)](Partitions& shard, Callback<DeadLetterResponse> done) mutable {
        AppendDeadLetters(shard, std::move(request), std::move(done));
      },
      [answer = std::move(answer)](const Result<DeadLetterResponse>& appended) mutable {
        answer(appended.value_or(DeadLetterResponse{KafkaError::kNotLeaderOrFollower}));
      });
}

}  // namespace kronika::broker

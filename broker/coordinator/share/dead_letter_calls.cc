// See dead_letter_calls.h.
#include "broker/coordinator/share/dead_letter_calls.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/rpc/operations.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

constexpr Duration kDeadLetterCallTimeout = std::chrono::seconds(5);
constexpr std::int32_t kDeadLetterCallBytesMax = 8 << 20;

Status OutcomeOfDeadLetters(const Result<DeadLetterResponse>& answer) {
  if (!answer) return Fail(ErrorCode::kUnavailable, answer.error().text);
  const auto& [error, text] = *answer;
  if (error == KafkaError::kNone) return {};
  const bool too_large =
      error == KafkaError::kMessageTooLarge || error == KafkaError::kRecordListTooLarge;
  return Fail(too_large ? ErrorCode::kInvalidArgument : ErrorCode::kUnavailable,
              fmt::format("{} {}", Name(error), text));
}

}  // namespace

DeadLetterCalls::DeadLetterCalls(Environment environment) : environment_(std::move(environment)) {
  rpc::WriteDeadLetters::Serve(environment_.calls, [this](BrokerId, auto request, auto answer) {
    Append(std::move(request), std::move(answer));
  });
}

Result<DeadLetterRoute> DeadLetterCalls::Route(GroupId source, const std::string& topic) {
  const metadata::ImagePtr image = environment_.image();
  const metadata::PartitionRef from = image->FindGroup(source);
  if (!from) return Fail(ErrorCode::kUnavailable, "the source topic was deleted");
  const metadata::TopicPtr target = image->FindTopic(topic);
  if (!target) {
    if (environment_.settings.creates_dead_letter_topics) Create(topic);
    return Fail(ErrorCode::kUnavailable,
                fmt::format("the dead-letter topic does not exist: create it with {}=true",
                            metadata::kTakesDeadLettersConfig));
  }
  const metadata::TopicSettings settings = metadata::ResolveSettings(
      *target,
      metadata::TopicDefaultsInForce(*image, environment_.self, environment_.topic_defaults));
  if (!settings.takes_dead_letters) {
    return Fail(ErrorCode::kUnavailable,
                fmt::format("the topic does not accept dead letters: set {}=true on it",
                            metadata::kTakesDeadLettersConfig));
  }
  const std::int32_t number = from.partition->number;
  return DeadLetterRoute{
      .source_topic = from.topic->name,
      .source_partition = number,
      .target = {target->id, number % static_cast<std::int32_t>(target->partitions.size())},
      .batch_bytes_max =
          static_cast<std::size_t>(std::min(settings.message_bytes_max, kDeadLetterCallBytesMax))};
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
  const auto [topic, number] = request.target;
  auto done = [answer = std::move(answer)](const AppendResult& result) mutable {
    answer(DeadLetterResponse{result.error, std::string(result.text)});
  };
  // A deleted topic's replicas stay for a while.
  Partition* partition =
      environment_.image()->FindTopic(topic) ? environment_.partition(topic, number) : nullptr;
  if (partition == nullptr) return done({.error = KafkaError::kNotLeaderOrFollower});
  // The leader stamps the batch in place; decoding has copied it.
  partition->Append({.batch = std::move(request.batch),
                     .timeout_ms = kDeadLetterCallTimeout / std::chrono::milliseconds(1)},
                    std::move(done));
}

}  // namespace kronika::broker

// See dead_letter_routes.h.
#include "broker/coordinator/share/shard/dead_letter_routes.h"

#include <fmt/core.h>

#include <algorithm>

#include "broker/coordinator/share/dead_letter_calls.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

constexpr std::int32_t kDeadLetterCallBytesMax = 8 << 20;

}  // namespace

Result<DeadLetterRoute> DeadLetterRoutes::Route(GroupId source, const std::string& topic) {
  const metadata::ImagePtr image = environment_.image();
  const metadata::PartitionRef from = image->FindGroup(source);
  if (!from) return Fail(ErrorCode::kUnavailable, "the source topic was deleted");
  const metadata::TopicPtr target = image->FindTopic(topic);
  if (!target) {
    if (environment_.settings.creates_dead_letter_topics)
      environment_.calls.Send([topic](DeadLetterCalls& calls) { calls.Create(topic); });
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

void DeadLetterRoutes::Write(PartitionId target, const Slice& batch, Done<void> done) {
  environment_.calls.Ask<void>(
      [target, batch](DeadLetterCalls& calls, Callback<void> answer) {
        calls.Write(target, batch, std::move(answer));
      },
      std::move(done));
}

}  // namespace kronika::broker

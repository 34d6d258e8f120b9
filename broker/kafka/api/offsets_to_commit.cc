#include "broker/kafka/api/offsets_to_commit.h"

#include <utility>

#include "broker/kafka/request/lookup.h"
#include "metadata/image/truncations.h"

namespace kronika::broker {
namespace {

// Whether the offset is of a topic that had the name before, or while this one was hidden, or of
// one that got it since and that this broker's image does not know: a successor's epochs begin
// above the floor (safety rule C10).
bool IsOfAnother(const Services& services, const metadata::Topic& topic,
                 const OffsetToCommit& asked) {
  if (asked.offset.leader_epoch < 1) return false;
  const auto epoch = static_cast<std::uint64_t>(asked.offset.leader_epoch);
  const std::int32_t heard = services.leadership->Find(topic.id, asked.partition).leader_epoch;
  const bool later =
      heard >= 0 && epoch > static_cast<std::uint64_t>(heard) + metadata::kEpochFloorMargin;
  // A recovery raises the partition's floor above the epochs of its own surviving records.
  const bool is_own = epoch > topic.epoch_floor.value || epoch <= topic.floor_when_hidden.value;
  const auto& partition = *topic.partitions[static_cast<std::size_t>(asked.partition)];
  if (is_own && metadata::IsSurvivingPosition(partition, asked.offset.offset, Term{epoch}))
    return later;
  return later || IsEpochOfEarlierTopic(topic, asked.partition, asked.offset.leader_epoch);
}

// As Kafka counts them: in units of UTF-16.
std::size_t Letters(std::string_view text) {
  std::size_t out = 0;
  for (const char byte : text) {
    const auto bits = static_cast<unsigned char>(byte);
    out += (bits & 0xC0) == 0x80 ? 0 : bits >= 0xF0 ? 2 : 1;
  }
  return out;
}

}  // namespace

KafkaError TakeOffset(const Services& services, const metadata::Image& image,
                      const metadata::Topic* topic, OffsetToCommit asked, CommitCall& call) {
  if (!topic || !HasPartition(*topic, asked.partition)) return KafkaError::kUnknownTopicOrPartition;
  // A member that came from a mirror's source still has that cluster's epochs.
  if (topic->mirror &&
      std::cmp_less_equal(asked.offset.leader_epoch, topic->mirror->epoch_floor.value))
    asked.offset.leader_epoch = -1;
  if (IsOfAnother(services, *topic, asked)) {
    const bool member = call.from.generation >= 0 || !call.from.member.empty();
    if (member) return KafkaError::kUnknownTopicOrPartition;
    asked.offset.leader_epoch = -1;
  }
  const auto letters_max = static_cast<std::size_t>(services.settings.offsets_metadata_bytes_max);
  if (Letters(asked.offset.metadata) > letters_max) return KafkaError::kOffsetMetadataTooLarge;
  asked.topic = topic->name;
  asked.offset.topic = topic->id;
  asked.offset.metadata_index = image.applied;
  call.offsets.push_back(std::move(asked));
  return KafkaError::kNone;
}

}  // namespace kronika::broker

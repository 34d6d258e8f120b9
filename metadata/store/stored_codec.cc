// The image as the store and installs have it: the state, brokers, topics and partitions; see
// codec.h.
#include <fmt/format.h>

#include <utility>

#include "metadata/image/format_version.h"
#include "metadata/store/codec.h"
#include "metadata/store/codec_parts.h"

namespace kronika::metadata {
namespace {

// Beside those of this file.
using metadata::Put;
using metadata::Take;

// Of the state in the store and in installs. Release 0.1.0 wrote the same fields as layout 1.
constexpr std::uint32_t kFirstStateLayout = 1;
constexpr std::uint32_t kStateLayout = 2;
// Of a cluster that was recovered. It keeps programs out that would mix generations.
constexpr std::uint32_t kStateLayoutOfGenerations = 3;

void Put(wire::Members& out, const GroupMembers& members) {
  Put(*out.mutable_founding(), members.founding);
  Put(*out.mutable_voters(), members.voters);
  Put(*out.mutable_learners(), members.learners);
  Put(*out.mutable_superseded(), members.superseded);
  out.set_metadata_index(members.metadata_index);
  if (!members.wish) return;
  out.set_wish_index(members.wish->metadata_index);
  out.set_wish_reason(std::to_underlying(members.wish->reason));
  Put(*out.mutable_wish_voters(), members.wish->voters);
  Put(*out.mutable_wish_learners(), members.wish->learners);
}

bool Take(const wire::Members& in, GroupMembers& members) {
  members = {};
  Take(in.founding(), members.founding);
  Take(in.voters(), members.voters);
  Take(in.learners(), members.learners);
  Take(in.superseded(), members.superseded);
  members.metadata_index = in.metadata_index();
  if (!in.has_wish_index()) return true;
  auto& wish = members.wish.emplace();
  wish.metadata_index = in.wish_index();
  Take(in.wish_voters(), wish.voters);
  Take(in.wish_learners(), wish.learners);
  return TakeUpTo(in.wish_reason(), MoveReason::kSurplus, wish.reason);
}

}  // namespace

std::string EncodeState(const Image& image) {
  wire::ImageState state;
  state.set_layout(kStateLayout);
  if (image.generation != Generation{1}) {
    state.set_layout(kStateLayoutOfGenerations);
    state.set_generation(image.generation.value);
  }
  Put(*state.mutable_cluster(), image.cluster);
  state.set_format_version(image.format_version);
  state.set_applied(image.applied.value);
  state.set_epoch_floor(image.epoch_floor.value);
  state.set_next_producer_id(image.next_producer_id);
  state.set_next_group(image.next_group.value);
  state.set_balance_mode(std::to_underlying(image.balance_mode));
  Put(*state.mutable_metadata_group(), image.metadata_group);
  if (!image.ownership.marks.empty()) Put(*state.mutable_ownership(), image.ownership);
  for (const ProducerIdRange& range : image.skipped_producer_ids) {
    state.add_skipped_producer_ids(range.first);
    state.add_skipped_producer_ids(range.end);
  }
  if (image.site_switch.phase != SwitchPhase::kNone)
    Put(*state.mutable_site_switch(), image.site_switch);
  return state.SerializeAsString();
}

Status DecodeState(Bytes bytes, Image& image) {
  wire::ImageState state;
  if (!Parse(state, bytes) || !Take(state.cluster(), image.cluster))
    return Corrupt("the metadata state");
  if (state.layout() < kFirstStateLayout || state.layout() > kStateLayoutOfGenerations) {
    return Fail(
        ErrorCode::kUnsupported,
        fmt::format("metadata layout {} is not supported by this release: upgrade this broker",
                    state.layout()),
        "metadata codec");
  }
  KRONIKA_TRY(CheckFormatVersion(state.format_version()));
  image.format_version = state.format_version();
  image.generation = {state.layout() == kStateLayoutOfGenerations ? state.generation() : 1};
  image.applied = {state.applied()};
  image.epoch_floor = {state.epoch_floor()};
  image.next_producer_id = state.next_producer_id();
  image.next_group = {state.next_group()};
  const auto& skipped = state.skipped_producer_ids();
  image.skipped_producer_ids.clear();
  for (int i = 0; i + 1 < skipped.size(); i += 2)
    image.skipped_producer_ids.push_back({.first = skipped[i], .end = skipped[i + 1]});
  if (skipped.size() % 2 != 0 || !Take(state.metadata_group(), image.metadata_group) ||
      !Take(state.ownership(), image.ownership) || !Take(state.site_switch(), image.site_switch) ||
      !TakeUpTo(state.balance_mode(), BalanceMode::kFull, image.balance_mode))
    return Corrupt("the metadata state");
  return {};
}

std::string EncodeBroker(const Broker& broker) {
  wire::StoredBroker stored;
  Put(*stored.mutable_registration(), BrokerRegistered{.broker = broker.id,
                                                       .directory = broker.directory,
                                                       .boot_epoch = broker.boot_epoch,
                                                       .listeners = broker.listeners,
                                                       .peer = broker.peer,
                                                       .rack = broker.rack,
                                                       .format_nonce = broker.format_nonce,
                                                       .process_nonce = broker.process_nonce,
                                                       .data_dirs = broker.data_dirs});
  stored.set_registered(broker.registered);
  stored.set_replaced_at(broker.replaced_at.value);
  stored.set_state(std::to_underlying(broker.state));
  return stored.SerializeAsString();
}

Result<Broker> DecodeBroker(Bytes bytes) {
  wire::StoredBroker stored;
  BrokerRegistered known;
  BrokerState state{};
  if (!Parse(stored, bytes) || !Take(stored.registration(), known) || !Take(stored.state(), state))
    return Corrupt("a broker");
  return Broker{.id = known.broker,
                .directory = known.directory,
                .boot_epoch = known.boot_epoch,
                .listeners = std::move(known.listeners),
                .peer = std::move(known.peer),
                .rack = std::move(known.rack),
                .format_nonce = known.format_nonce,
                .process_nonce = known.process_nonce,
                .registered = stored.registered(),
                .replaced_at = {stored.replaced_at()},
                .state = state,
                .data_dirs = std::move(known.data_dirs)};
}

std::string EncodeTopic(const Topic& topic) {
  wire::StoredTopic stored;
  stored.set_name(topic.name);
  stored.set_created_at(topic.created_at.value);
  Put(*stored.mutable_configs(), topic.configs);
  stored.set_partitions(static_cast<std::uint32_t>(topic.partitions.size()));
  stored.set_keeps_all(topic.keeps_all);
  stored.set_default_replicas(topic.default_replicas);
  stored.set_folder(topic.folder);
  stored.set_epoch_floor(topic.epoch_floor.value);
  stored.set_floor_when_hidden(topic.floor_when_hidden.value);
  Put(*stored.mutable_origins(), topic.origins);
  if (topic.mirror) Put(*stored.mutable_mirror(), *topic.mirror);
  if (topic.hidden) {
    stored.mutable_hidden()->set_from_ms(topic.hidden->from_ms);
    stored.mutable_hidden()->set_until_ms(topic.hidden->until_ms);
  }
  return stored.SerializeAsString();
}

Result<DecodedTopic> DecodeTopic(Bytes bytes) {
  wire::StoredTopic stored;
  DecodedTopic out;
  if (!Parse(stored, bytes) || !Take(stored.origins(), out.topic.origins))
    return Corrupt("a topic");
  if (stored.has_mirror() && !Take(stored.mirror(), out.topic.mirror.emplace()))
    return Corrupt("a mirrored topic");
  out.topic.name = stored.name();
  out.topic.created_at = {stored.created_at()};
  Take(stored.configs(), out.topic.configs);
  out.partitions = stored.partitions();
  out.topic.keeps_all = stored.keeps_all();
  out.topic.default_replicas = stored.default_replicas();
  out.topic.folder = stored.folder();
  out.topic.epoch_floor = {stored.epoch_floor()};
  out.topic.floor_when_hidden = {stored.floor_when_hidden()};
  if (stored.has_hidden())
    out.topic.hidden = {.from_ms = stored.hidden().from_ms(),
                        .until_ms = stored.hidden().until_ms()};
  return out;
}

std::string EncodePartition(const Uuid& topic, const Partition& partition) {
  wire::StoredPartition stored;
  Put(*stored.mutable_topic(), topic);
  stored.set_number(partition.number);
  stored.set_pinned(partition.pinned);
  stored.set_created_at(partition.created_at.value);
  stored.set_epoch_floor(partition.epoch_floor.value);
  Put(*stored.mutable_members(), partition.members);
  for (const Truncation& truncation : partition.truncations) {
    wire::Truncation& out = *stored.add_truncations();
    out.set_at(truncation.at.value);
    out.set_end_offset(truncation.end_offset);
    out.set_epoch_floor(truncation.epoch_floor.value);
  }
  return stored.SerializeAsString();
}

Result<DecodedPartition> DecodePartition(Bytes bytes) {
  wire::StoredPartition stored;
  DecodedPartition out;
  if (!Parse(stored, bytes) || !Take(stored.topic(), out.topic)) return Corrupt("a partition");
  out.partition.number = stored.number();
  out.partition.created_at = {stored.created_at()};
  out.partition.epoch_floor = {stored.epoch_floor()};
  out.partition.pinned = stored.pinned();
  for (const wire::Truncation& in : stored.truncations())
    out.partition.truncations.push_back({{in.at()}, in.end_offset(), {in.epoch_floor()}});
  if (!Take(stored.members(), out.partition.members)) return Corrupt("a partition");
  return out;
}

}  // namespace kronika::metadata

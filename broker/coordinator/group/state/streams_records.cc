// See streams_records.h.
#include "broker/coordinator/group/state/streams_records.h"

#include <utility>

#include "broker/coordinator/group/state/member_records.h"
#include "broker/coordinator/group/state/streams_messages.h"
#include "proto/kafka/streams_group_current_member_assignment_key.h"
#include "proto/kafka/streams_group_current_member_assignment_value.h"
#include "proto/kafka/streams_group_member_metadata_key.h"
#include "proto/kafka/streams_group_member_metadata_value.h"
#include "proto/kafka/streams_group_metadata_key.h"
#include "proto/kafka/streams_group_metadata_value.h"
#include "proto/kafka/streams_group_target_assignment_member_key.h"
#include "proto/kafka/streams_group_target_assignment_member_value.h"
#include "proto/kafka/streams_group_target_assignment_metadata_key.h"
#include "proto/kafka/streams_group_target_assignment_metadata_value.h"
#include "proto/kafka/streams_group_topology_key.h"
#include "proto/kafka/streams_group_topology_value.h"

namespace kronika::broker {
namespace {

using Stored = StoredConsumerGroup;
using HeadKey = kafka::StreamsGroupMetadataKey;
using HeadValue = kafka::StreamsGroupMetadataValue;
using TopologyKey = kafka::StreamsGroupTopologyKey;
using TopologyValue = kafka::StreamsGroupTopologyValue;
using DetailsKey = kafka::StreamsGroupMemberMetadataKey;
using DetailsValue = kafka::StreamsGroupMemberMetadataValue;
using TargetHeadKey = kafka::StreamsGroupTargetAssignmentMetadataKey;
using TargetHeadValue = kafka::StreamsGroupTargetAssignmentMetadataValue;
using TargetKey = kafka::StreamsGroupTargetAssignmentMemberKey;
using TargetValue = kafka::StreamsGroupTargetAssignmentMemberValue;
using ProgressKey = kafka::StreamsGroupCurrentMemberAssignmentKey;
using ProgressValue = kafka::StreamsGroupCurrentMemberAssignmentValue;
using HeldTaskIds = std::vector<ProgressValue::TaskIds>;

// Kafka numbers the states of a streams group's members from 1, and those of consumers from 0.
constexpr int kFirstState = 1;

struct StreamsWriter {
  const StreamsTopology* topology;  // null only in a group that gives tombstones

  HeadValue operator()(const Stored::Head& head) const {
    return {.epoch = head.epoch,
            .metadata_hash = head.topics_hash,
            .validated_topology_epoch = head.ready ? topology->epoch() : -1};
  }

  TopologyValue operator()(const StreamsTopology& whole) const {
    TopologyValue out{.epoch = whole.epoch()};
    WriteSubtopologies(whole, out.subtopologies);
    return out;
  }

  DetailsValue operator()(const std::shared_ptr<const MemberDetails>& member) const {
    const MemberDetails::Streams& streams = *member->streams;
    DetailsValue out{.instance_id = member->instance,
                     .rack_id = member->rack,
                     .client_id = member->client_id,
                     .client_host = member->client_host,
                     .rebalance_timeout_ms = member->rebalance_timeout_ms,
                     .topology_epoch = streams.topology_epoch,
                     .process_id = streams.process};
    if (streams.endpoint)
      out.user_endpoint = DetailsValue::Endpoint{streams.endpoint->host, streams.endpoint->port};
    WriteTextPairs(streams.tags, out.client_tags);
    return out;
  }

  TargetHeadValue operator()(const Stored::TargetHead& head) const {
    return {.assignment_epoch = head.epoch, .assignment_timestamp = head.timestamp_ms};
  }

  TargetValue operator()(const Assignment& target) const {
    TargetValue out;
    WriteTasks(*topology, target, TaskRole::kActive, out.active_tasks);
    WriteTasks(*topology, target, TaskRole::kStandby, out.standby_tasks);
    return out;
  }

  ProgressValue operator()(const MemberProgress& progress) const {
    return {.member_epoch = progress.epoch,
            .previous_member_epoch = progress.previous_epoch,
            .state = static_cast<std::int8_t>(std::to_underlying(progress.state) + kFirstState),
            .active_tasks = Held(progress.assigned, TaskRole::kActive),
            .standby_tasks = Held(progress.assigned, TaskRole::kStandby),
            .active_tasks_pending_revocation = Held(progress.revoking, TaskRole::kActive),
            .standby_tasks_pending_revocation = Held(progress.revoking, TaskRole::kStandby)};
  }

  HeldTaskIds Held(const HeldPartitions& held, TaskRole role) const {
    HeldTaskIds out;
    Uuid last;
    for (const auto& [task, epoch] : held) {
      if (RoleOf(task.first) != role) continue;
      if (out.empty() || task.first != last) {
        const Subtopology* subtopology = topology->Find(task.first);
        if (!subtopology) continue;
        out.push_back({subtopology->id, {}, std::vector<std::int32_t>{}});
        last = task.first;
      }
      out.back().partitions.push_back(task.second);
      out.back().assignment_epochs->push_back(epoch);
    }
    return out;
  }
};

struct StreamsReader {
  static Stored::Head Read(const HeadValue& in) {
    return {in.epoch, in.metadata_hash, in.validated_topology_epoch >= 0};
  }

  static std::shared_ptr<const StreamsTopology> Read(const TopologyValue& in) {
    return ReadTopology(in);
  }

  static std::shared_ptr<const MemberDetails> Read(const DetailsValue& in) {
    auto out = std::make_shared<MemberDetails>();
    out->instance = in.instance_id;
    out->rack = in.rack_id;
    out->client_id = in.client_id;
    out->client_host = in.client_host;
    out->rebalance_timeout_ms = in.rebalance_timeout_ms;
    out->streams = MemberDetails::Streams{in.topology_epoch, std::string(in.process_id),
                                          std::nullopt, ReadTextPairs(in.client_tags)};
    if (const auto& endpoint = in.user_endpoint)
      out->streams->endpoint = UserEndpoint{std::string(endpoint->host), endpoint->port};
    return out;
  }

  static Stored::TargetHead Read(const TargetHeadValue& in) {
    return {in.assignment_epoch, in.assignment_timestamp};
  }

  static Assignment Read(const TargetValue& in) {
    Assignment out;
    ReadTasks(in.active_tasks, TaskRole::kActive, out);
    ReadTasks(in.standby_tasks, TaskRole::kStandby, out);
    return out;
  }

  static MemberProgress Read(const ProgressValue& in) {
    MemberProgress out{.epoch = in.member_epoch,
                       .previous_epoch = in.previous_member_epoch,
                       .state = static_cast<MemberProgress::State>(in.state - kFirstState)};
    const auto add = [&](const HeldTaskIds& list, TaskRole role, HeldPartitions& held) {
      for (const auto& [id, numbers, epochs] : list)
        AddHeld(held, TaskSetOf(id, role), numbers, epochs, in.member_epoch);
    };
    add(in.active_tasks, TaskRole::kActive, out.assigned);
    add(in.standby_tasks, TaskRole::kStandby, out.assigned);
    add(in.active_tasks_pending_revocation, TaskRole::kActive, out.revoking);
    add(in.standby_tasks_pending_revocation, TaskRole::kStandby, out.revoking);
    return out;
  }
};

RecordApplier StreamsApplierOf(std::int16_t record_type) {
  switch (record_type) {
    case HeadKey::kRecordType:
      return ApplyMemberRecord<StreamsReader, HeadKey, HeadValue, &Stored::head>;
    case TopologyKey::kRecordType:
      return ApplyMemberRecord<StreamsReader, TopologyKey, TopologyValue, &Stored::topology>;
    case DetailsKey::kRecordType:
      return ApplyMemberRecord<StreamsReader, DetailsKey, DetailsValue, &Stored::members>;
    case TargetHeadKey::kRecordType:
      return ApplyMemberRecord<StreamsReader, TargetHeadKey, TargetHeadValue, &Stored::target_head>;
    case TargetKey::kRecordType:
      return ApplyMemberRecord<StreamsReader, TargetKey, TargetValue, &Stored::targets>;
    case ProgressKey::kRecordType:
      return ApplyMemberRecord<StreamsReader, ProgressKey, ProgressValue, &Stored::progress>;
    default:
      return nullptr;
  }
}

}  // namespace

GroupRecord StreamsRecordOf(std::string_view name, const StoredConsumerGroup& group,
                            const ConsumerKey& key) {
  using Kind = ConsumerKey::Kind;
  const StreamsWriter write{group.topology.get()};
  switch (key.kind) {
    case Kind::kHead:
      return MemberRecord(HeadKey{name}, group.head ? &*group.head : nullptr, write);
    case Kind::kSources:
      return MemberRecord(TopologyKey{name}, group.topology.get(), write);
    case Kind::kDetails:
      return MemberRecord(DetailsKey{name, key.name}, FindByText(group.members, key.name), write);
    case Kind::kTargetHead:
      return MemberRecord(TargetHeadKey{name}, group.target_head ? &*group.target_head : nullptr,
                          write);
    case Kind::kTarget:
      return MemberRecord(TargetKey{name, key.name}, FindByText(group.targets, key.name), write);
    case Kind::kProgress:
      return MemberRecord(ProgressKey{name, key.name}, FindByText(group.progress, key.name), write);
  }
  std::unreachable();
}

RecordFormat StreamsFormat() {
  return {kStreamsType, &StreamsRecordOf, &StreamsApplierOf};
}

}  // namespace kronika::broker

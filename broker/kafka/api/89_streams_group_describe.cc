// StreamsGroupDescribe (key 89), versions 0-1: topologies, members and tasks of streams groups
// (KIP-1071).
//
//   v1   the assignor's name, and the topology's processor nodes (KIP-1331). Those are never
//        stored, as in a Kafka without a plugin for them.
#include "proto/kafka/streams_group_describe.h"

#include <functional>

#include "broker/coordinator/group/state/streams_layout.h"
#include "broker/coordinator/group/state/streams_messages.h"
#include "broker/coordinator/group/state/task_assignor.h"
#include "broker/kafka/api/described_groups.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using DescribeStreamsRequest = kafka::StreamsGroupDescribeRequest;
using DescribeStreamsResponse = kafka::StreamsGroupDescribeResponse;

constexpr std::int8_t kDescriptionNotStored = 1;

// Internal topics that exist are shown with their partition counts.
DescribeStreamsResponse::Topology DescribeTopology(const StreamsTopology& topology,
                                                   const metadata::Image& image) {
  DescribeStreamsResponse::Topology out;
  out.epoch = topology.epoch();
  WriteSubtopologies(topology, out.subtopologies.emplace());
  for (auto& each : *out.subtopologies) {
    for (auto* topics : {&each.repartition_source_topics, &each.state_changelog_topics}) {
      for (auto& topic : *topics) {
        if (const auto found = image.FindTopic(topic.name))
          topic.partitions = static_cast<std::int32_t>(found->partitions.size());
      }
    }
  }
  return out;
}

DescribeStreamsResponse::Assignment DescribeTasks(const StreamsTopology& topology,
                                                  const Assignment& tasks) {
  DescribeStreamsResponse::Assignment out;
  WriteTasks(topology, tasks, TaskRole::kActive, out.active_tasks);
  WriteTasks(topology, tasks, TaskRole::kStandby, out.standby_tasks);
  return out;
}

std::vector<DescribeStreamsResponse::TaskOffset> DescribeTaskOffsets(
    const StreamsTopology& topology, const std::shared_ptr<const TaskOffsets>& offsets) {
  std::vector<DescribeStreamsResponse::TaskOffset> out;
  if (!offsets) return out;
  for (const auto& [task, offset] : *offsets) {
    if (const Subtopology* subtopology = topology.Find(task.first))
      out.push_back({subtopology->id, task.second, offset});
  }
  return out;
}

void DescribeStreamsMembers(const StoredConsumerGroup& group, const Coordinator& coordinator,
                            DescribeStreamsResponse::Group& out) {
  const StreamsTopology& topology = *group.topology;
  for (const auto& [id, details] : group.members) {
    const MemberProgress& progress = group.ProgressOf(id);
    const LocalState state = coordinator.LocalStateOf(out.group_id, id);
    out.members.push_back({.member_id = id,
                           .member_epoch = progress.epoch,
                           .instance_id = details->instance,
                           .rack_id = details->rack,
                           .client_id = details->client_id,
                           .client_host = details->client_host,
                           .topology_epoch = details->streams->topology_epoch,
                           .process_id = details->streams->process,
                           .task_offsets = DescribeTaskOffsets(topology, state.offsets),
                           .task_end_offsets = DescribeTaskOffsets(topology, state.end_offsets),
                           .assignment = DescribeTasks(topology, WithoutEpochs(progress.assigned)),
                           .target_assignment = DescribeTasks(topology, group.TargetOf(id))});
    auto& member = out.members.back();
    if (const auto& endpoint = details->streams->endpoint)
      member.user_endpoint = DescribeStreamsResponse::Endpoint{endpoint->host, endpoint->port};
    WriteTextPairs(details->streams->tags, member.client_tags);
  }
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeStreamsRequest> request, Reply<DescribeStreamsResponse> reply) {
  DropRepeats(request->group_ids, std::identity());
  const auto fill = [&services, with_nodes = request->include_topology_description](
                        const GroupMap& map, const Coordinator& coordinator,
                        DescribeStreamsResponse::Group& out) {
    const StoredConsumerGroup* group = map.streams().Find(out.group_id);
    if (group && group->topology) {
      out.group_state = StateOf(*group);
      out.group_epoch = group->epoch();
      out.assignment_epoch = group->target_epoch();
      out.assignor_name = std::string(kStickyAssignor);
      const metadata::ImagePtr image = services.metadata->Image();
      out.topology = DescribeTopology(*group->topology, *image);
      if (out.group_state == "NotReady") {
        if (const auto obstacle = LayOut(*group->topology, *image).obstacle)
          out.not_ready_reason = obstacle->detail;
      }
      if (with_nodes) out.topology_description_status = kDescriptionNotStored;
      DescribeStreamsMembers(*group, coordinator, out);
    } else {
      RefuseOtherGroup(coordinator, kStreamsType, out);
    }
  };
  AnswerEachGroup(*services.groups, request->group_ids, request->include_authorized_operations,
                  std::move(reply), fill);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(StreamsGroupDescribe, &broker::Answer)

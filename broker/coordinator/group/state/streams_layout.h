// StreamsLayout: what a topology comes to with the topics of one image: how many tasks each
// subtopology has, or what keeps the application from running.
//
// Pure; any thread. Partition counts follow from each other in this order:
// 1. A topic that exists has its count, and a repartition topic may be given one by the topology.
// 2. Any other repartition topic has as many as the largest input of the subtopologies that write
//    to it, unless it is copartitioned: then it has the count of the others in its group.
// 3. A subtopology has a task, and its changelogs a partition, for each one of its largest input.
//
// Source: KIP-1071 and Kafka's group coordinator, which differs in rule 1: it stops an application
// whose repartition topic no longer has the count of rule 2.
#pragma once

#include "broker/coordinator/group/state/streams_calls.h"
#include "metadata/image/image.h"

namespace kronika::broker {

struct StreamsLayout {
  struct Tasks {
    std::int32_t count = 0;
    bool stateful = false;
    std::vector<std::pair<std::string, std::int32_t>> inputs = {};  // with their partition counts
  };
  std::map<Uuid, Tasks> tasks = {};  // by the set of active tasks; empty if there is an obstacle
  std::optional<StreamsStatus> obstacle = {};
  // The obstacle lies in the topology or in its size, so that it is refused as a new group's.
  bool invalid = false;
  // The next ones to create, with their partition counts; null if there are none.
  std::shared_ptr<const std::vector<InternalTopic>> missing_topics = {};
};

// `topology` has no Fault().
StreamsLayout LayOut(const StreamsTopology& topology, const metadata::Image& image);

}  // namespace kronika::broker

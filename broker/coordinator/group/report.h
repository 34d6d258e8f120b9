// What the admin port tells of the consumer groups that this broker coordinates.
//
// Pure; on the broker's loop. A partition whose high watermark nobody has told yet counts in no
// lag.
#pragma once

#include <string>
#include <vector>

#include "base/loop.h"
#include "broker/api/status.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/leadership/watermarks.h"

namespace kronika::broker {

// A coordinator with the map that it rests on.
struct Coordinated {
  const Coordinator* coordinator = nullptr;
  const GroupMap* map = nullptr;
};

// Of the partitions that some group has a committed offset of, the first `limit` that are not below
// `from`, each once.
std::vector<PartitionId> CommittedPartitions(const std::vector<Coordinated>& all,
                                             const PartitionId& from, std::size_t limit);

// Summarizes the groups that a query asks for, by name and in steps.
class ConsumerGroupWalk {
 public:
  // Roughly; a group is never divided.
  static constexpr std::size_t kOffsetsPerStep = 4'096;

  explicit ConsumerGroupWalk(api::StatusQuery query = {});
  // True: it was the last. Coordinators may come and go between two steps.
  bool Step(const std::vector<Coordinated>& all, const metadata::Image& image,
            const Watermarks& watermarks, Instant now);
  std::vector<api::ConsumerGroupSummary> Take() { return std::move(found_); }

 private:
  const api::StatusQuery query_;
  std::string from_;  // the groups before it are done
  std::vector<api::ConsumerGroupSummary> found_;
};

}  // namespace kronika::broker

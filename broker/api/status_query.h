// StatusQuery: which part of /v1/status is asked for, so that a broker with many partitions need
// not report all of them. A plain value; see members.h. Without parameters everything is wanted.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "broker/api/members.h"

namespace kronika::broker::api {

struct StatusQuery {
  std::vector<std::string> only;
  std::optional<std::string> topic;
  std::optional<std::int32_t> partition;
  std::optional<std::string> consumer_group;
  std::size_t limit = SIZE_MAX;
  std::optional<std::string> after;

  static void Parameters(auto& io, auto& self) {
    io.Query({"only", "Only these top-level members, separated by commas."}, self.only);
    io.Query({"topic", "Only the `groups` of this topic."}, self.topic);
    io.Query({"partition", "Only the `groups` of this partition.",
              "partition: a number is expected, not '{}'"},
             self.partition);
    io.Query({"group", "Only this entry of `consumer_groups`."}, self.consumer_group);
    io.Query({"limit", "At most this many `groups` and `consumer_groups`; the last page has fewer.",
              "limit: a number is expected, not '{}'"},
             self.limit);
    io.Query({"after",
              "Only entries after this `id`. Requires `only=groups` or `only=consumer_groups`."},
             self.after);
  }
  Status Check() const;

  bool Wants(std::string_view member) const;
  // Whether a Raft group is asked for; of the metadata group the topic is empty and the partition
  // -1.
  bool WantsGroup(GroupId id, std::string_view topic, std::int32_t partition) const;
};

}  // namespace kronika::broker::api

// What `kronika group describe` shows of a group: its members, and each partition's committed or
// start offset beside the ends of its log.
//
// Main thread.
#pragma once

#include <optional>
#include <vector>

#include "client/share_groups.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {

struct PartitionReport {
  client::TopicPartition where;
  std::optional<std::int64_t> committed;  // of a share group its start offset; absent: it has none
  std::optional<std::int64_t> start;      // absent: nobody could tell at present
  std::optional<std::int64_t> end;
  const client::GroupMemberInfo* member = nullptr;  // into GroupReport::info
  std::size_t readers = 0;                          // the members that it is assigned to
  // Records behind the committed offset, or those that a share group has not finished.
  std::optional<std::int64_t> lag;
  client::ShareLagParts parts;
};

struct GroupReport {
  client::GroupInfo info;
  std::vector<PartitionReport> partitions;  // assigned or with a committed offset, sorted
  std::int64_t Lag() const;                 // as far as it is known
};

// kNotFound: there is no such group.
Result<GroupReport> ReportGroup(client::Coordinator& coordinator, client::Moment deadline);
void Print(Format format, const GroupReport& report);

}  // namespace kronika::cmd

// Copies the committed offsets of consumer groups and the start offsets of share groups. The
// callers decide when they may count (safety rule M5).
#pragma once

#include "cmd/client/consumer_groups.h"
#include "cmd/services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

using SourceGroup = std::pair<std::string, client::GroupKind>;
using GroupOffsets = std::map<SourceGroup, client::CommittedOffsets>;

// Of all groups that the link selects, or an error. One that it may not read is a problem.
Result<GroupOffsets> ReadGroupOffsets(Session& session);
// Keeps the offsets of these partitions, and the groups that have any.
void KeepOffsetsOf(const Ends& ends, GroupOffsets& groups);

// Writes the offsets of mirroring topics that differ from `written`, and updates that. A group that
// is in use here is left alone, with a note. Returns the number of the other groups.
Result<std::int64_t> WriteGroupOffsets(Session& session, const GroupOffsets& groups,
                                       GroupOffsets& written);

// Closes consumer groups whose offsets do not count yet, or an early member would follow
// auto.offset.reset. It commits offset -1, which never replaces an offset that the group has here.
Status ReserveGroups(Session& session, GroupOffsets groups, GroupOffsets& written);

// The mirroring partitions whose `position` has not reached their end.
std::vector<std::string> FindPartitionsBehind(
    const broker::MirrorLinkReport& report, const Ends& ends,
    std::int64_t broker::MirrorPartitionReport::* position);

}  // namespace kronika::mirror::control

// Copies the committed offsets of consumer groups and the start offsets of share groups, and
// removes copies that the source no longer has. The callers decide when offsets may count (safety
// rule M5).
#pragma once

#include <set>

#include "client/consumer_groups.h"
#include "services/mirror/control/source_reads.h"

namespace kronika::mirror::control {

using SourceGroup = std::pair<std::string, client::GroupKind>;
using GroupOffsets = std::map<SourceGroup, client::CommittedOffsets>;

// One cluster's groups.
struct ListedOffsets {
  GroupOffsets groups = {};  // that the link selects
  std::vector<std::string> not_selected = {};
  std::set<std::string> denied = {};  // selected, but the link may not read them
  std::set<std::string> with_members = {};
};
// Null: all that the link selects.
using OnlyGroups = const std::set<std::string>*;
// Of all groups at the source, or an error. One that the link may not read is a problem.
Result<ListedOffsets> ReadGroupOffsets(Session& session, OnlyGroups only = nullptr);
// The same for this cluster.
Result<ListedOffsets> ReadLocalOffsets(Session& session, OnlyGroups only = nullptr);
// Keeps the offsets of these partitions, and the groups that have any.
void KeepOffsetsOf(const Ends& ends, GroupOffsets& groups);
// The same for all topics that the link is mirroring.
void KeepOffsetsOfMirrors(const metadata::Image& image, const Uuid& link, GroupOffsets& groups);
// Those of this cluster. No offsets are copied to them.
Result<std::set<SourceGroup>> ListGroupsWithMembers(Session& session);
std::string NoteOfGroupsInUse(std::vector<std::string> names);
// Notes how far before `ends` each group resumes. The groups have only offsets of those partitions.
void NoteRepeats(Session& session, const Ends& ends, const GroupOffsets& groups);

// Writes the offsets of mirroring topics that differ from `written`, and updates that. A group that
// is in use here is left alone, with a note. Returns the number of the other groups.
Result<std::int64_t> WriteGroupOffsets(Session& session, const GroupOffsets& groups,
                                       GroupOffsets& written);

// Closes consumer groups whose offsets do not count yet, or an early member would follow
// auto.offset.reset. It commits offset -1, which never replaces an offset that the group has here.
Status ReserveGroups(Session& session, GroupOffsets groups, GroupOffsets& written);

// Drops the share groups, whose copies no link removes.
GroupOffsets KeepRemovable(GroupOffsets groups);

// Removes those of `only_here` that a link has copied, once the source has confirmed for each group
// that it lacks them. After `until` it starts no further request but the first, and returns the
// rest.
Result<GroupOffsets> RemoveCopiedOffsets(Session& session, const GroupOffsets& only_here,
                                         client::Moment until);

}  // namespace kronika::mirror::control

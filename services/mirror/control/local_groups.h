// Separates a link's groups from groups of this cluster that merely have the same name (safety rule
// M14). Pure; any thread.
#pragma once

#include "services/mirror/control/offsets.h"

namespace kronika::mirror::control {

using GroupNames = std::set<std::string>;

// The groups that run here: they have members, or offsets in a topic that accepts writes here. A
// link does not configure them.
GroupNames FindGroupsInUse(const metadata::Image& image, const ListedOffsets& local);

// The groups that have offsets in this cluster's own topics, and none in a present or former
// mirror. A link copies no offsets to them, which would close them to their members. After a
// reversal there are none: this cluster's groups are those that have moved to the source.
GroupNames FindUnrelatedGroups(const metadata::Image& image, const Uuid& link,
                               const ListedOffsets& local);

// The source's groups that have offsets in a topic which the link is mirroring.
GroupNames FindReadersOfMirrors(const metadata::Image& image, const Uuid& link,
                                GroupOffsets groups);

void EraseGroups(const GroupNames& names, GroupOffsets& groups);

}  // namespace kronika::mirror::control

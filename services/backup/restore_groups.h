// The part of a restore that concerns consumer groups and share groups.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include "services/backup/choose.h"
#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// Refuses what RestoreGroups() would: a group that has members, or is of the other kind.
Status CheckGroups(client::Cluster& cluster, const Contents& contents);

Status RestoreGroups(client::Cluster& cluster, client::GroupKind kind, const GroupOffsets& groups,
                     Watcher& watcher);

// A Kafka Streams application that gets its offsets without its internal topics would resume with
// empty state. `all` are the contents before the choice. True: there is such an application.
[[nodiscard]] bool WarnOfLeftOutStreamsTopics(const Contents& all, const RestoreChoices& choices,
                                              Watcher& watcher);

// In a cluster that is in use, settings would bring back rights and filters that were taken away
// since. But a share group that begins anew would drop what it rejects without its configs.
Status KeepOnlyConfigsOfNewShareGroups(client::Cluster& cluster, Contents& contents,
                                       Watcher& watcher);

}  // namespace kronika::backup

// The committed offsets in one partition of an Apache Kafka's `__consumer_offsets`.
//
// One thread at a time; blocks. Those of a transaction count from its commit marker on.
#pragma once

#include "cmd/backup/formats/contents.h"
#include "cmd/backup/formats/watcher.h"

namespace kronika::backup {

// Adds them to `groups`. A group's offsets are all in one partition.
Status ReadKafkaOffsets(const StoredLog& log, GroupOffsets& groups, Watcher& watcher);

}  // namespace kronika::backup

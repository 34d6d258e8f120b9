// The committed offsets and the share groups in one partition of an Apache Kafka's
// `__consumer_offsets`.
//
// One thread at a time; blocks. Those of a transaction count from its commit marker on.
#pragma once

#include <set>
#include <string>

#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

struct KafkaGroups {
  GroupOffsets committed;
  std::set<std::string> share_groups;  // their ids; Kafka has their offsets elsewhere
};

// Adds them to `groups`. A group's offsets are all in one partition.
Status ReadKafkaOffsets(const StoredLog& log, KafkaGroups& groups, Watcher& watcher);

}  // namespace kronika::backup

// The log directories of a stopped Apache Kafka as Contents, which restore.h brings into a cluster.
//
// One thread at a time; blocks. Partitions and configs are those of Kafka's metadata log, if a
// directory has it. Otherwise the folders tell the partitions, and the user the configs.
#pragma once

#include <span>

#include "services/backup/formats/kafka_directory.h"
#include "services/backup/restore.h"

namespace kronika::backup {

// Only the topics of `choices`; the groups, if it wants them. The topics inherit Kafka's dynamic
// cluster-wide defaults, and otherwise those of its `server_properties`. A topic whose retention
// is not known from these keeps every record.
Result<Contents> ReadKafka(std::span<const KafkaDirectory> directories,
                           const RestoreChoices& choices, Watcher& watcher,
                           const ConfigMap& server_properties = {});

}  // namespace kronika::backup

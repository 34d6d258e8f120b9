// What the metadata log of an Apache Kafka, `__cluster_metadata-0`, says of its topics.
//
// One thread at a time; blocks. Only the front of five kinds of record is read, which is the same
// in all their versions. Source: KIP-631; KIP-630 for snapshots.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "services/backup/formats/kafka_directory.h"

namespace kronika::backup {

struct KafkaTopic {
  Uuid id;
  // By partition: how many replicas it has; during a reassignment, the old and the new ones.
  std::map<std::int32_t, std::size_t> replicas = {};
  ConfigMap configs = {};
};

struct KafkaMetadata {
  std::map<std::string, KafkaTopic> topics;
  ConfigMap broker_defaults;  // what was set for all brokers while they ran
};

// Of the newest metadata log in `directories`. None: they have none, as with ZooKeeper.
Result<std::optional<KafkaMetadata>> ReadKafkaMetadata(std::span<const KafkaDirectory> directories);

}  // namespace kronika::backup

// The configs that a topic takes to another cluster: its own, and those inherited broker defaults
// that decide which records it keeps or accepts.
//
// Pure functions; any thread. min.insync.replicas is not inherited, since it depends on the
// replication factor in the new cluster.
#pragma once

#include "services/backup/formats/contents.h"
#include "services/backup/migration/differences.h"

namespace kronika::backup {

// Fills `topic.inherited` from its cluster's `defaults`, which have the names of topic configs.
void InheritDefaults(const ConfigMap& defaults, StoredTopic& topic);

// The topic defaults among Kafka's broker configs, under the names of topic configs.
// kInvalidArgument: a retention time is not a number.
Result<ConfigMap> TopicDefaultsAmong(const ConfigMap& broker_configs);

// For lists that must stay short: true for kKeepingConfigs, and for the other carried defaults if
// `value` is not the built-in one.
bool IsEssentialDefault(std::string_view name, std::string_view value);

// Replaces or removes the configs that Kronika would refuse, and reports each change. A value
// without a safe replacement stays, and is reported as an error.
void AdaptConfigs(StoredTopic& topic, Differences& out);

// The warning for a copy whose --topic options omit the source's _schemas.
std::string SchemasLeftOutText();

}  // namespace kronika::backup

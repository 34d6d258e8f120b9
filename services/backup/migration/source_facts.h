// SourceFacts: what a migration check needs to know about a running cluster.
//
// Reading them blocks, through a Cluster that the caller owns. It changes nothing, and fetches
// neither records nor credentials.
#pragma once

#include <set>

#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

struct SourceFacts {
  Contents contents = {};  // topics without offsets, and settings without users
  // By broker: the configs that were set. Null values, as those of secrets are, have no value.
  std::map<std::int32_t, std::map<std::string, std::optional<std::string>>> broker_configs = {};
  std::set<std::string> scram_users = {};
  std::map<client::TopicPartition, std::int64_t> partition_bytes = {};  // of the largest replica
  std::map<std::string, std::string> unread = {};  // each part that could not be read, and why
};

// Adds to `topics` all but quotas and group configs, which SurveySource() reads. Fails only if the
// brokers cannot be listed, or if the watcher interrupts.
Result<SourceFacts> ReadSourceFacts(client::Cluster& cluster, Contents topics, Watcher& watcher);

}  // namespace kronika::backup

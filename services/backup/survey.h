// Survey: everything of a running cluster that a copy needs, but the batches.
//
// Blocking, through a Cluster that the caller owns. It reads in this order:
// 1. The metadata, again and again until two readings agree, so that it is of one moment.
// 2. Where the logs start and end, and the groups' offsets (cut.h).
// 3. Where _schemas ends, once more. So it holds every schema that those records name.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "services/backup/formats/contents.h"
#include "services/backup/formats/watcher.h"
#include "services/backup/migration/source_facts.h"

namespace kronika::backup {

struct SurveyScope {
  std::vector<std::string> topics = {};  // none: all but the internal ones
  bool settings = true;                  // quotas, and the configs of brokers and groups
  bool access = true;                    // with them users, ACLs and the rights mode
  bool groups = true;
  bool skips_denied = false;   // a topic whose configs may not be read, with a warning
  bool pauses_commits = true;  // for the cut, if the cluster can
  bool accepts_loss = false;   // of the state of a Kafka Streams application
};

// What is known about the transactions at the ends of a survey's logs.
struct CutFacts {
  bool is_paused = false;  // every transaction has all its commit markers below the ends, or none
  std::set<std::string> mirrored_topics = {};  // except in these
  // Without a pause: the commit markers below these offsets are of whole transactions.
  std::map<client::TopicPartition, std::int64_t> earlier_ends = {};
};

struct Survey {
  Contents contents;                     // its logs have neither folders nor segments
  std::vector<client::TopicInfo> infos;  // one for each topic of the contents
  CutFacts cut = {};
  std::vector<std::string> groups_without_configs = {};  // the user may not read those

  // Takes out the topic at this place, which was deleted, with its groups' offsets.
  void LeaveOut(std::size_t at, Watcher& watcher);
  std::int64_t CountOffsets() const;
  // The place of the topic _schemas, if the survey has it.
  std::optional<std::size_t> FindSchemas() const;
};

Result<Survey> SurveyCluster(client::Cluster& cluster, const SurveyScope& scope, Watcher& watcher);

// Sets where each log of the topic starts and ends now. kNotFound: it was deleted.
Status ReadEnds(client::Cluster& cluster, StoredTopic& topic);

// What a migration check needs. Without `topics`, all but the internal ones.
Result<SourceFacts> SurveySource(client::Cluster& cluster, const std::vector<std::string>& topics,
                                 Watcher& watcher);

// What was set for this broker, or for kAllBrokers, while the cluster ran.
Result<ConfigMap> DynamicConfigs(client::Cluster& cluster, std::int32_t broker);

}  // namespace kronika::backup

// Copies the topics of a survey, so that all partitions end at one cut (decision 0099).
//
// Blocking, through a Cluster that the caller owns. In this order:
// 1. The compacted topics. Compaction can force their copies past the cut. If that takes in a
//    commit, a new cut is taken and they are extended to it, until none does.
// 2. The other topics, up to the last cut.
// 3. _schemas, up to its present end, so that it has the schema of every copied record.
#pragma once

#include <memory>

#include "services/backup/formats/log_writer.h"
#include "services/backup/survey.h"

namespace kronika::backup {

// Where the logs of a backup go, each in a folder of the given name.
class LogStore {
 public:
  virtual ~LogStore() = default;
  virtual Result<std::unique_ptr<LogSink>> Create(const std::string& name) = 0;
  // As far as it can; no manifest will name what is left.
  virtual void Remove(const std::string& name) = 0;
};

// Fills in the survey's logs, and warns of doubtful transactions. A topic that is deleted meanwhile
// leaves the survey and the store, unless `scope` names it.
Status CopyTopics(client::Cluster& cluster, const SurveyScope& scope, Survey& survey,
                  LogStore& store, Watcher& watcher);

}  // namespace kronika::backup

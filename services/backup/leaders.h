// Leaders: asks the leaders of one topic's partitions, and follows them as they move.
//
// One thread at a time; blocks.
#pragma once

#include <functional>
#include <map>

#include "client/net/cluster.h"
#include "services/backup/formats/watcher.h"

namespace kronika::backup {

// How long a cluster may fail to do one step.
inline client::Milliseconds PatienceOf(const client::Cluster& cluster) {
  return 3 * cluster.options().request_timeout;
}

class Leaders {
 public:
  Leaders(client::Cluster& cluster, client::TopicInfo topic, Watcher& watcher)
      : cluster_(cluster), topic_(std::move(topic)), watcher_(watcher) {}

  client::Cluster& cluster() const { return cluster_; }
  const client::TopicInfo& topic() const { return topic_; }
  Watcher& watcher() const { return watcher_; }

  using Ask = std::function<Status(client::Connection& leader, client::Moment deadline)>;
  // Repeats `ask` after errors that may heal, within PatienceOf(). kNotFound: the topic was
  // deleted, even if another one has its name now.
  Status Call(std::int32_t partition, const Ask& ask);
  // Where each partition's log starts now.
  Result<std::map<std::int32_t, std::int64_t>> ListStarts();
  // Whether that is why one of these two has failed. A file that is missing is kNotFound, too.
  bool topic_deleted() const { return topic_deleted_; }

 private:
  Status CallOnce(std::int32_t partition, const Ask& ask);

  client::Cluster& cluster_;
  client::TopicInfo topic_;
  Watcher& watcher_;
  bool topic_deleted_ = false;
};

}  // namespace kronika::backup

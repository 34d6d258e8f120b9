// What the command line asks of a cluster besides records: topics, their configs, offsets.
//
// Blocking, through a Cluster that the caller owns. Errors carry Kafka's name of the error and what
// it is about.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/net/cluster.h"

namespace kronika::client {

struct NewTopic {
  std::string name;
  std::int32_t partitions = -1;          // -1: the cluster's default
  std::int16_t replication_factor = -1;  // likewise
  std::vector<std::pair<std::string, std::string>> configs;
  bool dry_run = false;  // only ask whether the cluster would make it
};

Status CreateTopic(Cluster& cluster, const NewTopic& topic);
Status DeleteTopic(Cluster& cluster, const std::string& topic);

// What became of a partition's election; only partitions that another than their preferred replica
// led are told.
struct ElectedPartition {
  std::string topic;
  std::int32_t partition = 0;
  std::string error;  // empty: its preferred replica leads it now
};
// Lets preferred replicas lead the partitions of `topic`, or of every topic.
Result<std::vector<ElectedPartition>> ElectPreferredLeaders(
    Cluster& cluster, const std::optional<std::string>& topic);

// The value of one config by topic; topics that have none, or are gone meanwhile, are left out.
Result<std::map<std::string, std::string>> DescribeOneConfig(Cluster& cluster,
                                                             const std::vector<std::string>& topics,
                                                             std::string_view name);
// The same of min.insync.replicas.
Result<std::map<std::string, std::int32_t>> DescribeMinInSync(
    Cluster& cluster, const std::vector<std::string>& topics);

struct AbsentBrokers {
  std::vector<std::int32_t> fenced;
  std::vector<std::int32_t> held;  // they have another history than the cluster
};
// Brokers that belong to the cluster and are away; none where the cluster cannot tell.
AbsentBrokers ListAbsentBrokers(Cluster& cluster);

// What one broker has found by comparing replicas and histories.
struct BrokerFindings {
  std::int32_t replicas_differing = 0;
  std::int32_t replicas_damaged = 0;
  std::vector<std::int32_t> held;  // other brokers
  bool awaits_vote = false;        // in the metadata quorum, after its replacement
};
// Nothing where the broker cannot tell.
BrokerFindings AskFindings(Cluster& cluster, std::int32_t broker, Moment deadline);

inline constexpr std::int64_t kEndOfLog = -1;
inline constexpr std::int64_t kStartOfLog = -2;
// The last stable offset, where the log ends for read_committed. Ours: it is sent as kEndOfLog.
inline constexpr std::int64_t kStableEndOfLog = INT64_MIN;
constexpr std::int64_t EndOfLog(bool committed_only) {
  return committed_only ? kStableEndOfLog : kEndOfLog;
}
// Offsets by partition: of the first record at or after `timestamp` (milliseconds), or of one of
// the ends. Asks each leader; repeats where a leader moved, until `deadline`.
Result<std::map<std::int32_t, std::int64_t>> ListOffsets(Cluster& cluster, const std::string& topic,
                                                         std::int64_t timestamp, Moment deadline);
// The same, and what is known by the deadline when some partitions have no leader.
struct KnownOffsets {
  std::map<std::int32_t, std::int64_t> offsets;
  std::optional<Error> error;  // none: of every partition
  bool denied() const { return error && error->code == ErrorCode::kDenied; }
};
KnownOffsets ListKnownOffsets(Cluster& cluster, const std::string& topic, std::int64_t timestamp,
                              Moment deadline);

struct ProducerIdentity {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
};
Result<ProducerIdentity> InitProducerId(Cluster& cluster, Moment deadline);

}  // namespace kronika::client

// The table of broker configs; see broker_configs.h.
#include <algorithm>
#include <iterator>
#include <vector>

#include "metadata/configs/broker_configs.h"
#include "metadata/configs/coordinator_config_table.h"

namespace kronika::metadata {
namespace {

constexpr ConfigDefinition kBrokerConfigs[] = {
    {.name = "auto.create.topics.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation =
         "Whether unknown topics are created automatically when a Metadata request allows it."},
    {.name = "auto.leader.rebalance.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation =
         "Whether leadership returns automatically to each partition's preferred (first) replica."},
    {.name = "balance.disk.percent",
     .type = ConfigType::kInt,
     .default_value = "80",
     .min = 20,
     .max = 100,
     .documentation = "Disk usage, in percent, above which the balancer moves replicas off a "
                      "broker. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "balance.repair.after.ms",
     .type = ConfigType::kLong,
     .default_value = "900000",
     .min = 1000,
     .max = 1LL << 40,
     .documentation =
         "How long a broker must be offline before the balancer reassigns its replicas and its "
         "place in the metadata quorum. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "balance.repair.throttled",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation = "Whether the replication throttles also limit copies that replace a lost "
                      "replica. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "balance.settle.ms",
     .type = ConfigType::kLong,
     .default_value = "300000",
     .min = 0,
     .max = 1LL << 40,
     .documentation = "How long the balancer performs only repairs after a broker joins, leaves or "
                      "restarts. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "connection.failed.authentication.delay.ms",
     .type = ConfigType::kInt,
     .default_value = "100",
     .min = 0,
     .max = 10'000,
     .documentation = "Delay before the broker responds to a failed authentication."},
    {.name = "connections.max.idle.ms",
     .type = ConfigType::kLong,
     .default_value = "600000",
     .min = 1,
     .max = kLongMax,
     .documentation = "Idle client connections are closed after this time."},
    {.name = "connections.max.reauth.ms",
     .type = ConfigType::kLong,
     .default_value = "0",
     .min = 0,
     .max = 1LL << 40,
     .documentation = "Time within which a client must re-authenticate on its connection. 0 "
                      "disables re-authentication."},
    {.name = "default.replication.factor",
     .type = ConfigType::kInt,
     .default_value = "0",
     .min = 0,
     .max = 100,
     .documentation = "Default replication factor of new topics. 0 means three, or the number of "
                      "registered brokers if there are fewer."},
    {.name = "delegation.token.expiry.time.ms",
     .type = ConfigType::kLong,
     .default_value = "86400000",
     .min = 1,
     .max = kLongMax,
     .documentation = "Time for which a delegation token is valid after its creation or renewal."},
    {.name = "delegation.token.max.lifetime.ms",
     .type = ConfigType::kLong,
     .default_value = "604800000",
     .min = 1,
     .max = kLongMax,
     .documentation = "Time after its creation beyond which a delegation token cannot be renewed."},
    {.name = "delete.topic.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation = "Whether topics can be deleted. A deletion is rejected if this is false on "
                      "the controller or on the broker that receives the request."},
    {.name = "delete.topic.grace.ms",
     .type = ConfigType::kLong,
     .default_value = "3600000",
     .min = 0,
     .max = 1LL << 40,
     .documentation = "How long `kronika topic undelete` can restore a deleted topic, disk space "
                      "permitting. 0 removes it immediately. The controller's value at the time of "
                      "deletion applies. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "errors.deadletterqueue.auto.create.topics.enable",
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation =
         "Whether a share group's dead-letter topic is created automatically on first use."},
    {.name = "errors.deadletterqueue.topic.name.prefix",
     .default_value = "dlq.",
     .documentation = "Required prefix of dead-letter topic names."},
    {.name = "fair.produce.delay.ms",
     .type = ConfigType::kInt,
     .default_value = "3",
     .min = 0,
     .max = 60'000,
     .documentation = "When several principals produce, one whose requests are queued for longer "
                      "than this is allowed fewer requests in flight. 0 disables the limit."},
    {.name = "fetch.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "57671680",
     .min = 1024,
     .max = kIntMax,
     .documentation =
         "Maximum size of a fetch response. The first batch is returned even if it is larger."},
    {.name = "follower.replication.throttled.rate",
     .type = ConfigType::kLong,
     .default_value = "9223372036854775807",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "Maximum bytes per second that each other broker sends to replicas being added on this "
         "broker. If set in the node configuration file, it limits what this broker sends to each "
         "other broker instead. Can be changed while the cluster runs."},
    {.name = "kronika.storage.delete.grace.ms",
     .type = ConfigType::kLong,
     .default_value = "3600000",
     .min = 0,
     .max = kIntMax,
     .documentation =
         "How long an object stays in the bucket once it is no longer needed. A broker also "
         "deletes no objects for this long after it starts, or after the bucket is claimed."},
    {.name = "kronika.storage.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "60000",
     .min = 100,
     .max = kIntMax,
     .documentation = "How often the controller writes an ownership marker and a metadata backup "
                      "(survey) to the bucket, and each broker checks the markers."},
    {.name = "leader.imbalance.check.interval.seconds",
     .type = ConfigType::kLong,
     .default_value = "300",
     .min = 1,
     .max = 86'400,
     .documentation = "How long the preferred replica must be continuously online and in sync "
                      "before leadership returns to it."},
    {.name = "leader.replication.throttled.rate",
     .type = ConfigType::kLong,
     .default_value = "9223372036854775807",
     .min = 1,
     .max = kLongMax,
     .documentation = "Maximum bytes per second that this broker sends to replicas being added, "
                      "across all partitions that it leads. Voting replicas are never throttled. "
                      "Can be changed while the cluster runs."},
    {.name = "log.cleaner.backoff.ms",
     .type = ConfigType::kLong,
     .default_value = "15000",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "How long the log cleaner waits before it checks again for a log to compact."},
    {.name = "log.cleaner.dedupe.buffer.size",
     .type = ConfigType::kLong,
     .default_value = "134217728",
     .min = 1 << 20,
     .max = 1LL << 40,
     .documentation = "Maximum memory for the key map of one compaction pass, at 32 bytes per key. "
                      "Keys that do not fit are left for the next pass. A small memory budget "
                      "(memory_budget_bytes) lowers the default."},
    {.name = "log.cleaner.io.max.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "33554432",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "Maximum bytes per second that compaction reads. It writes no more than that."},
    {.name = "log.retention.check.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "300000",
     .min = 1,
     .max = kLongMax,
     .documentation =
         "How often leaders check for segments to delete under retention.ms and retention.bytes."},
    {.name = "max.connection.creation.rate",
     .type = ConfigType::kInt,
     .default_value = "2147483647",
     .min = 1,
     .max = kIntMax,
     .documentation =
         "Maximum number of new connections per second on a listener. Further connections wait."},
    {.name = "max.connections",
     .type = ConfigType::kInt,
     .default_value = "20000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Maximum number of connections per listener."},
    {.name = "max.connections.per.ip",
     .type = ConfigType::kInt,
     .default_value = "20000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Maximum number of connections per listener from one IP address."},
    {.name = "mirror.first.copy.min.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "1048576",
     .min = 65'536,
     .max = 1'099'511'627'776,
     .documentation =
         "Bytes per second that this broker's mirrors keep for first copies while they yield to "
         "local producers, in addition to twice the source's write rate. Links with their own rate "
         "do not yield. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "num.partitions",
     .type = ConfigType::kInt,
     .default_value = "1",
     .min = 1,
     .max = 10'000,
     .documentation = "Default number of partitions of new topics."},
    {.name = "offset.metadata.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "4096",
     .min = 0,
     .max = kIntMax,
     .documentation = "Maximum length of offset commit metadata."},
    {.name = "offsets.commit.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .documentation = "How long an offset commit, a group heartbeat or a LeaveGroup request may "
                      "wait for replication before it times out."},
    {.name = "offsets.retention.check.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "600000",
     .min = 1,
     .max = kLongMax,
     .documentation = "How often the group coordinator checks for expired offsets."},
    {.name = "offsets.retention.minutes",
     .type = ConfigType::kInt,
     .default_value = "10080",
     .min = 1,
     .max = kIntMax,
     .documentation = "How long committed offsets are retained after their group becomes empty or, "
                      "for consumers that assign partitions manually, after the commit."},
    {.name = "offsets.topic.num.partitions",
     .type = ConfigType::kInt,
     .default_value = "50",
     .min = 1,
     .max = 10'000,
     .documentation = "Number of partitions of __consumer_offsets; fixed once the topic exists."},
    {.name = "offsets.topic.replication.factor",
     .type = ConfigType::kInt,
     .default_value = "3",
     .min = 1,
     .max = 100,
     .documentation =
         "Replication factor of __consumer_offsets, limited to the number of registered brokers."},
    {.name = "producer.id.expiration.ms",
     .type = ConfigType::kLong,
     .default_value = "86400000",
     .min = 1,
     .max = kLongMax,
     .documentation = "How long a partition leader retains the state of an inactive idempotent "
                      "producer, measured by the time recorded in its log."},
    {.name = "queued.max.request.bytes",
     .type = ConfigType::kLong,
     .default_value = "268435456",
     .min = 1 << 20,
     .max = 1LL << 40,
     .documentation =
         "Maximum memory for client requests, from their first byte until the response; one "
         "request may exceed it. At the limit, the broker stops reading requests. It is part of "
         "the memory budget (memory_budget_bytes), and a small budget lowers the default. For each "
         "connection, the size of its largest request (4 KiB to 128 KiB) is exempt. With shards, "
         "the main event loop and each network thread draw on it together."},
    {.name = "replica.alter.log.dirs.io.max.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "9223372036854775807",
     .min = 0,
     .max = kLongMax,
     .documentation =
         "Maximum bytes per second that are copied between the data directories of this broker. "
         "Can be changed while the cluster runs."},
    {.name = "replica.catch.up.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "0",
     .min = 0,
     .max = kLongMax,
     .documentation =
         "Maximum bytes per second that this broker sends from its log segments to each broker "
         "that is catching up. 0 selects a rate that leaves capacity for producers and always "
         "exceeds their throughput. Not in Kafka. Can be changed while the cluster runs."},
    {.name = "replica.lag.time.max.ms",
     .type = ConfigType::kLong,
     .default_value = "10000",
     .min = 1,
     .max = kLongMax,
     .documentation = "A follower that has not caught up to the leader's log end for this long is "
                      "removed from the ISR."},
    {.name = "replica.selector.class",
     .type = ConfigType::kString,
     .default_value = kLeaderSelector,
     .one_of = "org.apache.kafka.common.replica.LeaderSelector,"
               "org.apache.kafka.common.replica.RackAwareReplicaSelector",
     .documentation = "With RackAwareReplicaSelector, consumers that set client.rack read from a "
                      "replica in that rack while it is caught up with its leader."},
    {.name = "sasl.server.max.receive.size",
     .type = ConfigType::kInt,
     .default_value = "65536",
     .min = 1024,
     .max = kIntMax,
     .documentation = "Maximum size of a request before authentication."},
    {.name = "scrub.interval.ms",
     .type = ConfigType::kLong,
     .default_value = "604800000",
     .min = 0,
     .max = kLongMax,
     .documentation = "How often the scrubber reads all of a broker's replicas to find corruption "
                      "and compare them with their peers. 0 disables periodic scrubbing."},
    {.name = "scrub.io.max.bytes.per.second",
     .type = ConfigType::kLong,
     .default_value = "16777216",
     .min = 1048576,
     .max = kLongMax,
     .documentation = "Maximum bytes per second that a broker reads for scrubbing, including reads "
                      "that other brokers request."},
    {.name = "socket.request.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "104857600",
     .min = 1024,
     .max = kIntMax,
     .documentation = "Maximum size of a client request."},
    {.name = "transaction.abort.timed.out.transaction.cleanup.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "10000",
     .min = 1,
     .max = kIntMax,
     .documentation = "How often the coordinator aborts transactions that have timed out."},
    {.name = "transaction.max.timeout.ms",
     .type = ConfigType::kInt,
     .default_value = "900000",
     .min = 1,
     .max = kIntMax,
     .documentation = "Maximum transaction.timeout.ms that a producer may request."},
    {.name = "transaction.remove.expired.transaction.cleanup.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "3600000",
     .min = 1,
     .max = kIntMax,
     .documentation = "How often the coordinator removes expired transactional ids."},
    {.name = "transaction.state.log.num.partitions",
     .type = ConfigType::kInt,
     .default_value = "50",
     .min = 1,
     .max = 10'000,
     .documentation = "Number of partitions of __transaction_state; fixed once the topic exists."},
    {.name = "transaction.state.log.replication.factor",
     .type = ConfigType::kInt,
     .default_value = "3",
     .min = 1,
     .max = 100,
     .documentation =
         "Replication factor of __transaction_state, limited to the number of registered brokers."},
    {.name = "transactional.id.expiration.ms",
     .type = ConfigType::kInt,
     .default_value = "604800000",
     .min = 1,
     .max = kIntMax,
     .documentation = "A transactional id expires after this time without a transaction."},
};

}  // namespace

std::span<const ConfigDefinition> BrokerConfigs() {
  static const std::vector<ConfigDefinition> all = [] {
    std::vector<ConfigDefinition> out;
    std::ranges::merge(kBrokerConfigs, CoordinatorConfigs(), std::back_inserter(out), {},
                       &ConfigDefinition::name, &ConfigDefinition::name);
    return out;
  }();
  return all;
}

}  // namespace kronika::metadata

// See source_facts.h.
#include "services/backup/migration/source_facts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/admin/access.h"
#include "client/admin/configs.h"
#include "proto/kafka/describe_log_dirs.h"

namespace kronika::backup {
namespace {

Status ReadSourceConfigs(client::Cluster& cluster, std::int32_t broker, SourceFacts& out) {
  KRONIKA_ASSIGN(const auto configs,
                 client::DescribeConfigs(cluster, client::ConfigOwner::Broker(broker)));
  for (const client::ConfigInfo& config : configs) {
    if (config.is_default()) continue;
    auto& value = out.broker_configs[broker][config.name];
    if (!config.is_null && !config.sensitive) value = config.value;
  }
  return {};
}

Status ReadSourceSizes(client::Cluster& cluster, std::int32_t broker, SourceFacts& out) {
  kafka::DescribeLogDirsRequest request;
  request.topics = std::nullopt;
  KRONIKA_ASSIGN(const auto answer, cluster.CallAt(broker, request));
  if (answer.error_code != kafka::KafkaError::kNone)
    return std::unexpected(client::FromKafka(answer.error_code, "log directories"));
  for (const auto& directory : answer.results) {
    for (const auto& topic : directory.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.is_future_key) continue;
        std::int64_t& bytes = out.partition_bytes[{topic.name, partition.partition_index}];
        bytes = std::max(bytes, partition.partition_size);
      }
    }
  }
  return {};
}

Status ReadSourceAcls(client::Cluster& cluster, Settings& out) {
  auto acls = client::DescribeAcls(cluster, metadata::kAclsAndMemberships);
  if (!acls && client::KafkaErrorOf(acls.error()) == kafka::KafkaError::kSecurityDisabled)
    return {};
  KRONIKA_ASSIGN(out.acls, std::move(acls));
  // Only Kronika has an authorization mode.
  if (const auto mode = client::DescribeRightsMode(cluster))
    out.configs[kAllBrokers].emplace(metadata::kRightsConfig, *mode);
  return {};
}

Status ReadSourceUsers(client::Cluster& cluster, SourceFacts& out) {
  KRONIKA_ASSIGN(const auto users, client::DescribeUsers(cluster, {}));
  for (const auto& [name, credentials] : users) out.scram_users.insert(name);
  return {};
}

}  // namespace

Result<SourceFacts> ReadSourceFacts(client::Cluster& cluster, Contents topics, Watcher& watcher) {
  SourceFacts out{.contents = std::move(topics)};
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  const auto record = [&](const std::string& part, const Status& read) -> Status {
    if (!read && read.error().code == ErrorCode::kShutdown) return read;
    if (!read) out.unread[part] = read.error().text;
    return watcher.Passed(0, 0);
  };
  for (const client::BrokerInfo& broker : info.brokers) {
    KRONIKA_TRY(record(fmt::format("the configs of broker {}", broker.id),
                       ReadSourceConfigs(cluster, broker.id, out)));
    KRONIKA_TRY(record(fmt::format("the log sizes of broker {}", broker.id),
                       ReadSourceSizes(cluster, broker.id, out)));
  }
  Settings& settings = out.contents.settings;
  KRONIKA_TRY(record("ACLs", ReadSourceAcls(cluster, settings)));
  KRONIKA_TRY(record("SCRAM users", ReadSourceUsers(cluster, out)));
  return out;
}

}  // namespace kronika::backup

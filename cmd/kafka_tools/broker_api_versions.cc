// kafka-broker-api-versions.sh: the versions of each API that each broker serves.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

struct JavaApi {
  std::int16_t key;
  std::string_view name;
  kafka::VersionRange versions;
};

// The brokers' APIs as the Java client 4.4 knows them: "usable" means usable by that client.
// Source: Kafka protocol guide, "API keys".
constexpr auto kJavaApis = std::to_array<JavaApi>({
    {0, "Produce", {3, 13}},
    {1, "Fetch", {4, 18}},
    {2, "ListOffsets", {1, 11}},
    {3, "Metadata", {0, 13}},
    {8, "OffsetCommit", {2, 10}},
    {9, "OffsetFetch", {1, 10}},
    {10, "FindCoordinator", {0, 6}},
    {11, "JoinGroup", {0, 9}},
    {12, "Heartbeat", {0, 4}},
    {13, "LeaveGroup", {0, 5}},
    {14, "SyncGroup", {0, 5}},
    {15, "DescribeGroups", {0, 6}},
    {16, "ListGroups", {0, 5}},
    {17, "SaslHandshake", {0, 1}},
    {18, "ApiVersions", {0, 5}},
    {19, "CreateTopics", {2, 7}},
    {20, "DeleteTopics", {1, 6}},
    {21, "DeleteRecords", {0, 2}},
    {22, "InitProducerId", {0, 6}},
    {23, "OffsetForLeaderEpoch", {2, 4}},
    {24, "AddPartitionsToTxn", {0, 5}},
    {25, "AddOffsetsToTxn", {0, 4}},
    {26, "EndTxn", {0, 5}},
    {27, "WriteTxnMarkers", {1, 2}},
    {28, "TxnOffsetCommit", {0, 6}},
    {29, "DescribeAcls", {1, 3}},
    {30, "CreateAcls", {1, 3}},
    {31, "DeleteAcls", {1, 3}},
    {32, "DescribeConfigs", {1, 4}},
    {33, "AlterConfigs", {0, 2}},
    {34, "AlterReplicaLogDirs", {1, 2}},
    {35, "DescribeLogDirs", {1, 5}},
    {36, "SaslAuthenticate", {0, 2}},
    {37, "CreatePartitions", {0, 3}},
    {38, "CreateDelegationToken", {1, 3}},
    {39, "RenewDelegationToken", {1, 2}},
    {40, "ExpireDelegationToken", {1, 2}},
    {41, "DescribeDelegationToken", {1, 3}},
    {42, "DeleteGroups", {0, 3}},
    {43, "ElectLeaders", {0, 2}},
    {44, "IncrementalAlterConfigs", {0, 1}},
    {45, "AlterPartitionReassignments", {0, 1}},
    {46, "ListPartitionReassignments", {0, 0}},
    {47, "OffsetDelete", {0, 0}},
    {48, "DescribeClientQuotas", {0, 1}},
    {49, "AlterClientQuotas", {0, 1}},
    {50, "DescribeUserScramCredentials", {0, 0}},
    {51, "AlterUserScramCredentials", {0, 0}},
    {55, "DescribeQuorum", {0, 2}},
    {57, "UpdateFeatures", {0, 2}},
    {60, "DescribeCluster", {0, 2}},
    {61, "DescribeProducers", {0, 0}},
    {64, "UnregisterBroker", {0, 0}},
    {65, "DescribeTransactions", {0, 0}},
    {66, "ListTransactions", {0, 2}},
    {68, "ConsumerGroupHeartbeat", {0, 1}},
    {69, "ConsumerGroupDescribe", {0, 1}},
    {71, "GetTelemetrySubscriptions", {0, 0}},
    {72, "PushTelemetry", {0, 0}},
    {74, "ListConfigResources", {0, 1}},
    {75, "DescribeTopicPartitions", {0, 0}},
    {76, "ShareGroupHeartbeat", {1, 1}},
    {77, "ShareGroupDescribe", {1, 1}},
    {78, "ShareFetch", {1, 2}},
    {79, "ShareAcknowledge", {1, 2}},
    {80, "AddRaftVoter", {0, 1}},
    {81, "RemoveRaftVoter", {0, 0}},
    {83, "InitializeShareGroupState", {0, 0}},
    {84, "ReadShareGroupState", {0, 0}},
    {85, "WriteShareGroupState", {0, 1}},
    {86, "DeleteShareGroupState", {0, 0}},
    {87, "ReadShareGroupStateSummary", {0, 1}},
    {88, "StreamsGroupHeartbeat", {0, 1}},
    {89, "StreamsGroupDescribe", {0, 1}},
    {90, "DescribeShareGroupOffsets", {0, 1}},
    {91, "AlterShareGroupOffsets", {0, 0}},
    {92, "DeleteShareGroupOffsets", {0, 0}},
    {93, "StreamsGroupTopologyDescriptionUpdate", {0, 0}},
    {94, "UnregisterController", {0, 0}},
});

std::string DescribeApi(std::int16_t key, kafka::VersionRange served) {
  std::string range = std::to_string(served.first);
  if (served.last != served.first) range += fmt::format(" to {}", served.last);
  const auto known = std::ranges::find(kJavaApis, key, &JavaApi::key);
  if (known == kJavaApis.end()) return fmt::format("UNKNOWN({}): {}", key, range);
  std::string verdict = fmt::format("usable: {}", std::min(served.last, known->versions.last));
  if (served.first > known->versions.last) verdict = "unusable: node too new";
  if (served.last < known->versions.first) verdict = "unusable: node too old";
  return fmt::format("{}({}): {} [{}]", known->name, key, range, verdict);
}

Result<std::string> DescribeApis(client::Cluster& cluster, std::int32_t broker) {
  kafka::ApiVersionsRequest request;
  request.client_software_name = client::kClientId;
  request.client_software_version = "1";
  KRONIKA_ASSIGN(const auto answer, cluster.CallAt(broker, request));
  std::map<std::int16_t, std::string> lines;
  for (const JavaApi& api : kJavaApis)
    lines[api.key] = fmt::format("{}({}): UNSUPPORTED", api.name, api.key);
  for (const auto& api : answer.api_keys)
    lines[api.api_key] = DescribeApi(api.api_key, {api.min_version, api.max_version});
  return fmt::format("(\n\t{}\n)", fmt::join(std::views::values(lines), ",\n\t"));
}

ToolEnd RunApiVersions(const Arguments& arguments) {
  KRONIKA_TRY(Require(arguments, {"--bootstrap-server"}));
  auto options = ReadServerOptions(arguments);
  if (!options) return FailTool(options.error().Describe());
  options->retry_bootstrap = {};  // as Kafka's tool, which health checks call
  client::Cluster cluster(*options);
  const auto info = cluster.DescribeBrokers();
  if (!info) return FailTool(TextOf(info.error()));
  for (const auto& broker : info->brokers) {
    const auto apis = DescribeApis(cluster, broker.id);
    PrintLine(fmt::format("{}:{} (id: {} rack: {} isFenced: false) -> {}", broker.address.host,
                          broker.address.port, broker.id,
                          broker.rack.empty() ? "null" : broker.rack,
                          apis ? *apis : "ERROR: " + apis.error().Describe()));
  }
  return kExitOk;
}

}  // namespace

Tool BrokerApiVersionsTool() {
  return {.name = "kafka-broker-api-versions",
          .about = "This tool helps to retrieve broker version information.",
          .options = WithServerOptions({}),
          .run = &RunApiVersions};
}

}  // namespace kronika::cmd

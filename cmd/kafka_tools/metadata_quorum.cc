// kafka-metadata-quorum.sh: the brokers that hold the metadata log, and how far each has it.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/java_text.h"
#include "cmd/kafka_tools/tool.h"
#include "cmd/kafka_tools/tool_words.h"
#include "proto/kafka/describe_quorum.h"

namespace kronika::cmd {
namespace {

using Answer = kafka::DescribeQuorumResponse;
using QuorumReplica = Answer::Replica;

constexpr std::string_view kVotersAreChosen =
    "the cluster chooses the voters among its brokers; use `kronika broker add` or `kronika broker "
    "decommission`";

// The answer has one partition.
Result<Answer> Ask(client::Cluster& cluster) {
  kafka::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = "__cluster_metadata";
  request.topics.back().partitions.emplace_back().partition_index = 0;
  auto answer = cluster.CallAny(request);
  if (!answer) return answer;
  KRONIKA_TRY(client::CheckPart(*answer, "the metadata quorum"));
  if (answer->topics.empty() || answer->topics.front().partitions.empty())
    return Fail(ErrorCode::kCorruption, "missing from the broker's response",
                "the metadata quorum");
  KRONIKA_TRY(client::CheckPart(answer->topics.front().partitions.front(), "the metadata quorum"));
  return answer;
}

std::string ListReplicas(const Answer& answer, const std::vector<QuorumReplica>& replicas) {
  std::vector<std::string> out;
  for (const QuorumReplica& replica : replicas) {
    std::string text = fmt::format(R"("id": {})", replica.replica_id);
    if (!replica.replica_directory_id.IsZero())
      text += fmt::format(R"(, "directoryId": "{}")", replica.replica_directory_id.ToString());
    std::vector<std::string> endpoints;
    for (const auto& node : answer.nodes) {
      if (node.node_id != replica.replica_id) continue;
      for (const auto& each : node.listeners)
        endpoints.push_back(fmt::format(R"("{}://{}")", each.name,
                                        HostPort{.host = each.host, .port = each.port}.Describe()));
    }
    if (!endpoints.empty())
      text += fmt::format(R"(, "endpoints": [{}])", fmt::join(endpoints, ", "));
    out.push_back("{" + text + "}");
  }
  return fmt::format("[{}]", fmt::join(out, ", "));
}

void PrintStatus(const std::string& cluster_id, const Answer& answer, const QuorumReplica& leader) {
  const auto& quorum = answer.topics.front().partitions.front();
  const QuorumReplica& last =
      *std::ranges::min_element(quorum.current_voters, {}, &QuorumReplica::log_end_offset);
  const bool timed = leader.last_caught_up_timestamp >= 0 && last.last_caught_up_timestamp >= 0;
  const auto line = [](std::string_view name, const auto& value) {
    PrintLine(fmt::format("{:<24}{}", name, value));
  };
  line("ClusterId:", cluster_id);
  line("LeaderId:", quorum.leader_id);
  line("LeaderEpoch:", quorum.leader_epoch);
  line("HighWatermark:", quorum.high_watermark);
  line("MaxFollowerLag:", leader.log_end_offset - last.log_end_offset);
  line("MaxFollowerLagTimeMs:",
       timed || &last == &leader ? leader.last_caught_up_timestamp - last.last_caught_up_timestamp
                                 : -1);
  line("CurrentVoters:", ListReplicas(answer, quorum.current_voters));
  line("CurrentObservers:", ListReplicas(answer, quorum.observers));
}

void PrintReplication(const Answer::Partition& quorum, const QuorumReplica& leader, bool as_ages) {
  const auto time = [&](std::int64_t ms) {
    if (ms < 0 || !as_ages) return std::to_string(ms);
    return fmt::format("{} ms ago", std::max<std::int64_t>(0, client::WallMilliseconds() - ms));
  };
  PaddedRows rows;
  const auto add = [&](const QuorumReplica& replica, const char* status) {
    rows.push_back({std::to_string(replica.replica_id), replica.replica_directory_id.ToString(),
                    std::to_string(replica.log_end_offset),
                    std::to_string(leader.log_end_offset - replica.log_end_offset),
                    time(replica.last_fetch_timestamp), time(replica.last_caught_up_timestamp),
                    status});
  };
  add(leader, "Leader");
  for (const QuorumReplica& voter : quorum.current_voters) {
    if (&voter != &leader) add(voter, "Follower");
  }
  for (const QuorumReplica& observer : quorum.observers) add(observer, "Observer");
  std::vector<PaddedColumn> columns;
  for (const char* title : {"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp",
                            "LastCaughtUpTimestamp", "Status"})
    columns.push_back({.title = title, .grows = true});
  PrintPadded(columns, rows, "\t", "\t\n");
}

Status Describe(const Arguments& arguments) {
  const bool status = arguments.Has("--status");
  if (status == arguments.Has("--replication")) {
    return BadInput(
        status
            ? "Only one of --status or --replication should be specified with describe sub-command"
            : "One of --status or --replication must be specified with describe sub-command");
  }
  const bool as_ages = arguments.Has("--human-readable");
  if (status && as_ages)
    return BadInput("The option --human-readable is only supported along with --replication");
  KRONIKA_ASSIGN(const auto options, ReadServerOptions(arguments));
  client::Cluster cluster(options);
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  KRONIKA_ASSIGN(const auto answer, Ask(cluster));
  const auto& quorum = answer.topics.front().partitions.front();
  const auto leader =
      std::ranges::find(quorum.current_voters, quorum.leader_id, &QuorumReplica::replica_id);
  if (leader == quorum.current_voters.end())
    return Fail(ErrorCode::kUnavailable, "no voter is the leader", "the metadata quorum");
  if (status) {
    PrintStatus(info.cluster_id, answer, *leader);
  } else {
    PrintReplication(quorum, *leader, as_ages);
  }
  return {};
}

ToolEnd RunQuorum(const Arguments& arguments) {
  KRONIKA_TRY(Require(arguments, {"--bootstrap-server"}));
  const std::string& command = arguments.Text(kPlainWords);
  if (command == "add-controller" || command == "remove-controller")
    return FailTool(fmt::format("{} is not supported: {}", command, kVotersAreChosen));
  if (command != "describe") return Misuse("The sub-command must be: describe");
  const Status described = Describe(arguments);
  return described ? kExitOk : FailTool(TextOf(described.error()));
}

}  // namespace

Tool MetadataQuorumTool() {
  return {.name = "kafka-metadata-quorum",
          .about = "This tool describes kraft metadata quorum status.",
          .options = WithServerOptions({
              {.name = "--status", .help = "With describe: show a summary of the quorum"},
              {.name = "--replication", .help = "With describe: show each broker's replication"},
              {.name = "--human-readable",
               .help = "With --replication: show ages instead of timestamps"},
          }),
          .run = &RunQuorum,
          .refused = {
              kBootstrapController,
              {.name = "--controller-id", .help = kVotersAreChosen},
              {.name = "--controller-directory-id", .help = kVotersAreChosen},
              {.name = "--dry-run", .help = kVotersAreChosen},
              {.name = "--i", .help = kVotersAreChosen},  // -i and -d, short for the first two
              {.name = "--d", .help = kVotersAreChosen},
          }};
}

}  // namespace kronika::cmd

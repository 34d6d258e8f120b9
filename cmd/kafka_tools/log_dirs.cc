// kafka-log-dirs.sh: what lies in the brokers' log directories.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/log_dirs.h"
#include "cmd/kafka_tools/tool.h"
#include "proto/kafka/json.h"

namespace kronika::cmd {
namespace {

using Directory = kafka::DescribeLogDirsResponse::Directory;

std::set<std::string> SplitNames(std::string_view text) {
  std::set<std::string> out;
  for (const std::string_view name : SplitAt(text, ',')) {
    if (!name.empty()) out.emplace(name);
  }
  return out;
}

struct ReplicaOnDisk {
  std::string topic;
  kafka::DescribeLogDirsResponse::Partition told;
};

void Write(kafka::JsonText& json, const Directory& directory, const std::set<std::string>& topics) {
  std::vector<ReplicaOnDisk> replicas;
  for (const auto& topic : directory.topics) {
    if (!topics.empty() && !topics.contains(topic.name)) continue;
    for (const auto& partition : topic.partitions) replicas.push_back({topic.name, partition});
  }
  ArrangeAsJava(replicas, kJavaCapacity, [](const ReplicaOnDisk& replica) {
    return JavaHashOf(replica.topic, replica.told.partition_index);
  });
  json.BeginObject();
  json.Key("partitions");
  json.BeginArray();
  for (const ReplicaOnDisk& replica : replicas) {
    json.BeginObject();
    AddField(json, "partition", fmt::format("{}-{}", replica.topic, replica.told.partition_index));
    AddField(json, "size", replica.told.partition_size);
    AddField(json, "offsetLag", replica.told.offset_lag);
    AddField(json, "isFuture", replica.told.is_future_key);
    json.EndObject();
  }
  json.EndArray();
  json.Key("error");
  if (directory.error_code == kafka::KafkaError::kNone) {
    json.Null();
  } else if (directory.error_code == kafka::KafkaError::kKafkaStorageError) {
    json.Value(std::string_view("org.apache.kafka.common.errors.KafkaStorageException"));
  } else if (directory.error_code == kafka::KafkaError::kRequestTimedOut) {
    json.Value(std::string_view("org.apache.kafka.common.errors.TimeoutException"));
  } else {
    json.Value(directory.error_code);
  }
  AddField(json, "logDir", directory.log_dir);
  json.EndObject();
}

ToolEnd RunLogDirs(const Arguments& arguments) {
  KRONIKA_TRY(Require(arguments, {"--bootstrap-server", "--describe"}));
  const auto options = ReadServerOptions(arguments);
  if (!options) return FailTool(options.error().Describe());
  client::Cluster cluster(*options);
  const auto info = cluster.DescribeBrokers();
  if (!info) return FailTool(info.error().Describe());
  std::vector<std::int32_t> all, asked, missing;
  for (const auto& broker : info->brokers) all.push_back(broker.id);
  for (const auto& name : SplitNames(arguments.Text("--broker-list"))) {
    const auto number = ParseNumbers(name);
    if (!number) return FailTool(fmt::format("For input string: \"{}\"", name));
    const bool known = std::ranges::find(all, number->front()) != all.end();
    (known ? asked : missing).push_back(number->front());
  }
  if (!missing.empty()) {
    return FailTool(
        fmt::format("ERROR: The given brokers do not exist from --broker-list: {}. Current "
                    "existent brokers: {}",
                    JoinNumbers(missing), JoinNumbers(all)));
  }
  if (asked.empty()) asked = all;
  std::ranges::sort(asked);
  PrintLine("Querying brokers for log directories information");
  const auto topics = SplitNames(arguments.Text("--topic-list"));
  kafka::JsonText json;
  json.BeginObject();
  json.Key("brokers");
  json.BeginArray();
  for (const std::int32_t broker : asked) {
    auto directories = AskForLogDirs(cluster, broker);
    if (!directories) return FailTool(directories.error().Describe());
    ArrangeAsJava(*directories, directories->size(),
                  [](const Directory& each) { return JavaHashOf(each.log_dir); });
    json.BeginObject();
    AddField(json, "broker", broker);
    json.Key("logDirs");
    json.BeginArray();
    for (const auto& directory : *directories) Write(json, directory, topics);
    json.EndArray();
    json.EndObject();
  }
  json.EndArray();
  AddField(json, "version", 1);
  json.EndObject();
  PrintLine("Received log directory information from brokers " + JoinNumbers(asked));
  PrintLine(json.Take());
  return kExitOk;
}

}  // namespace

Result<std::vector<Directory>> AskForLogDirs(client::Cluster& cluster, std::int32_t broker) {
  kafka::DescribeLogDirsRequest request;
  request.topics = std::nullopt;
  KRONIKA_ASSIGN(auto answer, cluster.CallAt(broker, request));
  if (answer.error_code != kafka::KafkaError::kNone)
    return std::unexpected(client::FromKafka(answer.error_code, "log directories"));
  return std::move(answer.results);
}

Tool LogDirsTool() {
  return {
      .name = "kafka-log-dirs",
      .about = "This tool helps to query log directory usage on the specified brokers.",
      .options = WithServerOptions(
          {{.name = "--describe", .help = "Describe the log directories; required"},
           {.name = "--topic-list", .value = "topics", .help = "Comma-separated list to include"},
           {.name = "--broker-list",
            .value = "ids",
            .help = "Comma-separated list of brokers to include"}}),
      .run = &RunLogDirs};
}

}  // namespace kronika::cmd

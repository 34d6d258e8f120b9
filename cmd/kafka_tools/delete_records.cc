// kafka-delete-records.sh: partitions begin at later offsets.
#include <fmt/format.h>

#include <map>

#include "client/admin/trim.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/partition_list.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

ToolEnd RunDeleteRecords(const Arguments& arguments) {
  KRONIKA_TRY(Require(arguments, {"--bootstrap-server", "--offset-json-file"}));
  const auto options = ReadServerOptions(arguments);
  if (!options) return FailTool(options.error().Describe());
  auto listed = ReadPartitionList(arguments.Text("--offset-json-file"), true);
  if (!listed) return FailTool(listed.error().text);
  client::Cluster cluster(*options);
  if (const auto reached = cluster.DescribeBrokers(); !reached)
    return FailTool(TextOf(reached.error()));
  PrintLine("Executing records delete operation");
  std::map<std::string, std::map<std::int32_t, std::int64_t>> before;
  for (const auto& each : *listed) before[each.topic][each.partition] = each.offset;
  std::map<std::string, std::map<std::int32_t, client::Trimmed>> trimmed;
  for (const auto& [topic, partitions] : before) {
    trimmed[topic] = client::TrimPartitions(cluster, topic, partitions, cluster.RequestDeadline());
  }
  PrintLine("Records delete operation completed:");
  ArrangeAsJava(*listed, kJavaCapacity,
                [](const auto& each) { return JavaHashOf(each.topic, each.partition); });
  bool denied = false;
  for (const auto& each : *listed) {
    const client::Trimmed& told = trimmed[each.topic][each.partition];
    denied = denied || told.denied;
    const std::string name = fmt::format("partition: {}-{}", each.topic, each.partition);
    PrintLine(told.error.empty() ? fmt::format("{}\tlow_watermark: {}", name, told.start)
                                 : fmt::format("{}\terror: {}", name, told.error));
  }
  return denied ? kExitError : kExitOk;
}

}  // namespace

Tool DeleteRecordsTool() {
  return {
      .name = "kafka-delete-records",
      .about =
          "This tool helps to delete records of the given partitions down to the specified "
          "offset.",
      .options = WithServerOptions(
          {{.name = "--offset-json-file",
            .value = "file",
            .help = "The first offset that stays, for each partition: {\"partitions\": "
                    "[{\"topic\": \"foo\", \"partition\": 1, \"offset\": 1}], \"version\": 1}"}}),
      .run = &RunDeleteRecords};
}

}  // namespace kronika::cmd

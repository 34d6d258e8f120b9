// See topic_create.h.
#include "cmd/kronika/topic/topic_create.h"

#include <algorithm>
#include <cstdio>

#include "base/plural.h"
#include "client/admin/admin.h"
#include "client/admin/features.h"
#include "client/admin/topic_changes.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/units.h"

namespace kronika::cmd {
namespace {

using client::Cluster;

// Kafka goes on with one replica of two; a Raft group does not.
void TellOfTwoReplicas(Cluster& cluster) {
  const auto versions = client::DescribeVersions(cluster);
  const auto ours = [](const client::BrokerVersion& each) { return each.known > 0; };
  if (versions && std::ranges::none_of(*versions, ours)) return;
  std::fputs(
      "kronika: note: replication factor 2 does not tolerate a broker failure, because a Kronika "
      "partition needs a majority of its replicas; use 3 to tolerate one\n",
      stderr);
}

// A value without its option must not leave the topic before it created without that value.
Status CheckForStrayValues(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (names.size() > 1 && name.contains('=')) {
      return Fail(ErrorCode::kInvalidArgument,
                  "'" + name + "' is not a topic name; put --config before each config");
    }
    const bool is_number = !name.empty() && name.find_first_not_of("0123456789") == name.npos;
    if (is_number && &name != &names.front()) {
      return Fail(ErrorCode::kInvalidArgument,
                  "unexpected number '" + name + "'; did you mean --partitions " + name +
                      "? To create a topic with this name, use a separate command");
    }
  }
  return {};
}

int MakeTopic(Cluster& cluster, const client::NewTopic& topic, bool may_exist, Format format,
              Table& table) {
  const Status made = client::CreateTopic(cluster, topic);
  if (!made && (made.error().code != ErrorCode::kAlreadyExists || !may_exist))
    return OperationError(made.error());
  const std::string result = !made ? "exists" : topic.dry_run ? "would be made" : "made";
  std::string sentence =
      made ? "would be created; nothing was changed" : "exists; nothing was changed";
  std::int64_t replicas = topic.replication_factor;
  if (!topic.dry_run) {
    const auto info = cluster.AwaitLeaders(topic.name, cluster.RequestDeadline());
    // CREATE does not include the permission to describe a topic.
    if (!info && !client::IsDenied(info)) return OperationError(info.error());
    sentence = made ? "created" : "already exists";
    if (info) {
      replicas = std::ssize(info->partitions.front().replicas);
      sentence += " with " + Plural(info->partitions.size(), "partition") +
                  " and replication factor " + std::to_string(replicas);
    }
  }
  table.Add({topic.name, result});
  if (ForPeople(format)) PrintOutcome(format, "topic " + topic.name + " " + sentence, table);
  if (made && replicas == 2) TellOfTwoReplicas(cluster);
  return kExitOk;
}

}  // namespace

int RunTopicCreate(const Arguments& arguments) {
  auto setup = ReadClientSetup(arguments);
  if (!setup) return UsageError(setup.error());
  auto partitions = ReadNumber(arguments, "--partitions", {.first = -1, .last = 100'000});
  if (!partitions) return UsageError(partitions.error());
  auto replicas = ReadNumber(arguments, "--replication-factor", {.first = -1, .last = 100});
  if (!replicas) return UsageError(replicas.error());
  for (const auto& [option, number] :
       {std::pair{"--partitions", *partitions}, {"--replication-factor", *replicas}}) {
    if (number != 0) continue;
    return UsageError({ErrorCode::kInvalidArgument,
                       "must be 1 or more, or -1 for the cluster's default", option});
  }
  const auto& names = arguments.List("TOPIC");
  if (const Status checked = CheckForStrayValues(names); !checked)
    return UsageError(checked.error());
  client::NewTopic topic{.name = {},
                         .partitions = static_cast<std::int32_t>(*partitions),
                         .replication_factor = static_cast<std::int16_t>(*replicas),
                         .dry_run = arguments.Has("--dry-run")};
  for (const auto& config : arguments.List("--config")) {
    auto pair = SplitPair(config, '=');
    if (!pair) return UsageError(pair.error());
    const auto same = [&](const auto& other) { return other.first == pair->first; };
    if (std::ranges::any_of(topic.configs, same)) {
      return UsageError(
          {ErrorCode::kInvalidArgument, "'" + pair->first + "' is given twice", "--config"});
    }
    topic.configs.emplace_back(pair->first, ExpandUnits(pair->first, pair->second));
  }
  setup->options.missing_patience = setup->options.request_timeout;  // it is there by then
  Cluster cluster(setup->options);
  Table table({{"NAME", "name"}, {"RESULT", "result"}});
  int code = kExitOk;
  for (const auto& name : names) {
    topic.name = name;
    code = std::max(
        code, MakeTopic(cluster, topic, arguments.Has("--if-not-exists"), setup->format, table));
  }
  if (!ForPeople(setup->format) && !table.empty()) Print(setup->format, table);
  return code;
}

}  // namespace kronika::cmd

// See topic_describe.h.
#include "cmd/kronika/topic/topic_describe.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/plural.h"
#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "client/replica_survey.h"
#include "cmd/cli/name_filter.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/watch.h"

namespace kronika::cmd {
namespace {

using client::Cluster;
using client::PartitionInfo;
using client::PartitionSurvey;
using client::TopicInfo;

struct Standing {
  bool led = false;
  std::int64_t replicas = 0;  // without those that a move is adding
  std::int64_t in_sync = 0;
  std::int64_t in_sync_min = 0;
};

struct Filter {
  Option option;
  bool (*takes)(const Standing& partition);
};
constexpr Filter kFilters[] = {
    {{.name = "--under-replicated-partitions",
      .help = "Only partitions with a replica that is not in sync"},
     [](const Standing& is) { return is.in_sync < is.replicas; }},
    {{.name = "--under-min-isr-partitions",
      .help = "Only partitions with fewer in-sync replicas than min.insync.replicas"},
     [](const Standing& is) { return !is.led || is.in_sync < is.in_sync_min; }},
    {{.name = "--at-min-isr-partitions",
      .help = "Only partitions with exactly min.insync.replicas in sync"},
     [](const Standing& is) { return is.in_sync == is.in_sync_min; }},
    {{.name = "--unavailable-partitions", .help = "Only partitions without a leader"},
     [](const Standing& is) { return !is.led; }}};

bool HasFilter(const Arguments& arguments) {
  return std::ranges::any_of(kFilters,
                             [&](const Filter& each) { return arguments.Has(each.option.name); });
}

bool NamesOneTopic(const Arguments& arguments) {
  return arguments.List("TOPIC").size() == 1 && !arguments.Has("--regex");
}

Result<std::vector<TopicInfo>> FindTopics(const Arguments& arguments, Cluster& cluster,
                                          const NameFilter& named) {
  if (arguments.Has("TOPIC") && !arguments.Has("--regex")) {
    std::vector<TopicInfo> out;
    for (const auto& name : arguments.List("TOPIC")) {
      KRONIKA_ASSIGN(auto topic, cluster.DescribeTopic(name));
      if (std::ranges::count(out, name, &TopicInfo::name) == 0) out.push_back(std::move(topic));
    }
    return out;
  }
  KRONIKA_ASSIGN(auto info, cluster.Describe(std::nullopt));
  const bool internal = arguments.Has("--internal") || HasFilter(arguments);
  std::erase_if(info.topics, [&](const TopicInfo& topic) {
    return (topic.internal && !internal) || !named(topic.name);
  });
  return std::move(info.topics);
}

std::string Cell(const std::optional<std::int64_t>& number) {
  return number ? std::to_string(*number) : "";
}

// Of the largest replica that told it.
std::optional<std::int64_t> SizeOf(const PartitionSurvey& survey) {
  std::optional<std::int64_t> out;
  for (const auto& [broker, bytes] : survey.bytes) out = std::max(out.value_or(0), bytes);
  return out;
}

struct Slowest {
  std::optional<std::int64_t> broker;  // none: all are level
  std::optional<std::int64_t> lag;     // none: that broker, or the leader, does not tell
};

Slowest SlowestOf(const PartitionInfo& partition, const PartitionSurvey& survey) {
  if (!survey.end) return {};
  Slowest out{.lag = 0};
  for (const auto broker : partition.replicas) {
    if (broker == partition.leader) continue;
    const auto told = survey.follower_ends.find(broker);
    if (told == survey.follower_ends.end()) return {.broker = broker};
    if (const auto lag = *survey.end - told->second; lag > out.lag) out = {broker, lag};
  }
  return out;
}

Table PartitionTable(bool with_topic, ShownIn tiers) {
  std::vector<Column> columns{{"PARTITION", "partition", CellKind::kNumber},
                              {"LEADER", "leader", CellKind::kNumber},
                              {"EPOCH", "leader_epoch", CellKind::kNumber},
                              {"REPLICAS", "replicas", CellKind::kNumbers},
                              {"ISR", "isr", CellKind::kNumbers},
                              {"OFFLINE", "offline", CellKind::kNumbers},
                              {"LOG-START", "log_start_offset", CellKind::kNumber},
                              {"END", "end_offset", CellKind::kNumber},
                              {"LSO", "last_stable_offset", CellKind::kNumber},
                              {"SIZE", "size_bytes", CellKind::kBytes},
                              {"LAG-OF-SLOWEST", "lag_of_slowest", CellKind::kNumber},
                              {"SLOWEST", "slowest", CellKind::kNumber, ShownIn::kWide},
                              {"IN-BUCKET", "remote_bytes", CellKind::kBytes, tiers},
                              {"PENDING", "pending_bytes", CellKind::kBytes, tiers}};
  if (with_topic) columns.insert(columns.begin(), Column{"TOPIC", "topic"});
  return Table(std::move(columns));
}

class Description {
 public:
  Description(const Arguments& arguments, Cluster& cluster, std::vector<TopicInfo> topics)
      : arguments_(arguments), cluster_(cluster), topics_(std::move(topics)) {}

  Status Gather() {
    if (auto moves = client::ListMoves(cluster_)) moves_ = std::move(*moves);
    if (filtered_ && !topics_.empty()) KRONIKA_TRY(DropUntroubledTopics());
    for (const auto& topic : topics_) {
      KRONIKA_ASSIGN(configs_[topic.name],
                     client::DescribeConfigs(cluster_, client::ConfigOwner::Topic(topic.name)));
    }
    survey_ = client::SurveyReplicas(cluster_, topics_);
    return {};
  }

  void PrintForPeople(Format format) const {
    if (filtered_) {
      Table table = PartitionTable(true, ShownIn::kWide);
      for (const auto& topic : topics_) AddPartitions(table, topic, true);
      if (!table.empty()) return Print(format, table);
      std::fputs("kronika: no partition matches\n", stderr);
      return;
    }
    if (topics_.empty()) std::fputs("kronika: no topic matches\n", stderr);
    for (const auto& topic : topics_) {
      if (&topic != &topics_.front()) PrintLine("");
      PrintLine("topic " + topic.name + (topic.id.IsZero() ? "" : ", id " + topic.id.ToString()) +
                "\n");
      PrintLine(Summary(topic).ToText(format));
      PrintConfigs(topic, format);
      Print(format, Partitions(topic));
    }
  }

  void PrintForPrograms(Format format) const {
    kafka::JsonText json;
    if (!NamesOneTopic(arguments_)) json.BeginArray();
    for (const auto& topic : topics_) {
      json.BeginObject();
      AddField(json, "name", topic.name);
      AddField(json, "id", topic.id);
      Summary(topic).AddFields(json, 0);
      AddField(json, "configs", Configs(topic, !arguments_.Has("--no-defaults")));
      AddField(json, "partitions", Partitions(topic));
      json.EndObject();
    }
    if (!NamesOneTopic(arguments_)) json.EndArray();
    PrintDocument(format, json.Take());
  }

 private:
  Status DropUntroubledTopics() {
    std::vector<std::string> names;
    for (const auto& topic : topics_) names.push_back(topic.name);
    KRONIKA_ASSIGN(in_sync_min_, client::DescribeMinInSync(cluster_, names));
    if (NamesOneTopic(arguments_)) return {};
    std::erase_if(topics_, [this](const TopicInfo& topic) {
      return std::ranges::none_of(topic.partitions,
                                  [&](const auto& each) { return IsShown(topic, each); });
    });
    return {};
  }

  std::int64_t ReplicasOf(const TopicInfo& topic, const PartitionInfo& partition) const {
    const auto move = moves_.find({topic.name, partition.index});
    return std::ranges::count_if(partition.replicas, [&](std::int32_t broker) {
      // During a move of the balancer, Metadata has only the old or only the new replicas.
      return move == moves_.end() || partition.replicas.size() < move->second.replicas.size() ||
             std::ranges::count(move->second.adding, broker) == 0;
    });
  }

  bool IsShown(const TopicInfo& topic, const PartitionInfo& partition) const {
    if (!filtered_) return true;
    const auto least = in_sync_min_.find(topic.name);
    const Standing standing{.led = cluster_.brokers().contains(partition.leader),
                            .replicas = ReplicasOf(topic, partition),
                            .in_sync = std::ssize(partition.in_sync),
                            .in_sync_min = least == in_sync_min_.end() ? 1 : least->second};
    return std::ranges::any_of(kFilters, [&](const Filter& each) {
      return arguments_.Has(each.option.name) && each.takes(standing);
    });
  }

  void AddPartitions(Table& table, const TopicInfo& topic, bool with_topic) const {
    for (const auto& each : topic.partitions) {
      if (!IsShown(topic, each)) continue;
      const PartitionSurvey& survey = survey_.at({topic.name, each.index});
      const Slowest slowest = SlowestOf(each, survey);
      std::vector<std::string> row{
          Cell(each.index),           Cell(each.leader),         Cell(each.leader_epoch),
          JoinNumbers(each.replicas), JoinNumbers(each.in_sync), JoinNumbers(each.offline),
          Cell(survey.start),         Cell(survey.end),          Cell(survey.stable),
          Cell(SizeOf(survey)),       Cell(slowest.lag),         Cell(slowest.broker),
          Cell(survey.remote_bytes),  Cell(survey.pending_bytes)};
      if (with_topic) row.insert(row.begin(), topic.name);
      table.Add(std::move(row));
    }
  }

  ShownIn TiersShownIn(const TopicInfo& topic) const {
    const bool tiered = std::ranges::any_of(topic.partitions, [&](const PartitionInfo& each) {
      return survey_.at({topic.name, each.index}).remote_bytes.has_value();
    });
    return tiered ? ShownIn::kAll : ShownIn::kWide;
  }

  // None unless every leader has answered. While tiering ends, only some of them have objects.
  std::optional<std::int64_t> RemoteBytesOf(const TopicInfo& topic) const {
    std::optional<std::int64_t> sum;
    for (const auto& each : topic.partitions) {
      const auto& survey = survey_.at({topic.name, each.index});
      if (!survey.bytes.contains(each.leader)) return std::nullopt;
      if (survey.remote_bytes) sum = sum.value_or(0) + *survey.remote_bytes;
    }
    return sum;
  }

  Table Partitions(const TopicInfo& topic) const {
    Table table = PartitionTable(false, TiersShownIn(topic));
    AddPartitions(table, topic, false);
    return table;
  }

  // On a terminal the defaults would push the summary off the screen.
  void PrintConfigs(const TopicInfo& topic, Format format) const {
    const bool with_defaults = !arguments_.Has("--no-defaults");
    if (!with_defaults || arguments_.Has("--all") || format == Format::kWide ||
        isatty(STDOUT_FILENO) != 1)
      return PrintLine(Configs(topic, with_defaults).ToText(format));
    if (const Table set = Configs(topic, false); !set.empty()) Print(format, set);
    const auto defaults =
        std::ranges::count_if(configs_.at(topic.name), &client::ConfigInfo::is_default);
    PrintLine("(--all adds " + Plural(defaults, "config") + " with default values)\n");
  }

  Table Configs(const TopicInfo& topic, bool with_defaults) const {
    Table table({{"KEY", "key"}, {"VALUE", "value"}, {"SOURCE", "source"}});
    for (const auto& each : configs_.at(topic.name)) {
      if (with_defaults || !each.is_default()) table.Add({each.name, each.value, each.source});
    }
    return table;
  }

  Table Summary(const TopicInfo& topic) const {
    const auto config = [&configs = configs_.at(topic.name)](const std::string& name) {
      const auto found = std::ranges::find(configs, name, &client::ConfigInfo::name);
      return found == configs.end() ? "" : found->value;
    };
    std::int64_t size = 0, all_replicas = 0, replicas = 0;
    bool complete = true;
    for (const auto& each : topic.partitions) {
      const PartitionSurvey& survey = survey_.at({topic.name, each.index});
      complete = complete && !survey.bytes.empty();
      size += SizeOf(survey).value_or(0);
      for (const auto& [broker, bytes] : survey.bytes) all_replicas += bytes;
      replicas = std::max(replicas, ReplicasOf(topic, each));
    }
    // Scripts find the table of partitions by the line that begins with PARTITION.
    Table table({{"SIZE", "size_bytes", CellKind::kBytes},
                 {"PARTITIONS", "partition_count", CellKind::kNumber},
                 {"REPLICAS", "replicas", CellKind::kNumber},
                 {"MIN-ISR", "min_isr", CellKind::kNumber},
                 {"CLEANUP", "cleanup_policy"},
                 {"RETENTION-MS", "retention_ms", CellKind::kNumber},
                 {"RETENTION-BYTES", "retention_bytes", CellKind::kNumber},
                 {"SIZE-OF-REPLICAS", "size_of_replicas_bytes", CellKind::kBytes, ShownIn::kWide},
                 {"IN-BUCKET", "remote_bytes", CellKind::kBytes, TiersShownIn(topic)}});
    table.Add({complete ? Cell(size) : "", Cell(std::ssize(topic.partitions)), Cell(replicas),
               config("min.insync.replicas"), config("cleanup.policy"), config("retention.ms"),
               config("retention.bytes"), Cell(all_replicas), Cell(RemoteBytesOf(topic))});
    return table;
  }

  const Arguments& arguments_;
  const bool filtered_ = HasFilter(arguments_);
  Cluster& cluster_;
  std::vector<TopicInfo> topics_;
  std::map<client::PartitionName, client::MoveUnderWay> moves_;
  std::map<std::string, std::int32_t> in_sync_min_;
  std::map<std::string, std::vector<client::ConfigInfo>> configs_;
  client::Survey survey_;
};

int TopicDescribe(const Arguments& arguments, Cluster& cluster, Format format) {
  const auto named = ReadNameFilter(arguments, "TOPIC");
  if (!named) return UsageError(named.error());
  auto topics = FindTopics(arguments, cluster, *named);
  if (!topics) return OperationError(topics.error());
  Description description(arguments, cluster, std::move(*topics));
  if (const Status gathered = description.Gather(); !gathered)
    return OperationError(gathered.error());
  if (ForPeople(format)) {
    description.PrintForPeople(format);
  } else {
    description.PrintForPrograms(format);
  }
  return kExitOk;
}

}  // namespace

Command TopicDescribeCommand() {
  std::vector<Option> options{
      {.name = "TOPIC", .help = "Topics to describe; defaults to all", .repeated = true},
      kRegexOption,
      {.name = "--internal",
       .help = "Include internal topics; the partition filters always include them"},
      {.name = "--no-defaults", .help = "Omit configs that have their built-in default"},
      {.name = "--all", .help = "Include those configs on a terminal too"},
      kWatchOption};
  for (const auto& filter : kFilters) options.push_back(filter.option);
  return {.noun = "topic",
          .verb = "describe",
          .help = "Show the size, configs and partitions of topics",
          .options = WithClientOptions(std::move(options)),
          .run = &Watched<TopicDescribe>};
}

}  // namespace kronika::cmd

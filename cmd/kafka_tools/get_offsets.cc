// kafka-get-offsets.sh: offsets of partitions by time.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "client/admin/admin.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/kafka_tools/matching_topics.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {
namespace {

// Partitions of the topics that `pattern` means; [first, end) of them.
struct Rule {
  std::string pattern;
  std::int64_t first = 0;
  std::int64_t end = INT64_MAX;
};

// "topic1:1", "topic2:0-3", "topic3", "topic4:5-", ":-3".
std::expected<Rule, std::string> ParseRule(std::string_view text) {
  const auto colon = text.find(':');
  Rule out{.pattern = std::string(text.substr(0, colon))};
  if (out.pattern.empty()) out.pattern = ".*";
  if (colon == std::string_view::npos) return out;
  const std::string_view range = text.substr(colon + 1);
  const auto hyphen = range.find('-');
  const std::string_view first = range.substr(0, hyphen);
  const auto begin = ParseWhole<std::int32_t>(first);
  if (!first.empty() && !begin) {
    return std::unexpected(fmt::format("Invalid rule specification: {}", text));
  }
  out.first = begin.value_or(0);
  if (hyphen == std::string_view::npos) {
    if (begin) out.end = out.first + 1;
    return out;
  }
  const std::string_view last = range.substr(hyphen + 1);
  const auto end = ParseWhole<std::int32_t>(last);
  if (!last.empty() && !end)
    return std::unexpected(fmt::format("Invalid rule specification: {}", text));
  if (end) out.end = *end;
  return out;
}

std::expected<std::vector<Rule>, std::string> ReadRules(const Arguments& arguments) {
  std::vector<Rule> out;
  if (arguments.Has("--topic-partitions")) {
    if (arguments.Has("--topic") || arguments.Has("--partitions"))
      return std::unexpected("--topic-partitions cannot be used with --topic or --partitions");
    for (const std::string_view word : SplitAt(arguments.Text("--topic-partitions"), ',')) {
      KRONIKA_ASSIGN(auto rule, ParseRule(word));
      out.push_back(std::move(rule));
    }
    return out;
  }
  const std::string& topic = arguments.Text("--topic");
  const std::string pattern = topic.empty() ? ".*" : topic;
  const auto partitions = SplitAt(arguments.Text("--partitions"), ',');
  if (partitions.empty()) return std::vector{Rule{.pattern = pattern}};
  for (const std::string_view word : partitions) {
    const auto number = ParseWhole<std::int32_t>(word);
    if (!number) {
      return std::unexpected(
          "--partitions expects a comma separated list of numeric partition ids, but received: " +
          arguments.Text("--partitions"));
    }
    out.push_back({.pattern = pattern, .first = *number, .end = std::int64_t{*number} + 1});
  }
  return out;
}

std::expected<std::int64_t, std::string> ReadTime(const std::string& text) {
  static const std::map<std::string_view, std::int64_t> kNamed = {{"", -1},
                                                                  {"latest", -1},
                                                                  {"earliest", -2},
                                                                  {"max-timestamp", -3},
                                                                  {"earliest-local", -4},
                                                                  {"latest-tiered", -5},
                                                                  {"earliest-pending-upload", -6}};
  if (const auto named = kNamed.find(text); named != kNamed.end()) return named->second;
  if (const auto time = ParseWhole<std::int64_t>(text)) return *time;
  return std::unexpected(fmt::format(
      "Malformed time argument {}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp "
      "/ -4 or earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a "
      "specified long format timestamp",
      text));
}

// The partitions of each topic that a rule names.
using Chosen = std::map<std::string, std::vector<std::int32_t>>;

Result<Chosen> Choose(client::Cluster& cluster, const std::vector<Rule>& rules,
                      bool with_internal) {
  std::vector<std::regex> patterns;
  for (const Rule& rule : rules) {
    KRONIKA_ASSIGN(auto pattern, CompileTopicPattern(rule.pattern));
    patterns.push_back(std::move(pattern));
  }
  KRONIKA_ASSIGN(const auto topics, MatchingTopics(cluster, std::nullopt, with_internal));
  Chosen out;
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const Rule& rule = rules[i];
    for (const auto& topic : topics) {
      if (!std::regex_match(topic.name, patterns[i])) continue;
      for (const auto& partition : topic.partitions) {
        auto& chosen = out[topic.name];
        const bool wanted = partition.index >= rule.first && partition.index < rule.end;
        if (wanted && std::ranges::find(chosen, partition.index) == chosen.end())
          chosen.push_back(partition.index);
      }
    }
  }
  std::erase_if(out, [](const auto& topic) { return topic.second.empty(); });
  return out;
}

int FailOffsetsQuery(std::string_view why) {
  return FailTool(fmt::format("Error occurred: {}", why));
}

ToolEnd RunGetOffsets(const Arguments& arguments) {
  KRONIKA_TRY(Require(arguments, {"--bootstrap-server"}));
  const auto options = ReadServerOptions(arguments);
  if (!options) return FailOffsetsQuery(options.error().Describe());
  const auto rules = ReadRules(arguments);
  if (!rules) return FailOffsetsQuery(rules.error());
  const auto time = ReadTime(arguments.Text("--time"));
  if (!time) return FailOffsetsQuery(time.error());
  client::Cluster cluster(*options);
  const auto chosen = Choose(cluster, *rules, !arguments.Has("--exclude-internal-topics"));
  if (!chosen) return FailOffsetsQuery(TextOf(chosen.error()));
  if (chosen->empty())
    return FailOffsetsQuery("Could not match any topic-partitions with the specified filters");
  std::map<std::string, std::string> lines;  // by "topic-partition", as Kafka sorts them
  for (const auto& [topic, partitions] : *chosen) {
    const auto known = client::ListKnownOffsets(cluster, topic, *time, cluster.RequestDeadline());
    if (known.denied()) return FailTool(known.error->Describe());
    for (const std::int32_t partition : partitions) {
      const std::string name = fmt::format("{}-{}", topic, partition);
      const auto found = known.offsets.find(partition);
      if (found == known.offsets.end()) {
        FailTool(fmt::format("Skip getting offsets for topic-partition {} due to error: {}", name,
                             known.error ? known.error->text : "not reported by the broker"));
      } else if (found->second >= 0) {
        lines[name] = fmt::format("{}:{}:{}", topic, partition, found->second);
      }
    }
  }
  for (const auto& [name, line] : lines) PrintLine(line);
  return kExitOk;
}

}  // namespace

Tool GetOffsetsTool() {
  return {.name = "kafka-get-offsets",
          .about = "An interactive shell for getting topic-partition offsets.",
          .options = WithServerOptions(
              {{.name = "--topic", .value = "topic", .help = "A name or a regular expression"},
               {.name = "--partitions", .value = "ids", .help = "Comma-separated list to include"},
               {.name = "--topic-partitions",
                .value = "topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3",
                .help = "Topics with partition ranges; the end of a range is exclusive"},
               {.name = "--time",
                .value = "time",
                .help = "Milliseconds since 1970, or -1 latest, -2 earliest, -3 max-timestamp, -4 "
                        "earliest-local, -5 latest-tiered"},
               {.name = "--exclude-internal-topics", .help = "Exclude internal topics"},
               {.name = "--offsets", .value = "count", .help = "Ignored, as in Kafka 2"}}),
          .run = &RunGetOffsets,
          .former = {kBrokerList}};
}

}  // namespace kronika::cmd

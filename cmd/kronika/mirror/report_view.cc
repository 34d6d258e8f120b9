// See report_view.h.
#include "cmd/kronika/mirror/report_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "cmd/cli/terminal/printable.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::cmd::mirrors {
namespace {

using broker::MirrorLinkReport;
using broker::MirrorPartitionReport;
using broker::MirrorTopicReport;

constexpr std::size_t kProblemLinesMax = 20;

std::int64_t PartitionLag(const MirrorPartitionReport& partition) {
  if (partition.ended) return 0;
  if (partition.source_end < 0 || partition.copied_end < 0) return -1;
  return std::max<std::int64_t>(0, partition.source_end - partition.copied_end);
}

std::string KnownText(std::int64_t number) {
  return number < 0 ? "unknown" : std::to_string(number);
}

void AddTextOrNull(kafka::JsonText& json, std::string_view key, std::string_view text) {
  json.Key(key);
  text.empty() ? json.Null() : json.Value(text);
}

void WriteTopic(kafka::JsonText& json, const MirrorTopicReport& topic) {
  json.BeginObject();
  AddField(json, "name", topic.name);
  AddField(json, "state", metadata::NameOf(topic.mirror.state));
  AddField(json, "id_adopted", topic.id == topic.mirror.source_topic);
  AddKnown(json, "lag_records", LagOf({&topic, 1}).records);
  json.Key("partitions");
  json.BeginArray();
  for (std::int32_t number = 0; const auto& partition : topic.partitions) {
    json.BeginObject();
    AddField(json, "partition", number++);
    AddKnown(json, "leader", partition.leader);
    AddKnown(json, "copied_end", partition.copied_end);
    AddKnown(json, "source_end", partition.source_end);
    AddSeconds(json, "source_end_age_seconds", partition.source_end_age_ms);
    AddKnown(json, "lag_records", PartitionLag(partition));
    AddSeconds(json, "lag_seconds", partition.lag_ms);
    AddField(json, "lost_records", partition.lost_records);
    AddField(json, "ended", partition.ended);
    AddTextOrNull(json, "stopped", broker::NameOf(partition.stop));
    AddTextOrNull(json, "problem", partition.problem);
    json.EndObject();
  }
  json.EndArray();
  json.EndObject();
}

void WriteLink(kafka::JsonText& json, const MirrorLinkReport& link, std::int64_t now_ms) {
  json.BeginObject();
  AddField(json, "name", link.link.name);
  AddField(json, "state", metadata::NameOf(link.link.state));
  AddField(json, "source", fmt::format("{}", fmt::join(link.link.bootstrap, ",")));
  AddField(json, "source_cluster_id", link.link.source_cluster);
  AddKnown(json, "lag_records", link.lag_records);
  AddSeconds(json, "lag_seconds", link.lag_ms);
  AddField(json, "bytes_per_second", link.bytes_per_second);
  AddField(json, "throttled", link.throttled);
  AddSeconds(json, "seconds_left", link.time_left_ms);
  AddField(json, "groups", link.progress.groups);
  AddSeconds(json, "offsets_age_seconds", OffsetsAgeMs(link, now_ms));
  AddList(json, "problems", ListProblems(link));
  AddList(json, "notes", link.progress.notes);
  json.Key("late_records");
  json.BeginArray();
  for (const broker::LateRecords& late : link.progress.late) {
    json.BeginObject();
    AddField(json, "topic", late.topic);
    AddField(json, "partition", late.partition);
    AddField(json, "from", late.from);
    AddField(json, "to", late.to);
    json.EndObject();
  }
  json.EndArray();
  json.Key("topics");
  json.BeginArray();
  for (const MirrorTopicReport& topic : link.topics) WriteTopic(json, topic);
  json.EndArray();
  json.EndObject();
}

Table TopicsTable(const MirrorLinkReport& link) {
  Table table({{"TOPIC"}, {"STATE"}, {"PARTITIONS"}, {"LAG"}, {"TOPIC-ID"}});
  for (const MirrorTopicReport& topic : link.topics) {
    table.Add({topic.name, std::string(metadata::NameOf(topic.mirror.state)),
               std::to_string(topic.partitions.size()), KnownText(LagOf({&topic, 1}).records),
               topic.id == topic.mirror.source_topic ? "same" : "new"});
  }
  return table;
}

std::string_view PartitionState(const MirrorTopicReport& topic,
                                const MirrorPartitionReport& partition) {
  if (partition.leader < 0) return "unknown";
  if (!StillMirrors(topic))
    return partition.ended ? metadata::NameOf(topic.mirror.state) : "ending";
  return partition.stop == broker::MirrorStop::kNone ? "mirroring" : "stopped";
}

Table PartitionsTable(const MirrorLinkReport& link) {
  Table table({{"TOPIC"},
               {"PARTITION"},
               {"STATE"},
               {"LEADER"},
               {"COPIED-END"},
               {"SOURCE-END"},
               {"LAG"},
               {"LAG-TIME"},
               {"LOST"},
               {"PROBLEM"}});
  for (const MirrorTopicReport& topic : link.topics) {
    for (std::int32_t number = 0; const auto& each : topic.partitions) {
      table.Add({topic.name, std::to_string(number++), std::string(PartitionState(topic, each)),
                 KnownText(each.leader), KnownText(each.copied_end), KnownText(each.source_end),
                 KnownText(PartitionLag(each)), SecondsText(each.lag_ms),
                 std::to_string(each.lost_records), each.problem});
    }
  }
  return table;
}

std::string LinkHeading(const MirrorLinkReport& report, std::int64_t now_ms) {
  const metadata::MirrorLink& link = report.link;
  std::string out = Printable(fmt::format("Link {}: {}, from {} (cluster {})", link.name,
                                          metadata::NameOf(link.state),
                                          fmt::join(link.bootstrap, ","), link.source_cluster)) +
                    "\n";
  if (link.state == metadata::LinkState::kEnded) return out;
  out += fmt::format("Lag in records: {}; in time: {}; rate: {}/s; time left: {}\n",
                     KnownText(report.lag_records), SecondsText(report.lag_ms),
                     WithUnit(std::to_string(report.bytes_per_second)),
                     SecondsText(report.time_left_ms));
  if (report.throttled) {
    out +=
        "The first copy yields to this cluster's producers; to speed it up, raise the broker "
        "config mirror.first.copy.min.bytes.per.second.\n";
  }
  if (!link.copies_offsets) return out;
  return out + fmt::format("Offsets: {}; age: {}\n", Plural(report.progress.groups, "group"),
                           SecondsText(OffsetsAgeMs(report, now_ms)));
}

}  // namespace

const MirrorTopicReport* FindTopicReport(const MirrorLinkReport& link, const std::string& name) {
  const auto found = std::ranges::lower_bound(link.topics, name, {}, &MirrorTopicReport::name);
  return found != link.topics.end() && found->name == name ? &*found : nullptr;
}

Result<std::vector<MirrorTopicReport>> SelectTopics(const MirrorLinkReport& link,
                                                    const std::vector<std::string>& names) {
  if (names.empty()) return link.topics;
  std::vector<MirrorTopicReport> out;
  for (const std::string& name : std::set(names.begin(), names.end())) {
    const MirrorTopicReport* topic = FindTopicReport(link, name);
    if (topic == nullptr) {
      return Fail(
          ErrorCode::kNotFound,
          fmt::format("link {0} has no topic '{1}'; `kronika mirror status {0}` lists its topics",
                      link.link.name, name));
    }
    out.push_back(*topic);
  }
  return out;
}

KnownLag LagOf(std::span<const MirrorTopicReport> topics) {
  KnownLag out;
  for (const MirrorTopicReport& topic : topics) {
    if (!StillMirrors(topic)) continue;
    for (const MirrorPartitionReport& partition : topic.partitions) {
      const std::int64_t lag = PartitionLag(partition);
      if (lag < 0) return {.records = -1, .age_ms = -1};
      out.records += lag;
      out.age_ms = std::max(out.age_ms, partition.source_end_age_ms);
    }
  }
  return out;
}

std::int64_t OffsetsAgeMs(const MirrorLinkReport& link, std::int64_t now_ms) {
  const std::int64_t at_ms = link.progress.offsets_at_ms;
  return at_ms < 0 ? -1 : std::max<std::int64_t>(0, now_ms - at_ms);
}

std::vector<std::string> ListProblems(const MirrorLinkReport& link) {
  std::map<std::pair<broker::MirrorStop, std::string_view>, std::vector<std::string>,
           std::greater<>>
      by_cause;
  std::vector<std::string> lost;
  for (const MirrorTopicReport& topic : link.topics) {
    for (std::size_t number = 0; number < topic.partitions.size(); ++number) {
      const MirrorPartitionReport& each = topic.partitions[number];
      if (each.lost_records > 0)
        lost.push_back(fmt::format("{}-{} ({})", topic.name, number, each.lost_records));
      if (!each.ended && (each.stop != broker::MirrorStop::kNone || !each.problem.empty()))
        by_cause[{each.stop, each.problem}].push_back(fmt::format("{}-{}", topic.name, number));
    }
  }
  std::vector<std::string> out;
  for (const auto& [cause, names] : by_cause) {
    if (out.size() == kProblemLinesMax) {
      out.push_back(
          fmt::format("and {} more; --partitions shows all", by_cause.size() - out.size()));
      break;
    }
    const std::string_view stop = broker::NameOf(cause.first);
    out.push_back(fmt::format("{}{}: {}", FirstNames(names),
                              stop.empty() ? "" : fmt::format(" stopped ({})", stop),
                              cause.second));
  }
  if (!lost.empty())
    out.push_back("the source deleted records before they were copied: " + FirstNames(lost));
  std::vector<std::string> late;
  for (const broker::LateRecords& each : link.progress.late)
    late.push_back(fmt::format("{}-{} (offsets {} to {})", each.topic, each.partition, each.from,
                               each.to - 1));
  if (!late.empty())
    out.push_back("the source has late records that were never copied: " + FirstNames(late));
  out.insert(out.end(), link.progress.problems.begin(), link.progress.problems.end());
  return out;
}

Table DifferencesTable(const mirror::control::Differences& differences) {
  Table table({{"KIND", "kind"}, {"EFFECT", "effect"}, {"SUBJECT", "subject"}});
  for (const auto& [kind, subject] : differences)
    table.Add({std::string(NameOf(kind)), std::string(NameOf(EffectOf(kind))), subject});
  return table;
}

std::string StatusText(const broker::MirrorReport& report, bool with_partitions) {
  std::string out;
  if (const metadata::SiteSwitch& state = report.site_switch;
      state.phase != metadata::SwitchPhase::kNone) {
    out = (state.in_progress() ? "problem: " : "note: ") + Printable(metadata::Describe(state)) +
          "\n";
  }
  if (report.site_switch.in_progress())
    out += "If `kronika mirror switch` is no longer running, repeat it or add --cancel.\n";
  if (report.links.empty()) return out + "There are no mirror links.\n";
  for (const MirrorLinkReport& link : report.links) {
    if (!out.empty()) out += "\n";
    out += LinkHeading(link, report.now_ms) + "\n";
    out += (with_partitions ? PartitionsTable(link) : TopicsTable(link)).ToText();
    for (const std::string& note : link.progress.notes) out += "note: " + Printable(note) + "\n";
    for (const std::string& text : ListProblems(link)) out += "problem: " + Printable(text) + "\n";
  }
  return out;
}

std::string StatusJson(const broker::MirrorReport& report) {
  kafka::JsonText json;
  json.BeginObject();
  json.Key("links");
  json.BeginArray();
  for (const MirrorLinkReport& link : report.links) WriteLink(json, link, report.now_ms);
  json.EndArray();
  json.Key("switch");
  if (const metadata::SiteSwitch& state = report.site_switch;
      state.phase == metadata::SwitchPhase::kNone) {
    json.Null();
  } else {
    json.BeginObject();
    AddField(json, "phase", NameOf(state.phase));
    AddField(json, "target_cluster", state.target_cluster);
    AddList(json, "listeners", state.listeners);
    json.EndObject();
  }
  json.EndObject();
  return json.Take();
}

void AddKnown(kafka::JsonText& json, std::string_view key, std::int64_t number) {
  json.Key(key);
  number < 0 ? json.Null() : json.Value(number);
}

void AddSeconds(kafka::JsonText& json, std::string_view key, std::int64_t ms) {
  if (ms <= 0) return AddKnown(json, key, ms);
  AddField(json, key, static_cast<double>(ms) / 1000);
}

std::string SecondsText(std::int64_t ms) {
  return ms < 0 ? "unknown" : fmt::format("{:.1f}s", static_cast<double>(ms) / 1000);
}

}  // namespace kronika::cmd::mirrors

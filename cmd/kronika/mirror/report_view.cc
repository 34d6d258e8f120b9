// See report_view.h.
#include "cmd/kronika/mirror/report_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/plural.h"
#include "broker/api/json.h"
#include "cmd/cli/terminal/printable.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::cmd::mirrors {
namespace {

using broker::MirrorLinkReport;
using broker::MirrorPartitionReport;
using broker::MirrorTopicReport;

std::string KnownText(std::int64_t number) {
  return number < 0 ? "unknown" : std::to_string(number);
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
  if (link.copies_acls())
    out += link.narrows_acls() ? "ACLs: those of what is mirrored\n" : "ACLs: all\n";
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
  return broker::api::ToJson(SummaryOf(report));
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

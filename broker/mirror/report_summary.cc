// See report_summary.h.
#include "broker/mirror/report_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/text/name_list.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kProblemLinesMax = 20;

std::optional<std::int64_t> IfKnown(std::int64_t number) {
  return number < 0 ? std::nullopt : std::optional(number);
}

std::optional<double> SecondsIfKnown(std::int64_t ms) {
  return ms < 0 ? std::nullopt : std::optional(static_cast<double>(ms) / 1000);
}

api::MirrorTopic SummaryOfTopic(const MirrorTopicReport& topic) {
  api::MirrorTopic out{.name = topic.name,
                       .state = std::string(metadata::NameOf(topic.mirror.state)),
                       .id_adopted = topic.id == topic.mirror.source_topic,
                       .lag_records = IfKnown(LagOf({&topic, 1}).records)};
  for (std::int32_t number = 0; const MirrorPartitionReport& each : topic.partitions) {
    out.partitions.push_back({.partition = number++,
                              .leader = IfKnown(each.leader),
                              .copied_end = IfKnown(each.copied_end),
                              .source_end = IfKnown(each.source_end),
                              .source_end_age_seconds = SecondsIfKnown(each.source_end_age_ms),
                              .lag_records = IfKnown(PartitionLag(each)),
                              .lag_seconds = SecondsIfKnown(each.lag_ms),
                              .lost_records = each.lost_records,
                              .ended = each.ended,
                              .stopped = api::UnlessEmpty(NameOf(each.stop)),
                              .problem = api::UnlessEmpty(each.problem)});
  }
  return out;
}

api::MirrorLink SummaryOfLink(const MirrorLinkReport& link, std::int64_t now_ms) {
  api::MirrorLink out{.name = link.link.name,
                      .state = std::string(metadata::NameOf(link.link.state)),
                      .source = fmt::format("{}", fmt::join(link.link.bootstrap, ",")),
                      .source_cluster_id = link.link.source_cluster,
                      .lag_records = IfKnown(link.lag_records),
                      .lag_seconds = SecondsIfKnown(link.lag_ms),
                      .bytes_per_second = link.bytes_per_second,
                      .throttled = link.throttled,
                      .seconds_left = SecondsIfKnown(link.time_left_ms),
                      .groups = link.progress.groups,
                      .offsets_age_seconds = SecondsIfKnown(OffsetsAgeMs(link, now_ms)),
                      .problems = ListProblems(link),
                      .notes = link.progress.notes};
  for (const LateRecords& late : link.progress.late)
    out.late_records.push_back({late.topic, late.partition, late.from, late.to});
  for (const MirrorTopicReport& topic : link.topics) out.topics.push_back(SummaryOfTopic(topic));
  return out;
}

}  // namespace

std::size_t CountPartitions(const MirrorReport& report) {
  std::size_t out = 0;
  for (const MirrorLinkReport& link : report.links) {
    for (const MirrorTopicReport& topic : link.topics) out += topic.partitions.size();
  }
  return out;
}

std::int64_t PartitionLag(const MirrorPartitionReport& partition) {
  if (partition.ended) return 0;
  if (partition.source_end < 0 || partition.copied_end < 0) return -1;
  return std::max<std::int64_t>(0, partition.source_end - partition.copied_end);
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
  std::map<std::pair<MirrorStop, std::string_view>, std::vector<std::string>, std::greater<>>
      by_cause;
  std::vector<std::string> lost;
  for (const MirrorTopicReport& topic : link.topics) {
    for (std::size_t number = 0; number < topic.partitions.size(); ++number) {
      const MirrorPartitionReport& each = topic.partitions[number];
      if (each.lost_records > 0)
        lost.push_back(fmt::format("{}-{} ({})", topic.name, number, each.lost_records));
      if (!each.ended && (each.stop != MirrorStop::kNone || !each.problem.empty()))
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
    const std::string_view stop = NameOf(cause.first);
    out.push_back(fmt::format("{}{}: {}", FirstNames(names),
                              stop.empty() ? "" : fmt::format(" stopped ({})", stop),
                              cause.second));
  }
  if (!lost.empty())
    out.push_back("the source deleted records before they were copied: " + FirstNames(lost));
  std::vector<std::string> late;
  for (const LateRecords& each : link.progress.late)
    late.push_back(fmt::format("{}-{} (offsets {} to {})", each.topic, each.partition, each.from,
                               each.to - 1));
  if (!late.empty())
    out.push_back("the source has late records that were never copied: " + FirstNames(late));
  out.insert(out.end(), link.progress.problems.begin(), link.progress.problems.end());
  return out;
}

api::Mirrors SummaryOf(const MirrorReport& report) {
  api::Mirrors out;
  for (const MirrorLinkReport& link : report.links)
    out.links.push_back(SummaryOfLink(link, report.now_ms));
  if (const metadata::SiteSwitch& state = report.site_switch;
      state.phase != metadata::SwitchPhase::kNone) {
    out.site_switch = {std::string(NameOf(state.phase)), state.target_cluster, state.listeners};
  }
  return out;
}

}  // namespace kronika::broker

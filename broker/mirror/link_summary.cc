// See link_summary.h.
#include "broker/mirror/link_summary.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plural.h"

namespace kronika::broker {
namespace {

double MirrorSeconds(std::int64_t ms) {
  return ms < 0 ? -1 : static_cast<double>(ms) / 1000;
}

std::int64_t CountLateRecords(const LinkProgress& progress) {
  std::int64_t out = 0;
  for (const LateRecords& each : progress.late) out += each.to - each.from;
  return out;
}

// Empty: there is nothing to warn of.
std::string MirrorWarningText(const LinkSummary& link, MirrorWarning kind) {
  const CopyTotals& totals = link.totals;
  switch (kind) {
    case MirrorWarning::kStopped:
      if (totals.stopped.count == 0) return "";
      return fmt::format(
          "has stopped copying {} ({}); fail over, or save the records that the source lacks and "
          "delete the topic here to copy it again",
          Plural(totals.stopped.count, "partition"), totals.stopped.example);
    case MirrorWarning::kFailing:
      if (totals.failing.count > 0) {
        return fmt::format("cannot copy {} ({})", Plural(totals.failing.count, "partition"),
                           totals.failing.example);
      }
      if (!link.progress || link.progress->problems.empty()) return "";
      return fmt::format("has {} ({})", Plural(link.progress->problems.size(), "problem"),
                         link.progress->problems.front());
    case MirrorWarning::kLostRecords:
      if (totals.lost.count == 0) return "";
      return fmt::format(
          "lacks {} that the source deleted too early, for example in {}; raise the source's "
          "retention",
          Plural(totals.lost.count, "record"), totals.lost.example);
    case MirrorWarning::kLateRecords: {
      if (!link.progress || link.progress->late.empty()) return "";
      const LateRecords& first = link.progress->late.front();
      return fmt::format("ended without {} that the source has ({}-{}: offsets {} to {})",
                         Plural(CountLateRecords(*link.progress), "record"), first.topic,
                         first.partition, first.from, first.to - 1);
    }
  }
  return "";
}

void CollectOffsetsHolds(admin::MetricsText& out, const std::vector<const LinkSummary*>& links,
                         std::int64_t now_ms) {
  out.Family({"kronika_mirror_offsets_held_seconds", admin::MetricType::kGauge,
              "On the controller: how long group offsets have waited, and for which partition."});
  for (const LinkSummary* link : links) {
    const std::optional<OffsetsHold>& hold = link->progress->hold;
    const std::string partition =
        hold ? fmt::format("{}-{}", hold->topic, hold->partition) : "none";
    out.Sample({{"link", link->name}, {"waits_for", partition}},
               MirrorSeconds(hold ? std::max<std::int64_t>(now_ms - hold->since_ms, 0) : 0));
  }
}

}  // namespace

void CopyTotals::Add(std::string_view topic, std::int32_t number,
                     const MirrorPartitionReport& partition, bool keeps_failing) {
  const auto note = [&](Finding& finding, std::int64_t count, std::string_view text) {
    if (finding.count == 0)
      finding.example = fmt::format("{}-{}{}{}", topic, number, text.empty() ? "" : ": ", text);
    finding.count += count;
  };
  lag_records += std::max<std::int64_t>(partition.source_end - partition.copied_end, 0);
  lag_ms = std::max(lag_ms, partition.lag_ms);
  if (partition.lost_records > 0) note(lost, partition.lost_records, "");
  if (partition.stop != MirrorStop::kNone) {
    note(stopped, 1, partition.problem);
  } else if (keeps_failing) {
    note(failing, 1, partition.problem);
  }
}

void CopyTotals::Merge(const CopyTotals& other) {
  lag_records += other.lag_records;
  lag_ms = std::max(lag_ms, other.lag_ms);
  for (const auto finding : {&CopyTotals::stopped, &CopyTotals::failing, &CopyTotals::lost}) {
    if ((this->*finding).count == 0) (this->*finding).example = (other.*finding).example;
    (this->*finding).count += (other.*finding).count;
  }
  first_copy = first_copy || other.first_copy;
  is_subject_to_rate = is_subject_to_rate || other.is_subject_to_rate;
  yields = yields || other.yields;
}

std::vector<std::string> DescribeMirrorWarnings(const std::vector<LinkSummary>& links,
                                                MirrorWarning kind) {
  std::vector<std::string> out;
  for (const LinkSummary& link : links) {
    std::string text = MirrorWarningText(link, kind);
    if (text.empty()) continue;
    std::ranges::replace(text, '\n', ' ');
    out.push_back(fmt::format("mirror {0} {1}; see `kronika mirror status {0}`", link.name, text));
  }
  return out;
}

void CollectMirrors(admin::MetricsText& out, const std::vector<LinkSummary>& links,
                    std::int64_t now_ms) {
  using enum admin::MetricType;
  std::vector<const LinkSummary*> shown;
  for (const LinkSummary& link : links) shown.push_back(&link);
  const auto add = [&](const admin::MetricFamily& family, const auto& value) {
    out.Family(family);
    for (const LinkSummary* link : shown)
      out.Sample({{"link", link->name}}, static_cast<double>(value(*link)));
  };
  add({"kronika_mirror_lag_records", kGauge,
       "Offsets that are not copied yet, in the mirrored partitions that this broker leads."},
      [](const LinkSummary& link) { return link.totals.lag_records; });
  add({"kronika_mirror_lag_seconds", kGauge,
       "Longest time since such a partition had all records of the source."},
      [](const LinkSummary& link) { return MirrorSeconds(link.totals.lag_ms); });
  add({"kronika_mirror_seconds_left", kGauge,
       "Estimated time until this broker has caught up; -1 while the lag does not shrink."},
      [](const LinkSummary& link) { return MirrorSeconds(link.time_left_ms); });
  add({"kronika_mirror_copied_bytes_total", kCounter,
       "Bytes that this broker has copied from the source."},
      [](const LinkSummary& link) { return link.copied_bytes; });
  add({"kronika_mirror_copied_records_total", kCounter,
       "Records that this broker has copied from the source."},
      [](const LinkSummary& link) { return link.copied_records; });
  add({"kronika_mirror_lost_records", kGauge,
       "Offsets that the source deleted before they were copied."},
      [](const LinkSummary& link) { return link.totals.lost.count; });
  add({"kronika_mirror_stopped_partitions", kGauge,
       "Mirrored partitions that have stopped copying permanently."},
      [](const LinkSummary& link) { return link.totals.stopped.count; });
  add({"kronika_mirror_failing_partitions", kGauge,
       "Mirrored partitions that have been unable to copy for 30 seconds."},
      [](const LinkSummary& link) { return link.totals.failing.count; });
  add({"kronika_mirror_paused", kGauge, "1 while the link is paused."},
      [](const LinkSummary& link) { return link.paused ? 1 : 0; });
  add({"kronika_mirror_throttled", kGauge,
       "1 while this broker slows the link's first copy down for local producers."},
      [](const LinkSummary& link) { return link.throttled ? 1 : 0; });
  std::erase_if(shown, [](const LinkSummary* link) { return !link->progress; });
  add({"kronika_mirror_late_records", kGauge,
       "On the controller: offsets at the source that an ended mirror never received."},
      [](const LinkSummary& link) { return CountLateRecords(*link.progress); });
  add({"kronika_mirror_offsets_age_seconds", kGauge,
       "On the controller: age of the copied group offsets; -1 if unknown."},
      [now_ms](const LinkSummary& link) {
        const std::int64_t at_ms = link.progress->offsets_at_ms;
        return MirrorSeconds(at_ms < 0 ? -1 : std::max<std::int64_t>(now_ms - at_ms, 0));
      });
  add({"kronika_mirror_sync_problems", kGauge,
       "On the controller: problems with copying topics, configs, offsets, ACLs and quotas."},
      [](const LinkSummary& link) { return link.progress->problems.size(); });
  CollectOffsetsHolds(out, shown, now_ms);
}

}  // namespace kronika::broker

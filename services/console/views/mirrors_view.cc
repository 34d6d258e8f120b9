// The view of mirror links and their partitions; see views.h.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "base/plural.h"
#include "metadata/image/mirror_lookup.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

constexpr std::size_t kLinkTextsMax = 20;

struct MirrorRow {
  const broker::MirrorLinkReport* link = nullptr;
  const broker::MirrorTopicReport* topic = nullptr;
  const broker::MirrorPartitionReport* partition = nullptr;
  std::int32_t number = 0;
  std::vector<std::string> problems = {};
};

std::optional<std::int64_t> UnlessNegative(std::int64_t number) {
  return number < 0 ? std::nullopt : std::optional(number);
}

std::vector<std::string> FirstLinkTexts(const std::vector<std::string>& all) {
  if (all.size() <= kLinkTextsMax) return all;
  std::vector<std::string> out(all.begin(), all.begin() + kLinkTextsMax);
  out.push_back(fmt::format("and {} more; see `kronika mirror status`", all.size() - out.size()));
  return out;
}

std::vector<std::string> ProblemsOfCopy(const broker::MirrorPartitionReport& partition,
                                        const broker::LateRecords* late) {
  std::vector<std::string> out;
  if (partition.leader < 0) out.emplace_back("no leader has reported");
  if (partition.stop != broker::MirrorStop::kNone)
    out.push_back(fmt::format("stopped: {}", broker::NameOf(partition.stop)));
  if (!partition.problem.empty()) out.push_back(partition.problem);
  if (partition.lost_records > 0)
    out.push_back(Plural(partition.lost_records, "record") + " lost to the source's retention");
  if (late != nullptr)
    out.push_back(fmt::format("offsets {} to {} are only at the source", late->from, late->to - 1));
  return out;
}

void AppendMirrorRows(const broker::MirrorLinkReport& link, const Filter& filter,
                      std::vector<MirrorRow>& rows) {
  std::map<std::pair<std::string_view, std::int32_t>, const broker::LateRecords*> late;
  for (const auto& each : link.progress.late) late[{each.topic, each.partition}] = &each;
  for (const auto& topic : link.topics) {
    if (!filter.Matches(topic.name) && !filter.Matches(link.link.name)) continue;
    for (std::int32_t number = 0; const auto& partition : topic.partitions) {
      const auto* missed = ValueAt(late, {topic.name, number}).value_or(nullptr);
      rows.push_back({&link, &topic, &partition, number++, ProblemsOfCopy(partition, missed)});
    }
  }
}

void AddMirrorLink(const broker::MirrorLinkReport& link, std::int64_t now_ms, Json& out) {
  out.Set("name", link.link.name);
  out.Set("state", metadata::NameOf(link.link.state));
  out.Set("source", link.link.bootstrap);
  out.Set("topics", link.topics.size());
  out.Set("lag_records", UnlessNegative(link.lag_records));
  out.Set("lag_ms", UnlessNegative(link.lag_ms));
  out.Set("bytes_per_second", link.bytes_per_second);
  out.Set("time_left_ms", UnlessNegative(link.time_left_ms));
  if (link.progress.offsets_at_ms >= 0 && link.link.state != metadata::LinkState::kEnded)
    out.Set("offsets_age_ms", std::max<std::int64_t>(now_ms - link.progress.offsets_at_ms, 0));
  out.Set("problems", FirstLinkTexts(link.progress.problems));
  out.Set("notes", FirstLinkTexts(link.progress.notes));
}

void AddMirrorRow(const MirrorRow& row, Json& out) {
  const broker::MirrorPartitionReport& partition = *row.partition;
  out.Set("link", row.link->link.name);
  out.Set("topic", row.topic->name);
  out.Set("partition", row.number);
  out.Set("state", metadata::NameOf(row.topic->mirror.state));
  out.Set("copied_end", UnlessNegative(partition.copied_end));
  if (partition.source_end >= 0 && partition.copied_end >= 0)
    out.Set("lag_records", std::max<std::int64_t>(partition.source_end - partition.copied_end, 0));
  out.Set("lag_ms", UnlessNegative(partition.lag_ms));
  out.Set("problems", row.problems);
}

}  // namespace

Status ShowMirrors(const Question& question, Inquiry& /*inquiry*/, Json& out) {
  KRONIKA_ASSIGN(const auto report, question.admin.Call<broker::admin::route::kMirrorReport>());
  out.Objects("links", report.links,
              [&](const auto& link) { AddMirrorLink(link, report.now_ms, out); });
  const Filter filter(question.form.filter);
  std::vector<MirrorRow> rows;
  for (const auto& link : report.links) AppendMirrorRows(link, filter, rows);
  std::ranges::sort(rows, {}, [](const MirrorRow& row) {
    return std::tuple(row.problems.empty(), row.link, row.topic, row.number);
  });
  out.Objects("partitions", out.Page(rows, question.form.page),
              [&](const MirrorRow& row) { AddMirrorRow(row, out); });
  return {};
}

}  // namespace kronika::web

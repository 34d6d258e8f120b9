// The views of all topics, of the deleted ones, and of one topic's partitions; see views.h.
#include <tuple>

#include "client/admin/admin.h"
#include "client/admin/topic_changes.h"
#include "services/console/views.h"

namespace kronika::web {
namespace {

// None unless the size of every partition is known.
std::optional<std::int64_t> SizeOf(const client::TopicInfo& topic, const ByPartition& sizes) {
  std::int64_t sum = 0;
  for (const auto& each : topic.partitions) {
    const auto size = ValueAt(sizes, {topic.name, each.index});
    if (!size) return std::nullopt;
    sum += *size;
  }
  return sum;
}

struct TopicSummary {
  std::size_t partitions = 0;  // whose records are counted
  std::int64_t records = 0;
  std::optional<std::string> policy;
};

// Not by ListOffsets, for which each partition's leader would have to ask its quorum.
Result<std::map<std::string, TopicSummary>> SummariesOf(std::span<const client::TopicInfo> topics,
                                                        Inquiry& inquiry) {
  broker::ConsoleQuery query{.kind = QueryKind::kTopicSummaries};
  for (const auto& topic : topics) query.names.push_back(topic.name);
  KRONIKA_ASSIGN(const auto answers, inquiry.Query(query));
  std::map<std::string, TopicSummary> out;
  std::set<std::string> with_configs;
  for (const auto& [id, rows] : answers) {
    for (const auto& row : rows) {
      if (row.values.size() < broker::kTopicSummaryValues) continue;
      out[row.name].partitions += static_cast<std::size_t>(row.values[broker::kPartitionsLed]);
      out[row.name].records += static_cast<std::int64_t>(row.values[broker::kOffsetsInLogs]);
      if (row.values[broker::kMayDescribeConfigs] > 0) with_configs.insert(row.name);
    }
  }
  if (const auto policies = client::DescribeOneConfig(
          inquiry.cluster(), {with_configs.begin(), with_configs.end()}, "cleanup.policy")) {
    for (const auto& [topic, policy] : *policies) out[topic].policy = policy;
  }
  return out;
}

// Largest first; topics whose value is unknown come last.
Status SortTopicsBy(std::string_view column, std::vector<client::TopicInfo>& topics,
                    Inquiry& inquiry) {
  std::map<std::string, std::optional<std::int64_t>> values;
  if (column == "partitions") {
    for (const auto& topic : topics) values[topic.name] = std::ssize(topic.partitions);
  } else if (column == "size" && inquiry.MaySort(topics.size())) {
    const PartitionSizes sizes = inquiry.Sizes(topics);
    for (const auto& topic : topics) values[topic.name] = SizeOf(topic, sizes.largest);
  } else if (column == "records" && inquiry.MaySort(topics.size())) {
    for (std::size_t at = 0; at < topics.size(); at += kRowsPerPage) {
      const auto part = std::span(topics).subspan(at, std::min(kRowsPerPage, topics.size() - at));
      KRONIKA_ASSIGN(const auto summaries, SummariesOf(part, inquiry));
      for (const auto& [name, summary] : summaries) values[name] = summary.records;
    }
  }
  if (values.empty()) return {};
  std::ranges::sort(topics, [&](const auto& one, const auto& other) {
    return std::tie(values[other.name], one.name) < std::tie(values[one.name], other.name);
  });
  return {};
}

}  // namespace

Status ShowTopics(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(inquiry.Describe(std::nullopt));
  std::map<std::string, std::size_t> problems, unwritable;
  for (const auto& each : inquiry.Health().partitions) {
    ++problems[each.topic];
    if (!each.writable) ++unwritable[each.topic];
  }
  const Filter filter(form.filter);
  auto topics = inquiry.info().topics;
  std::erase_if(topics, [&](const auto& each) {
    return !filter.Matches(each.name) || (form.only_problems && !problems.contains(each.name));
  });
  std::ranges::sort(topics, {},
                    [](const auto& each) { return std::tie(each.internal, each.name); });
  KRONIKA_TRY(SortTopicsBy(form.sort, topics, inquiry));
  const auto page = out.Page(topics, form.page);
  const PartitionSizes sizes = inquiry.Sizes(page);
  KRONIKA_ASSIGN(auto summaries, SummariesOf(page, inquiry));
  out.Objects("topics", page, [&](const client::TopicInfo& topic) {
    out.Set("name", topic.name);
    out.Set("internal", topic.internal);
    out.Set("partitions", topic.partitions.size());
    if (!topic.partitions.empty()) out.Set("replicas", topic.partitions.front().replicas.size());
    out.Set("bytes", SizeOf(topic, sizes.largest));
    if (const auto remote = SizeOf(topic, sizes.remote)) out.Set("remote_bytes", remote);
    const TopicSummary& summary = summaries[topic.name];
    if (summary.partitions == topic.partitions.size()) out.Set("records", summary.records);
    out.Set("policy", summary.policy);
    out.Set("problems", problems[topic.name]);
    out.Set("unwritable", unwritable[topic.name]);
  });
  return {};
}

Status ShowDeletedTopics(const Question& question, Inquiry& inquiry, Json& out) {
  KRONIKA_ASSIGN(auto terms, client::ReadDeletionTerms(inquiry.cluster()));
  if (const std::string why = terms.WhyFinal(question.form.topic); !why.empty())
    out.Set("why_final", why);
  auto& topics = terms.hidden;
  const Filter filter(question.form.filter);
  std::erase_if(topics, [&](const auto& each) { return !filter.Matches(each.name); });
  out.Objects("topics", out.Page(topics, question.form.page), [&](const client::HiddenTopic& each) {
    out.Set("name", each.name);
    out.Set("id", each.id.ToString());
    out.Set("partitions", each.partitions);
    out.Set("from_ms", each.from_ms);
    out.Set("until_ms", each.until_ms);
  });
  return {};
}

Status ShowPartitions(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  out.Set("id", inquiry.IdOf(form.topic));
  out.Set("internal", inquiry.info().topics.front().internal);
  std::map<std::int32_t, health::PartitionProblem> problems;
  for (const auto& each : inquiry.Health().partitions) problems[each.partition] = each;
  auto partitions = inquiry.info().topics.front().partitions;
  if (form.only_problems)
    std::erase_if(partitions, [&](const auto& each) { return !problems.contains(each.index); });
  const auto page = out.Page(partitions, form.page);
  std::set<TopicPartition> shown;
  for (const auto& each : page) shown.insert({form.topic, each.index});
  const client::TopicInfo part{.name = form.topic, .partitions = {page.begin(), page.end()}};
  const PartitionSizes sizes = inquiry.Sizes({&part, 1});
  const ByPartition starts = inquiry.Offsets(shown, client::kStartOfLog);
  const ByPartition ends = inquiry.Offsets(shown, client::kEndOfLog);
  out.Objects("partitions", page, [&](const client::PartitionInfo& each) {
    const TopicPartition where{form.topic, each.index};
    out.Set("partition", each.index);
    out.Set("leader", each.leader);
    out.Set("replicas", each.replicas);
    out.Set("in_sync", each.in_sync);
    out.Set("start", ValueAt(starts, where));
    out.Set("end", ValueAt(ends, where));
    out.Set("bytes", ValueAt(sizes.largest, where));
    if (const auto remote = ValueAt(sizes.remote, where)) out.Set("remote_bytes", remote);
    out.Set("writable", problems[each.index].writable);
    out.Set("problem", problems[each.index].text);
  });
  return {};
}

}  // namespace kronika::web

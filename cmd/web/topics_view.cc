// The views of all topics and of one topic's partitions; see views.h.
#include <tuple>

#include "cmd/client/admin/admin.h"
#include "cmd/web/views.h"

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
  const auto page = out.Page(topics, form.page);
  const ByPartition sizes = inquiry.Sizes(page);
  out.Objects("topics", page, [&](const client::TopicInfo& topic) {
    out.Set("name", topic.name);
    out.Set("internal", topic.internal);
    out.Set("partitions", topic.partitions.size());
    if (!topic.partitions.empty()) out.Set("replicas", topic.partitions.front().replicas.size());
    out.Set("bytes", SizeOf(topic, sizes));
    out.Set("problems", problems[topic.name]);
    out.Set("unwritable", unwritable[topic.name]);
  });
  return {};
}

Status ShowPartitions(const Question& question, Inquiry& inquiry, Json& out) {
  const Form& form = question.form;
  KRONIKA_TRY(inquiry.DescribeTopic(form.topic));
  std::map<std::int32_t, cmd::PartitionProblem> problems;
  for (const auto& each : inquiry.Health().partitions) problems[each.partition] = each;
  auto partitions = inquiry.info().topics.front().partitions;
  if (form.only_problems)
    std::erase_if(partitions, [&](const auto& each) { return !problems.contains(each.index); });
  const auto page = out.Page(partitions, form.page);
  std::set<TopicPartition> shown;
  for (const auto& each : page) shown.insert({form.topic, each.index});
  const client::TopicInfo part{.name = form.topic, .partitions = {page.begin(), page.end()}};
  const ByPartition sizes = inquiry.Sizes({&part, 1});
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
    out.Set("bytes", ValueAt(sizes, where));
    out.Set("writable", problems[each.index].writable);
    out.Set("problem", problems[each.index].text);
  });
  return {};
}

}  // namespace kronika::web

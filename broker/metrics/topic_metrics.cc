#include "broker/metrics/topic_metrics.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;
using Counts = TopicTraffic::Counts;

constexpr std::string_view kOtherTopics = "(other)";

constexpr MetricFamily kProducedBytes{
    "kronika_topic_produced_bytes_total", MetricType::kCounter,
    "Bytes of the record batches that this broker accepted from producers."};
constexpr MetricFamily kProducedRecords{"kronika_topic_produced_records_total",
                                        MetricType::kCounter,
                                        "Records that this broker accepted from producers."};
constexpr MetricFamily kFetchedBytes{
    "kronika_topic_fetched_bytes_total", MetricType::kCounter,
    "Bytes of the record batches that this broker gave to consumers."};
constexpr MetricFamily kSize{"kronika_topic_size_bytes", MetricType::kGauge,
                             "Bytes of the record batches in the topic's replicas on this broker."};

}  // namespace

void CollectTopicTraffic(admin::MetricsText& out, TopicTraffic& traffic,
                         const metadata::Image& image) {
  traffic.Forget([&](const Uuid& id) { return image.FindTopic(id) == nullptr; });
  const auto per_topic = [&](const MetricFamily& family, std::uint64_t Counts::* count) {
    out.Family(family);
    for (const auto& [id, counts] : traffic.topics())
      out.Sample({{"topic", image.FindTopic(id)->name}}, static_cast<double>(counts.*count));
    if (const std::uint64_t others = traffic.others().*count; others > 0)
      out.Sample({{"topic", kOtherTopics}}, static_cast<double>(others));
  };
  per_topic(kProducedBytes, &Counts::produced_bytes);
  per_topic(kProducedRecords, &Counts::produced_records);
  per_topic(kFetchedBytes, &Counts::fetched_bytes);
}

void CollectTopicSizes(admin::MetricsText& out, Partitions& replicas,
                       const metadata::Image& image) {
  std::vector<std::pair<std::uint64_t, std::string_view>> sizes;
  image.topics.ForEach([&](const Uuid& id, const metadata::TopicPtr& topic) {
    std::uint64_t bytes = 0;
    for (const auto& partition : topic->partitions) {
      if (const Partition* here = replicas.Find(id, partition->number)) bytes += here->LogBytes();
    }
    if (bytes > 0) sizes.emplace_back(bytes, topic->name);
  });
  std::ranges::sort(sizes, std::greater{});
  std::uint64_t others = 0;
  for (; sizes.size() > kTopicSizesMax; sizes.pop_back()) others += sizes.back().first;
  if (others > 0) sizes.emplace_back(others, kOtherTopics);
  out.Family(kSize);
  for (const auto& [bytes, name] : sizes) out.Sample({{"topic", name}}, static_cast<double>(bytes));
}

}  // namespace kronika::broker

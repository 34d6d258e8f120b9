#include "broker/admin/metrics/topic_metrics.h"

#include <iterator>
#include <string_view>
#include <utility>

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
    "Bytes of the record batches that this broker sent to consumers."};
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

void LargestTopics::Add(const TopicPart& part) {
  if (part.topic->name != adding_.second) {
    EndTopic();
    adding_.second = part.topic->name;
  }
  for (const Result<LocalReplica>& here : part.replicas) {
    if (here) adding_.first += here->log_bytes;
    is_complete_ = is_complete_ && here.has_value();
  }
}

void LargestTopics::EndTopic() {
  if (adding_.first == 0) return;
  largest_.insert(std::exchange(adding_, {}));
  if (largest_.size() > kTopicSizesMax)
    others_ += largest_.extract(std::prev(largest_.end())).value().first;
}

void LargestTopics::Collect(admin::MetricsText& out) {
  EndTopic();
  out.Family(kSize);
  if (!is_complete_) return;
  for (const auto& [bytes, name] : largest_)
    out.Sample({{"topic", name}}, static_cast<double>(bytes));
  if (others_ > 0) out.Sample({{"topic", kOtherTopics}}, static_cast<double>(others_));
}

}  // namespace kronika::broker

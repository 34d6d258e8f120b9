// Summaries of consumer groups; see report.h.
#include "broker/group/report.h"

#include <algorithm>

namespace kronika::broker {
namespace {

using admin::ConsumerGroupSummary;

void AddLag(ConsumerGroupSummary& out, const GroupMap::Offsets& offsets,
            const metadata::Image& image, const Watermarks& watermarks, Instant now) {
  for (const auto& [topic, partitions] : offsets) {
    for (const auto& [number, stored] : partitions) {
      const auto owner = image.FindStoredTopic(stored.topic);
      if (owner && (owner->hidden || owner->name != topic)) continue;
      ++out.partitions;
      const KnownWatermark* known = watermarks.Find({stored.topic, number});
      if (known == nullptr) continue;
      ++out.partitions_known;
      const std::int64_t lag = std::max<std::int64_t>(0, known->high_watermark - stored.offset);
      out.lag += lag;
      out.lag_max = std::max(out.lag_max, lag);
      const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - known->at);
      out.lag_age_ms = std::max<std::int64_t>(out.lag_age_ms, age.count());
    }
  }
}

}  // namespace

std::vector<PartitionId> CommittedPartitions(const std::vector<Coordinated>& all,
                                             const PartitionId& from, std::size_t limit) {
  std::vector<PartitionId> out;
  for (const auto& each : all) {
    const GroupMap::CommittedCounts& committed = each.map->committed();
    const std::size_t known = out.size();
    for (auto at = committed.lower_bound(from); at != committed.end(); ++at) {
      if (out.size() - known == limit || (known == limit && out[known - 1] < at->first)) break;
      out.push_back(at->first);
    }
    std::ranges::inplace_merge(out, out.begin() + static_cast<std::ptrdiff_t>(known));
    out.erase(std::ranges::unique(out).begin(), out.end());
    out.resize(std::min(out.size(), limit));
  }
  return out;
}

std::vector<ConsumerGroupSummary> SummarizeGroups(const std::vector<Coordinated>& all,
                                                  const metadata::Image& image,
                                                  const Watermarks& watermarks, Instant now) {
  std::vector<ConsumerGroupSummary> out;
  for (const auto& each : all) {
    for (const auto& [name, group] : each.coordinator->List()) {
      ConsumerGroupSummary summary{.id = name,
                                   .state = std::string(group.state_name()),
                                   .protocol_type = group.protocol_type,
                                   .protocol = group.protocol,
                                   .generation = group.generation,
                                   .members = group.member_count};
      AddLag(summary, each.map->OffsetsOf(name), image, watermarks, now);
      out.push_back(std::move(summary));
    }
  }
  std::ranges::sort(out, {}, &ConsumerGroupSummary::id);
  return out;
}

}  // namespace kronika::broker

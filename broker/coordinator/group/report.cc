// Summaries of consumer groups; see report.h.
#include "broker/coordinator/group/report.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "broker/coordinator/group/state/displaced_offsets.h"
#include "broker/model/consumer_lag.h"
#include "metadata/image/truncations.h"

namespace kronika::broker {
namespace {

using api::ConsumerGroupSummary;

// What a step counts for a group beside its offsets and members.
constexpr std::size_t kSummaryAsOffsets = 8;

void AddLag(ConsumerGroupSummary& out, const GroupMap::Offsets& offsets,
            const metadata::Image& image, const Watermarks& watermarks, Instant now) {
  metadata::TopicPtr owner;
  for (const auto& [key_name, partitions] : offsets) {
    const std::string_view name = TopicNameOfKey(key_name);
    for (const auto& [number, stored] : partitions) {
      if (!owner || owner->id != stored.topic) owner = image.FindStoredTopic(stored.topic);
      if (owner ? owner->hidden || owner->name != name : name != key_name) continue;
      if (IsSuperseded(offsets, key_name, number, stored)) continue;
      ++out.partitions;
      const KnownWatermark* known = watermarks.Find({stored.topic, number});
      if (known == nullptr) continue;
      ++out.partitions_known;
      const auto lowered =
          owner ? metadata::LoweredOffset(*owner, number, stored.offset, stored.metadata_index)
                : std::nullopt;
      const ConsumerPosition position{.committed = lowered.value_or(stored.offset),
                                      .log_start = known->log_start,
                                      .high_watermark = known->high_watermark};
      const std::int64_t lag = position.lag();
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
    std::vector<PartitionId> merged;
    const auto added = out.begin() + static_cast<std::ptrdiff_t>(known);
    std::set_union(out.begin(), added, added, out.end(), std::back_inserter(merged));
    out = std::move(merged);
    out.resize(std::min(out.size(), limit));
  }
  return out;
}

ConsumerGroupWalk::ConsumerGroupWalk(api::StatusQuery query)
    : query_(std::move(query)),
      from_(std::max(query_.consumer_group.value_or(""),
                     query_.after ? NameAfter(*query_.after) : "")) {}

bool ConsumerGroupWalk::Step(const std::vector<Coordinated>& all, const metadata::Image& image,
                             const Watermarks& watermarks, Instant now) {
  std::multimap<std::string, const Coordinated*> next;  // the first group of each coordinator
  const auto look_up_next = [&](const Coordinated& each) {
    if (auto name = each.coordinator->FirstGroupFrom(from_)) next.emplace(std::move(*name), &each);
  };
  std::ranges::for_each(all, look_up_next);
  for (std::size_t looked_at = 0; looked_at < kOffsetsPerStep; looked_at += kSummaryAsOffsets) {
    if (next.empty() || found_.size() == query_.limit) return true;
    const auto [name, each] = *next.begin();
    if (query_.consumer_group && name != *query_.consumer_group) return true;
    next.erase(next.begin());
    from_ = NameAfter(name);
    look_up_next(*each);
    const auto group = each->coordinator->Facts(name);
    if (!group) continue;
    found_.push_back({.id = name,
                      .state = std::string(group->state_name()),
                      .protocol_type = group->protocol_type,
                      .protocol = group->protocol,
                      .generation = group->generation,
                      .members = group->member_count});
    AddLag(found_.back(), each->map->OffsetsOf(name), image, watermarks, now);
    looked_at += group->member_count + each->map->CountOffsets(name);
  }
  return false;
}

}  // namespace kronika::broker

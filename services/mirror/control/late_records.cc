// See late_records.h.
#include "services/mirror/control/late_records.h"

#include "proto/kafka/fetch.h"
#include "services/mirror/control/topic_relation.h"
#include "wal/marker.h"

namespace kronika::mirror::control {

namespace {

constexpr std::size_t kLatePartitionsMax = 1000;  // that are reported
constexpr std::int32_t kTailBytesMax = 16 << 10;

// Extends `known` by the abort markers with which `batches` begins.
void SkipAbortMarkers(Bytes batches, AbortMarkers& known) {
  for (;; ++known.end) {
    const auto header = wal::ParseBatchHeader(batches);
    if (!header || header->total_bytes > batches.size() || header->base_offset != known.end ||
        !header->control())
      return;
    const auto marker = wal::ParseMarker(batches.first(header->total_bytes), *header);
    if (!marker || marker->commit) return;
    known.written_at_ms = header->max_timestamp;
    batches = batches.subspan(header->total_bytes);
  }
}

}  // namespace

AbortMarkers ReadAbortMarkers(client::Cluster& cluster, const client::TopicInfo& topic,
                              const broker::LateRecords& tail) {
  AbortMarkers known{.end = tail.from};
  const client::PartitionInfo* partition = topic.Find(tail.partition);
  while (!known.ends_in_other && known.end < tail.to && partition != nullptr) {
    kafka::FetchRequest request;
    request.topics.emplace_back().topic = tail.topic;
    request.topics.back().partitions.push_back({.partition = tail.partition,
                                                .fetch_offset = known.end,
                                                .partition_max_bytes = kTailBytesMax});
    const auto response = cluster.CallAt(partition->leader, request, {11, 12});
    if (!response || response->responses.empty() || response->responses.front().partitions.empty())
      break;
    const auto& records = response->responses.front().partitions.front().records;
    const Slice batches = records ? Flatten(*records) : Slice();
    if (batches.empty()) break;
    const std::int64_t before = known.end;
    SkipAbortMarkers(batches.bytes(), known);
    known.ends_in_other = known.end == before;
  }
  return known;
}

bool LateRecordWatch::IsLate(Session& session, const client::TopicInfo& original,
                             const broker::LateRecords& tail) {
  AbortMarkers& known =
      examined_.try_emplace({tail.topic, tail.partition}, AbortMarkers{tail.from}).first->second;
  if (!known.ends_in_other)
    known = ReadAbortMarkers(session.source, original,
                             {tail.topic, tail.partition, known.end, tail.to});
  return known.end < tail.to;
}

Status LateRecordWatch::Update(Session& session, const client::ClusterInfo& source,
                               const metadata::Image& image,
                               std::vector<broker::LateRecords>& late) {
  unread_.clear();
  auto topics = TopicsOfLink(image, session.link.id);
  std::erase_if(topics, [](const auto& topic) { return IsMirroring(*topic); });
  if (topics.empty()) {
    late.clear();
    return {};
  }
  const Ends ends = ReadEnds(session, source, topics);
  KRONIKA_ASSIGN(const auto report, session.target.Gather(session.link.name));
  std::map<client::TopicPartition, broker::LateRecords> before;
  for (const broker::LateRecords& each : std::exchange(late, {}))
    before[{each.topic, each.partition}] = each;
  for (const broker::MirrorTopicReport& topic : report.topics) {
    const auto found = ends.find(topic.name);
    if (found == ends.end()) continue;
    const client::TopicInfo& original = *FindOriginal(source, *image.FindTopic(topic.name));
    if (MirrorsUs(original, topic.mirror.epoch_floor)) continue;
    for (std::size_t at = 0; at < found->second.size() && late.size() < kLatePartitionsMax; ++at) {
      broker::LateRecords tail{topic.name, static_cast<std::int32_t>(at), 0, found->second[at]};
      if (at < topic.partitions.size())
        tail.from = topic.partitions[at].ended ? topic.partitions[at].copied_end : -1;
      if (tail.from < 0 || tail.to < 0) {
        unread_ = tail.topic + "-" + std::to_string(tail.partition);
        const auto last = before.find({tail.topic, tail.partition});
        if (last != before.end()) late.push_back(last->second);
      } else if (tail.to > tail.from && IsLate(session, original, tail)) {
        late.push_back(std::move(tail));
      }
    }
  }
  return {};
}

}  // namespace kronika::mirror::control

// See source_session.h.
#include "services/mirror/source_session.h"

#include "wal/record_batch.h"

namespace kronika::mirror {
namespace {

constexpr std::int32_t kWithoutSession = -1;  // as a session epoch

// A response may end with part of a batch. An error concerns what follows the batches in `out`.
kafka::KafkaError SplitSourceBatches(Bytes records, std::vector<Slice>& out) {
  constexpr std::size_t kMagicPosition = 16;  // in every message format
  while (records.size() > kMagicPosition) {
    if (records[kMagicPosition] < std::byte{2})
      return kafka::KafkaError::kUnsupportedForMessageFormat;
    if (records.size() < wal::kBatchHeaderBytes) break;
    const auto header = wal::ParseBatchHeader(records);
    if (header && header->total_bytes > records.size()) break;
    // The CRC does not cover the offset.
    if (!header || header->base_offset < 0 || header->base_offset > INT64_MAX / 2 ||
        !wal::ParseCheckedBatch(records))
      return kafka::KafkaError::kCorruptMessage;
    out.push_back(Slice::CopyOf(records.first(header->total_bytes)));
    records = records.subspan(header->total_bytes);
  }
  return kafka::KafkaError::kNone;
}

}  // namespace

kafka::FetchRequest SourceSession::MakeRequest(const std::vector<Source::Query>& queries,
                                               const Source::FetchLimits& limits) {
  kafka::FetchRequest out;
  out.max_wait_ms = limits.wait_ms;
  out.min_bytes = 1;
  out.max_bytes = static_cast<std::int32_t>(limits.bytes);
  out.session_id = id_;
  out.session_epoch = limits.in_session ? epoch_ : kWithoutSession;
  ++requests_;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    const Source::Query& query = queries[i];
    Entry& entry = entries_[{query.topic_id, query.partition}];
    entry.query = i;
    entry.request = requests_;
    if (id_ != 0 && entry.offset == query.offset && entry.leader_epoch == query.leader_epoch &&
        entry.bytes == limits.partition_bytes)
      continue;
    entry = {query.topic, query.offset, query.leader_epoch, limits.partition_bytes, i, requests_};
    // The source serves in this order, so a topic is repeated rather than moved to the front.
    if (out.topics.empty() || out.topics.back().topic_id != query.topic_id) {
      out.topics.push_back({.topic = query.topic, .topic_id = query.topic_id});
      ids_[query.topic] = query.topic_id;
    }
    auto& partition = out.topics.back().partitions.emplace_back();
    partition.partition = query.partition;
    partition.current_leader_epoch = query.leader_epoch;
    partition.fetch_offset = query.offset;
    partition.partition_max_bytes = static_cast<std::int32_t>(limits.partition_bytes);
  }
  if (entries_.size() == queries.size()) return out;
  auto& forgotten = out.forgotten_topics_data;
  bool replaces_topic = false;
  std::erase_if(entries_, [&](const auto& each) {
    const auto& [id, entry] = each;
    if (entry.request == requests_) return false;
    if (id_ == 0) return true;
    if (forgotten.empty() || forgotten.back().topic_id != id.topic)
      forgotten.push_back({.topic = entry.topic, .topic_id = id.topic});
    forgotten.back().partitions.push_back(id.number);
    replaces_topic = replaces_topic || ids_[entry.topic] != id.topic;
    return true;
  });
  if (!replaces_topic) return out;
  // A source that goes by names would forget the new topic's partitions with the old one's.
  *this = {};
  return MakeRequest(queries, limits);
}

std::vector<SourceSession::Source::Fetched> SourceSession::TakeResponse(
    const kafka::FetchResponse& response) {
  id_ = response.session_id;
  epoch_ = id_ == 0 ? 0 : epoch_ % INT32_MAX + 1;
  std::vector<Source::Fetched> out;
  // A throttled response is empty, which must not be taken for "nothing has changed".
  if (response.throttle_time_ms > 0 && response.responses.empty()) {
    for (const auto& [id, entry] : entries_) out.push_back({.query = entry.query});
  }
  for (const auto& topic : response.responses) {
    const auto named = ids_.find(topic.topic);
    const Uuid& id = named != ids_.end() ? named->second : topic.topic_id;
    for (const auto& partition : topic.partitions) {
      const auto entry = entries_.find({id, partition.partition_index});
      if (entry == entries_.end()) continue;
      out.push_back({.query = entry->second.query,
                     .error = partition.error_code,
                     .log_start = partition.log_start_offset,
                     .high_watermark = partition.high_watermark});
      if (partition.error_code != kafka::KafkaError::kNone || !partition.records) continue;
      const Slice records = Flatten(*partition.records);
      const kafka::KafkaError error = SplitSourceBatches(records.bytes(), out.back().batches);
      if (out.back().batches.empty()) out.back().error = error;
    }
  }
  return out;
}

}  // namespace kronika::mirror

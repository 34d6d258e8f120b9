// Changes and news; see fetch_session.h.
#include "broker/kafka/api/fetch_session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "metadata/controller/topic_rules.h"

namespace kronika::broker {
namespace {

constexpr std::int32_t kLast = std::numeric_limits<std::int32_t>::max();

std::int32_t After(std::int32_t number) {
  return number == kLast ? 1 : number + 1;
}

std::size_t CountPartitions(const kafka::FetchRequest& request) {
  std::size_t out = 0;
  for (const auto& topic : request.topics) out += topic.partitions.size();
  return out;
}

// A session keeps the name with each partition, so only bounded names bound its memory.
bool HasOverlongName(const kafka::FetchRequest& request) {
  const auto overlong = [](const auto& topic) {
    return topic.topic.size() > metadata::kTopicNameBytesMax;
  };
  return std::ranges::any_of(request.topics, overlong) ||
         std::ranges::any_of(request.forgotten_topics_data, overlong);
}

}  // namespace

FetchSession::FetchSession(std::shared_ptr<FetchSessionTotals> totals, bool by_id)
    : totals_(std::move(totals)), id_(totals_->last_id = After(totals_->last_id)), by_id_(by_id) {
  ++totals_->sessions;
}

FetchSession::~FetchSession() {
  --totals_->sessions;
  totals_->partitions -= partitions_.size();
}

std::shared_ptr<FetchSession> FetchSession::Open(std::shared_ptr<FetchSessionTotals> totals,
                                                 const kafka::FetchRequest& request, bool by_id) {
  if (HasOverlongName(request)) return nullptr;
  const std::size_t count = CountPartitions(request);
  if (count == 0 || totals->partitions + count > kPartitionsMax) return nullptr;
  std::shared_ptr<FetchSession> out(new FetchSession(std::move(totals), by_id));
  for (const auto& topic : request.topics) {
    for (const auto& asked : topic.partitions) {
      const bool is_new =
          out->partitions_.try_emplace(out->MakeKey(topic, asked.partition), asked).second;
      if (!is_new) return nullptr;
      ++out->totals_->partitions;
    }
  }
  return out;
}

template <class Topic>
FetchSession::Key FetchSession::MakeKey(const Topic& topic, std::int32_t partition) const {
  return {.topic_id = by_id_ ? topic.topic_id : Uuid{},
          .topic = by_id_ ? std::string() : std::string(topic.topic),
          .partition = partition};
}

KafkaError FetchSession::Change(const kafka::FetchRequest& request, bool by_id) {
  if (request.session_epoch != epoch_) return KafkaError::kInvalidFetchSessionEpoch;
  if (by_id != by_id_) return KafkaError::kFetchSessionTopicIdError;
  if (HasOverlongName(request)) return KafkaError::kFetchSessionIdNotFound;
  std::size_t added = 0;
  for (const auto& topic : request.topics) {
    for (const auto& asked : topic.partitions) {
      if (!partitions_.contains(MakeKey(topic, asked.partition))) ++added;
    }
  }
  if (totals_->partitions + added > kPartitionsMax) return KafkaError::kFetchSessionIdNotFound;
  epoch_ = After(epoch_);
  const std::size_t before = partitions_.size();
  for (const auto& topic : request.topics) {
    for (const auto& asked : topic.partitions) {
      partitions_[MakeKey(topic, asked.partition)].asked = asked;
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      partitions_.erase(MakeKey(topic, partition));
    }
    const auto first = partitions_.lower_bound(MakeKey(topic, INT32_MIN));
    if (first == partitions_.end() || first->first.topic_id != topic.topic_id)
      names_.erase(topic.topic_id);
  }
  totals_->partitions += partitions_.size();
  totals_->partitions -= before;
  return KafkaError::kNone;
}

void FetchSession::ResolveNames(const metadata::Image& image) {
  if (!by_id_) return;
  for (auto at = partitions_.begin(); at != partitions_.end();) {
    const Uuid id = at->first.topic_id;
    if (!names_.contains(id)) {
      if (const auto topic = image.FindTopic(id)) names_[id] = topic->name;
    }
    at = partitions_.upper_bound({.topic_id = id, .topic = {}, .partition = kLast});
  }
}

kafka::FetchRequest FetchSession::Whole(const kafka::FetchRequest& request) const {
  kafka::FetchRequest out = request;
  out.topics.clear();
  const Key* before = nullptr;
  for (const auto& [key, fetched] : partitions_) {
    if (before == nullptr || before->topic_id != key.topic_id || before->topic != key.topic) {
      const auto resolved = names_.find(key.topic_id);
      out.topics.push_back({.topic = resolved == names_.end() ? key.topic : resolved->second,
                            .topic_id = key.topic_id});
    }
    out.topics.back().partitions.push_back(fetched.asked);
    before = &key;
  }
  return out;
}

bool FetchSession::Tell(const Key& key, const kafka::FetchResponse::Partition& told) {
  const auto found = partitions_.find(key);
  if (found == partitions_.end()) return false;
  Fetched& fetched = found->second;
  const bool failed = told.error_code != KafkaError::kNone;
  const std::int64_t high_watermark = failed ? -1 : told.high_watermark;
  const bool has_records = told.records && !told.records->empty();
  const bool moved =
      fetched.high_watermark != high_watermark || fetched.log_start_offset != told.log_start_offset;
  fetched.high_watermark = high_watermark;
  fetched.log_start_offset = told.log_start_offset;
  return failed || has_records || moved || told.preferred_read_replica >= 0;
}

void FetchSession::Note(const kafka::FetchResponse& response) {
  for (const auto& topic : response.responses) {
    for (const auto& told : topic.partitions) Tell(MakeKey(topic, told.partition_index), told);
  }
}

void FetchSession::KeepNews(kafka::FetchResponse& response) {
  for (auto& topic : response.responses) {
    std::erase_if(topic.partitions, [&](const auto& told) {
      return !Tell(MakeKey(topic, told.partition_index), told);
    });
  }
  std::erase_if(response.responses, [](const auto& topic) { return topic.partitions.empty(); });
}

}  // namespace kronika::broker

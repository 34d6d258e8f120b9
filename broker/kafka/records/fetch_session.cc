// See fetch_session.h.
#include "broker/kafka/records/fetch_session.h"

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

bool SessionsHaveRoom(const FetchSessionTotals& totals, std::size_t added) {
  return totals.partitions + totals.further_topics + added <= FetchSession::kPartitionsMax;
}

// A session keeps the name of each topic, so only bounded names bound its memory.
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
  totals_->partitions -= size_;
  if (!topics_.empty()) totals_->further_topics -= topics_.size() - 1;
}

template <class Named>
FetchSession::TopicKey FetchSession::KeyOf(const Named& topic) const {
  if (by_id_) return {.id = topic.topic_id, .name = {}};
  return {.id = {}, .name = std::string(topic.topic)};
}

template <class Named>
FetchSession::Topic* FetchSession::FindTopic(const Named& topic) {
  const auto found = topics_.find(KeyOf(topic));
  return found == topics_.end() ? nullptr : &found->second;
}

FetchSession::Entry* FetchSession::FindEntry(Topic* topic, std::int32_t number) {
  if (topic == nullptr) return nullptr;
  const auto found = topic->entries.find(number);
  return found == topic->entries.end() ? nullptr : &found->second;
}

std::shared_ptr<FetchSession> FetchSession::Open(std::shared_ptr<FetchSessionTotals> totals,
                                                 const kafka::FetchRequest& request, bool by_id) {
  const std::size_t count = CountPartitions(request);
  if (count == 0 || HasOverlongName(request) || !SessionsHaveRoom(*totals, count)) return nullptr;
  std::shared_ptr<FetchSession> out(new FetchSession(std::move(totals), by_id));
  for (const auto& topic : request.topics) {
    if (!out->AddOrUpdate(topic)) return nullptr;
  }
  return out->size_ == count ? out : nullptr;
}

KafkaError FetchSession::Change(const kafka::FetchRequest& request, bool by_id) {
  if (request.session_epoch != epoch_) return KafkaError::kInvalidFetchSessionEpoch;
  if (by_id != by_id_) return KafkaError::kFetchSessionTopicIdError;
  if (HasOverlongName(request)) return KafkaError::kFetchSessionIdNotFound;
  for (const auto& topic : request.topics) {
    if (!AddOrUpdate(topic)) return KafkaError::kFetchSessionIdNotFound;
  }
  if (!request.forgotten_topics_data.empty()) Forget(request);
  epoch_ = After(epoch_);
  return KafkaError::kNone;
}

bool FetchSession::AddOrUpdate(const kafka::FetchRequest::Topic& asked) {
  if (asked.partitions.empty()) return true;
  Topic* topic = FindTopic(asked);
  if (topic == nullptr) {
    const std::size_t further = topics_.empty() ? 0 : 1;
    if (!SessionsHaveRoom(*totals_, further + 1)) return false;
    totals_->further_topics += further;
    const auto added = topics_.try_emplace(KeyOf(asked)).first;
    topic = &added->second;
    topic->session = this;
    topic->key = &added->first;
  }
  for (const auto& partition : asked.partitions) {
    Entry* entry = FindEntry(topic, partition.partition);
    if (entry == nullptr) {
      if (!SessionsHaveRoom(*totals_, 1)) return false;
      ++totals_->partitions;
      ++size_;
      entry = &topic->entries[partition.partition];
      entry->topic = topic;
      entry->number = partition.partition;
      Invalidate(*entry);
    }
    if (entry->leader_epoch != partition.current_leader_epoch) Invalidate(*entry);
    entry->leader_epoch = partition.current_leader_epoch;
    entry->bytes_max = partition.partition_max_bytes;
    entry->offset = partition.fetch_offset;
    Enlist(*entry);
  }
  return true;
}

// The entries leave the ready list in one pass, before they are destroyed.
void FetchSession::Forget(const kafka::FetchRequest& request) {
  for (const auto& forgotten : request.forgotten_topics_data) {
    Topic* topic = FindTopic(forgotten);
    for (const std::int32_t number : forgotten.partitions) {
      if (Entry* entry = FindEntry(topic, number)) entry->is_listed = false;
    }
  }
  std::erase_if(ready_, [](const Entry* entry) { return !entry->is_listed; });
  for (const auto& forgotten : request.forgotten_topics_data) {
    Topic* topic = FindTopic(forgotten);
    if (topic == nullptr) continue;
    for (const std::int32_t number : forgotten.partitions) {
      const std::size_t erased = topic->entries.erase(number);
      totals_->partitions -= erased;
      size_ -= erased;
    }
    if (!topic->entries.empty()) continue;
    topics_.erase(KeyOf(forgotten));
    if (!topics_.empty()) --totals_->further_topics;
  }
  if (ready_.capacity() > 2 * size_) ready_.shrink_to_fit();
}

void FetchSession::Enlist(Entry& entry) {
  if (!std::exchange(entry.is_listed, true)) ready_.push_back(&entry);
}

void FetchSession::Invalidate(Entry& entry) {
  entry.is_stale = true;
  entry.changed_at = ++generation_;
  Enlist(entry);
}

void FetchSession::Entry::OnAppended(std::uint64_t bytes) {
  topic->session->Invalidate(*this);
  topic->session->waiters_.NotifyAppended(bytes);
}

void FetchSession::Entry::OnUnstableAppended(std::uint64_t bytes) {
  topic->session->Invalidate(*this);
  topic->session->waiters_.NotifyUnstableAppended(bytes);
}

void FetchSession::Entry::OnStableMoved() {
  topic->session->Invalidate(*this);
  topic->session->waiters_.NotifyStableMoved();
}

void FetchSession::Entry::OnChanged() {
  topic->session->Invalidate(*this);
  topic->session->waiters_.NotifyChanged();
}

void FetchSession::BeginFetch(Options options, const rights::Access& access, Instant now) {
  const bool options_changed = options != options_;
  if (options_changed) {
    options_ = std::move(options);
    rechecked_at_ = now;
    for (auto& [key, topic] : topics_) {
      for (auto& [number, entry] : topic.entries) Invalidate(entry);
    }
  }
  if (options_changed || resolved_at_ != access.image().applied) {
    resolved_at_ = access.image().applied;
    for (auto& [key, topic] : topics_) Resolve(topic, access);
  }
  // All entries of a new topic are listed already, so the list does not grow here.
  for (const Entry* entry : ready_) {
    if (!entry->topic->is_resolved) Resolve(*entry->topic, access);
  }
  RecheckSome(now);
}

// This only finds what to read. The fetch authorizes each topic that it reads itself.
void FetchSession::Resolve(Topic& topic, const rights::Access& access) {
  const metadata::Image& image = access.image();
  const auto found = by_id_ ? image.FindTopic(topic.key->id) : image.FindTopic(topic.key->name);
  if (found && by_id_ && topic.name.empty()) topic.name = found->name;
  const Uuid id = found && access.Shows(*options_.right, found->name) ? found->id : Uuid{};
  topic.is_resolved = true;
  if (std::exchange(topic.readable_id, id) == id) return;
  for (auto& [number, entry] : topic.entries) Invalidate(entry);
}

void FetchSession::RecheckSome(Instant now) {
  if (empty()) return;
  const auto size = static_cast<std::int64_t>(size_);
  const Duration interval = kRecheckPeriod / size;
  const std::int64_t due = (now - rechecked_at_) / interval;
  if (due == 0) return;
  rechecked_at_ = rechecked_at_ + due * interval;
  auto topic = topics_.lower_bound(rechecked_topic_);
  if (topic == topics_.end()) topic = topics_.begin();
  auto entry = topic->first == rechecked_topic_
                   ? topic->second.entries.upper_bound(rechecked_number_)
                   : topic->second.entries.begin();
  for (auto left = std::min({due, size, kRechecksPerFetchMax}); left > 0; --left, ++entry) {
    if (entry == topic->second.entries.end()) {
      if (++topic == topics_.end()) topic = topics_.begin();
      entry = topic->second.entries.begin();
    }
    Invalidate(entry->second);
    rechecked_number_ = entry->first;
  }
  rechecked_topic_ = topic->first;
}

bool FetchSession::IsReady(const Entry& entry) const {
  const Offsets& reported = entry.reported;
  const bool committed = options_.isolation == Isolation::kReadCommitted;
  const std::int64_t end = committed ? reported.last_stable : reported.high_watermark;
  return entry.is_stale || entry.offset < std::max(end, reported.log_start) ||
         entry.offset > reported.high_watermark;
}

kafka::FetchRequest FetchSession::CollectReady() {
  for (Entry* entry : ready_) entry->is_listed = IsReady(*entry);
  std::erase_if(ready_, [](const Entry* entry) { return !entry->is_listed; });
  std::ranges::sort(ready_, [](const Entry* a, const Entry* b) {
    return a->topic == b->topic ? a->number < b->number : *a->topic->key < *b->topic->key;
  });
  kafka::FetchRequest out;
  const Topic* topic = nullptr;
  for (const Entry* entry : ready_) {
    if (topic == nullptr || entry->topic != topic) {
      topic = entry->topic;
      out.topics.push_back(
          {.topic = by_id_ ? topic->name : topic->key->name, .topic_id = topic->key->id});
      if (topic == ready_.back()->topic) out.topics.back().partitions.reserve(ready_.size());
    }
    out.topics.back().partitions.push_back({.partition = entry->number,
                                            .current_leader_epoch = entry->leader_epoch,
                                            .fetch_offset = entry->offset,
                                            .partition_max_bytes = entry->bytes_max});
  }
  return out;
}

void FetchSession::Watch(const kafka::FetchResponse::Topic& topic, std::int32_t number,
                         WaitList& replica) {
  if (Entry* entry = FindEntry(FindTopic(topic), number)) replica.Join(*entry);
}

bool FetchSession::Remember(Entry& entry, const kafka::FetchResponse::Partition& told,
                            std::uint64_t read_at) {
  const bool failed = told.error_code != KafkaError::kNone;
  const bool refused = failed || told.preferred_read_replica >= 0;
  if (refused) entry.Leave();
  Offsets offsets;
  if (!failed) offsets = {told.high_watermark, told.last_stable_offset, told.log_start_offset};
  const bool moved = std::exchange(entry.reported, offsets) != offsets;
  entry.is_stale = !entry.waiting() || entry.changed_at > read_at;
  Enlist(entry);  // a pipelined fetch may have dropped it from the list
  return refused || moved || (told.records && !told.records->empty());
}

void FetchSession::FinishFetch(kafka::FetchResponse& response, std::uint64_t read_at,
                               bool is_incremental) {
  for (auto& answered : response.responses) {
    Topic* topic = FindTopic(answered);
    std::erase_if(answered.partitions, [&](const auto& told) {
      Entry* entry = FindEntry(topic, told.partition_index);
      const bool is_new = entry != nullptr && Remember(*entry, told, read_at);
      return is_incremental && !is_new;
    });
  }
  if (is_incremental)
    std::erase_if(response.responses, [](const auto& topic) { return topic.partitions.empty(); });
  response.session_id = empty() ? 0 : id_;
}

}  // namespace kronika::broker

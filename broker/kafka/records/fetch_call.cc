// Reading, waiting and answering; see fetch_call.h.
#include "broker/kafka/records/fetch_call.h"

#include <algorithm>
#include <utility>

#include "broker/kafka/records/fetch_session.h"
#include "broker/kafka/records/fetch_turns.h"
#include "broker/kafka/request/lookup.h"
#include "broker/kafka/rights/needs.h"
#include "broker/model/topic_traffic.h"
#include "broker/partition/waiting/replica_watches.h"
#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kStorageErrorFirstVersion = 6;
constexpr std::int16_t kAnyReplicaFirstVersion = 11;
constexpr std::int16_t kFetchHintsFirstVersion = 16;
// A client that never waits would never have its turn at the memory.
constexpr std::int32_t kMemoryWaitMsMin = 500;

std::size_t NotNegative(std::int32_t value) {
  return static_cast<std::size_t>(std::max(value, 0));
}

std::size_t BytesWithinQuota(const RequestContext& context) {
  const auto throttle = context.throttle.lock();
  return throttle ? throttle->FetchBytesMax() : SIZE_MAX;
}

Duration FetchWaitOf(const kafka::FetchRequest& request, const net::FetchLease& lease) {
  const std::int32_t min_ms = lease.AnswerBytesMax() == 0 ? kMemoryWaitMsMin : 0;
  return std::chrono::milliseconds(std::max(request.max_wait_ms, min_ms));
}

std::shared_ptr<FetchTurns> TurnsOf(ConnectionState& connection) {
  if (!connection.fetch_turns) connection.fetch_turns = std::make_shared<FetchTurns>();
  return connection.fetch_turns;
}

// A client that calls itself a replica needs a broker's right (CVE-2018-1288).
const rights::Right& RightOf(const kafka::FetchRequest& request) {
  const bool as_replica = request.replica_id >= 0 || request.replica_state.replica_id >= 0;
  return as_replica ? rights::FetchNeeds::kReplica : rights::FetchNeeds::kConsumer;
}

// Of a partition whose topic id is gone, while its session remembers the name. `successor` is the
// topic that has the name now, if any.
KafkaError ErrorOfDeleted(const RecordServices& services, const metadata::TopicPtr& successor,
                          std::int32_t partition) {
  if (!successor || !HasPartition(*successor, partition))
    return KafkaError::kUnknownTopicOrPartition;
  const auto& members = successor->partitions[static_cast<std::size_t>(partition)]->members;
  return members.ReplicaOf(services.broker).valid() ? KafkaError::kInconsistentTopicId
                                                    : KafkaError::kNotLeaderOrFollower;
}

// Each slice holds whole batches. Markers do not count.
std::uint64_t RecordsIn(const Slices& batches) {
  std::uint64_t out = 0;
  for (const Slice& slice : batches) {
    for (std::size_t position = 0; position < slice.size();) {
      const auto header = wal::ParseBatchHeader(slice.bytes().subspan(position));
      if (!header) break;
      if (!header->control()) out += static_cast<std::uint64_t>(header->record_count);
      position += header->total_bytes;
    }
  }
  return out;
}

}  // namespace

void FetchCall::Start(const RecordServices& services, const RequestContext& context,
                      const kafka::FetchRequest& request, std::shared_ptr<FetchSession> session,
                      Reply<kafka::FetchResponse> reply) {
  const auto call = std::make_shared<FetchCall>(services, context, request, std::move(reply));
  context.connection->waiting.Join(call->connection_place_);
  if (session) {
    session->BeginFetch({.version = context.version,
                         .isolation = call->isolation_,
                         .rack_hash = std::hash<std::string>()(call->rack_),
                         .right = &call->right_,
                         .caller = context.caller},
                        rights::Access(services, context, kafka::FetchRequest::kApiKey),
                        services.loop->Now());
    call->session_ = {.state = std::move(session), .is_incremental = request.session_epoch > 0};
  }
  if (!call->session_.is_incremental) call->SetTargets(request);
  call->ReadAll();
}

FetchCall::FetchCall(const RecordServices& services, const RequestContext& context,
                     const kafka::FetchRequest& request, Reply<kafka::FetchResponse> reply)
    : services_(services),
      context_(context),
      turns_(TurnsOf(*context.connection)),
      reply_(std::move(reply)),
      isolation_(request.isolation_level == 1 ? Isolation::kReadCommitted
                                              : Isolation::kReadUncommitted),
      rack_(request.rack_id),
      bytes_max_(NotNegative(std::min(request.max_bytes, services.settings.fetch_bytes_max))),
      bytes_min_(NotNegative(request.min_bytes)),
      deadline_(services.loop->Now() + FetchWaitOf(request, *context.lease)),
      right_(RightOf(request)) {}

void FetchCall::SetTargets(const kafka::FetchRequest& request) {
  const rights::Access access(services_, context_, kafka::FetchRequest::kApiKey);
  const metadata::Image& image = access.image();
  checked_at_ = image.applied;
  const bool by_id = context_.version >= kFetchTopicIdsFirstVersion;
  targets_.clear();
  if (!request.topics.empty()) targets_.reserve(request.topics[0].partitions.size());
  response_ = {};
  response_.responses.resize(request.topics.size());
  for (std::size_t t = 0; t < request.topics.size(); ++t) {
    const auto& asked = request.topics[t];
    auto& out_topic = response_.responses[t];
    if (!by_id) out_topic.topic = asked.topic;
    out_topic.topic_id = asked.topic_id;
    out_topic.partitions.resize(asked.partitions.size());
    const auto topic = by_id ? image.FindTopic(asked.topic_id) : image.FindTopic(asked.topic);
    KafkaError error = KafkaError::kNone;
    // An unknown id has no name that an ACL could match, unless a session remembers one.
    const bool was_deleted = by_id && !topic && !asked.topic.empty();
    const bool can_be_judged =
        topic || !by_id || was_deleted || right_.type != metadata::ResourceType::kTopic;
    if (can_be_judged && !access.Allows(right_, topic ? topic->name : asked.topic)) {
      error = KafkaError::kTopicAuthorizationFailed;
    } else if (topic == nullptr) {
      error = by_id ? KafkaError::kUnknownTopicId : KafkaError::kUnknownTopicOrPartition;
    }
    for (std::size_t p = 0; p < asked.partitions.size(); ++p) {
      const auto& partition = asked.partitions[p];
      Target& target = targets_.emplace_back();
      target.read = {.partition = {topic != nullptr ? topic->id : Uuid{}, partition.partition},
                     .leader_epoch = partition.current_leader_epoch,
                     .offset = partition.fetch_offset,
                     .bytes_max = NotNegative(partition.partition_max_bytes)};
      target.error = error;
      if (error == KafkaError::kNone && !HasPartition(*topic, partition.partition))
        target.error = KafkaError::kUnknownTopicOrPartition;
      if (was_deleted && error == KafkaError::kUnknownTopicId)
        target.error = ErrorOfDeleted(services_, image.FindTopic(asked.topic), partition.partition);
      target.out_topic = &out_topic;
      target.out = &out_topic.partitions[p];
      target.out->partition_index = partition.partition;
      target.out->high_watermark = -1;
    }
  }
  turns_->Sort(targets_);
}

void FetchCall::ReadAll() {
  if (session_.is_incremental) SetTargets(session_.state->CollectReady());
  for (const Target& target : targets_) target.out->records = Slices{};
  round_.Reset(targets_.size());
  waits_for_memory_ = false;
  bytes_max_ = std::min(bytes_max_, BytesWithinQuota(context_));
  bytes_min_ = std::min(bytes_min_, bytes_max_);
  bytes_grown_ = 0;
  unstable_grown_ = false;
  is_parked_ = false;
  // What does not exist is told with the rest: a client that gets it at once asks again at once.
  const bool has_idle = session_.is_incremental && targets_.size() < session_.state->size();
  const bool nothing_to_read = !has_idle && std::ranges::none_of(targets_, [](const Target& it) {
    return it.error == KafkaError::kNone;
  });
  must_answer_ = changed_ || nothing_to_read || services_.loop->Now() >= deadline_;
  places_.clear();
  if (session_.state) {
    session_.read_at = session_.state->generation();
    session_.state->waiters().Join(places_.emplace_back(this));
  }
  const auto image = services_.metadata->Image();
  metadata::TopicPtr topic;
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    Target& target = targets_[i];
    const PartitionId& id = target.read.partition;
    target.is_behind = false;
    if (!topic || topic->id != id.topic) topic = image->FindTopic(id.topic);
    if (target.error != KafkaError::kNone) {
      Refuse(target, target.error);
    } else if (!topic || !HasPartition(*topic, id.number)) {
      Refuse(target, KafkaError::kUnknownTopicOrPartition);
    } else {
      const auto& partition = *topic->partitions[static_cast<std::size_t>(id.number)];
      round_.Add(i, services_.shards.map().Of(*topic, partition), target.read);
    }
  }
  round_.Run(shared_from_this(), {.isolation = isolation_,
                                  .from_any_replica = context_.version >= kAnyReplicaFirstVersion,
                                  .nearer = OtherBrokersInRack(services_, context_, rack_),
                                  .watches = session_.state != nullptr || !must_answer_,
                                  .bytes_max = bytes_max_});
}

void FetchCall::OnWatched(std::size_t target) {
  const PartitionId& id = targets_[target].read.partition;
  WaitList& list = services_.wait_lists->Of(id);
  if (session_.state) return session_.state->Watch(*targets_[target].out_topic, id.number, list);
  list.Join(places_.emplace_back(this));
}

void FetchCall::OnRead(std::size_t target, ReadOutcome& outcome) {
  Target& own = targets_[target];
  kafka::FetchResponse::Partition& out = *own.out;
  ReadResult& result = outcome.read;
  const bool must_answer = must_answer_;
  if (result.error != KafkaError::kNone) {
    Refuse(own, result.error);
    if (!outcome.was_read) return;
  } else {
    out.error_code = KafkaError::kNone;
    own.is_behind = outcome.was_read && LeavesRecords(result, own.read.offset, isolation_);
    out.records = std::move(result.records);
  }
  // No append adds to records from the bucket. Its errors wait, because clients ask again at once.
  if (result.from_bucket) must_answer_ = must_answer || !out.records->empty();
  out.high_watermark = result.high_watermark;
  out.last_stable_offset = result.last_stable_offset;
  out.log_start_offset = result.log_start_offset;
  // The consumer reads on from the replica in its own rack, until that one refuses (KIP-392).
  out.preferred_read_replica = outcome.nearer.value;
  if (outcome.nearer != kNoBroker) {
    must_answer_ = true;
    return;
  }
  out.aborted_transactions.reset();
  if (isolation_ == Isolation::kReadUncommitted) return;
  auto& listed = out.aborted_transactions.emplace();
  for (const AbortedFrom& aborted : result.aborted)
    listed.push_back({.producer_id = aborted.producer_id, .first_offset = aborted.first_offset});
}

void FetchCall::Refuse(Target& target, KafkaError error) {
  if (error == KafkaError::kKafkaStorageError && context_.version < kStorageErrorFirstVersion) {
    error = KafkaError::kNotLeaderOrFollower;
  }
  target.out->error_code = error;
  target.out->records = Slices{};
  const bool has_hint =
      error == KafkaError::kNotLeaderOrFollower || error == KafkaError::kFencedLeaderEpoch;
  if (has_hint && context_.version >= kFetchHintsFirstVersion) {
    const auto& [topic, partition] = target.read.partition;
    AddLeaderHint(services_, context_, services_.leadership->Find(topic, partition),
                  target.out->current_leader, response_.node_endpoints);
  }
  const bool may_pass = error == KafkaError::kOffsetNotAvailable;
  must_answer_ = must_answer_ || (target.error == KafkaError::kNone && !may_pass);
}

void FetchCall::OnAllRead() {
  if (must_answer_) return Finish();
  const std::size_t bytes_read = round_.bytes_read();
  const bool is_behind = std::ranges::any_of(targets_, &Target::is_behind);
  waits_for_memory_ = round_.lacks_memory() && is_behind && bytes_read == 0 && !changed_;
  if (waits_for_memory_) return Park();
  if (bytes_read >= bytes_min_) return Finish();
  if (bytes_read > 0 && (is_behind || !context_.lease->may_linger())) return Finish();
  if (changed_ || bytes_read + bytes_grown_ >= bytes_min_) return ReadAgainSoon();
  Park();
}

void FetchCall::Park() {
  if (!connection_place_.waiting()) return Drop();  // the connection ended during a read
  is_parked_ = true;
  connection_place_.Arm();
  context_.connection->waiting.Join(connection_place_);
  if (timer_.value == 0) {
    timer_ = services_.loop->RunAt(deadline_, [self = shared_from_this()] { self->OnTimeOver(); });
  }
  if (!waits_for_memory_) return;
  context_.lease->Wait([call = weak_from_this()] {
    const auto self = call.lock();
    if (!self || !self->is_parked_) return;
    const TimedWork work(self->context_.throttle);
    self->ReadAll();
  });
}

void FetchCall::OnGrown(std::uint64_t bytes) {
  bytes_grown_ += bytes;
  if (waits_for_memory_) return;
  if (is_parked_ && round_.bytes_read() + bytes_grown_ >= bytes_min_) ReadAgainSoon();
}

void FetchCall::OnUnstableGrown(std::uint64_t bytes) {
  if (isolation_ == Isolation::kReadUncommitted) return OnGrown(bytes);
  unstable_grown_ = true;
}

// Only a read tells whether there is enough now.
void FetchCall::OnStableMoved() {
  if (isolation_ == Isolation::kReadCommitted) OnGrown(bytes_min_);
}

void FetchCall::OnChanged() {
  changed_ = true;
  if (is_parked_) ReadAgainSoon();
}

void FetchCall::Hurry() {
  OnChanged();
}

void FetchCall::ReadAgainSoon() {
  is_parked_ = false;
  if (std::exchange(read_is_posted_, true)) return;
  services_.loop->Post([self = shared_from_this()] {
    const TimedWork work(self->context_.throttle);
    self->read_is_posted_ = false;
    if (!self->finished_) self->ReadAll();
  });
}

// What was read last is the answer, unless there is more by now.
void FetchCall::OnTimeOver() {
  timer_ = {};
  if (finished_ || !is_parked_) return;
  if (bytes_grown_ == 0 && !unstable_grown_) return Finish();
  ReadAgainSoon();
}

// What was read of a topic is dropped if the right to it ended while the fetch waited.
void FetchCall::CheckRightsAgain() {
  const rights::Access access(services_, context_, kafka::FetchRequest::kApiKey);
  if (!access.is_enforced() || access.image().applied == checked_at_) return;
  for (const Target& target : targets_) {
    if (target.error != KafkaError::kNone) continue;
    const auto topic = access.image().FindTopic(target.read.partition.topic);
    if (topic && access.Allows(right_, topic->name)) continue;
    *target.out = {.partition_index = target.read.partition.number,
                   .error_code = topic ? KafkaError::kTopicAuthorizationFailed
                                       : KafkaError::kUnknownTopicOrPartition,
                   .high_watermark = -1,
                   .records = Slices{}};
  }
}

void FetchCall::RememberTurns() {
  std::vector<PartitionId> passed_over, served;
  for (const Target& target : targets_) {
    if (!target.is_behind) continue;
    const bool has_records = target.out->records && !target.out->records->empty();
    (has_records ? served : passed_over).push_back(target.read.partition);
  }
  turns_->Remember(passed_over, served);
}

void FetchCall::Finish() {
  RememberTurns();
  CheckRightsAgain();
  finished_ = true;
  context_.lease->StopWaiting();
  services_.loop->Cancel(timer_);
  places_.clear();
  connection_place_.Leave();
  for (const Target& target : targets_) {
    const std::size_t bytes = target.out->records ? TotalSize(*target.out->records) : 0;
    if (bytes == 0) continue;
    TopicTraffic::Counts& counts = context_.traffic->Of(target.read.partition.topic);
    counts.fetched_bytes += bytes;
    counts.fetched_records += RecordsIn(*target.out->records);
  }
  if (const auto throttle = context_.throttle.lock(); throttle && round_.bytes_read() > 0)
    throttle->Charge(metadata::QuotaType::kFetch, static_cast<double>(round_.bytes_read()));
  if (session_.state)
    session_.state->FinishFetch(response_, session_.read_at, session_.is_incremental);
  reply_(response_);
}

void FetchCall::Drop() {
  // The timer may hold the last reference.
  const auto keep_alive = shared_from_this();
  finished_ = true;
  round_.Abandon();
  context_.lease->StopWaiting();
  services_.loop->Cancel(timer_);
  timer_ = {};
  for (auto& place : places_) place.Leave();
}

}  // namespace kronika::broker

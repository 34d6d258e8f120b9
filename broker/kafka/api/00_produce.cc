// Produce (key 0), versions 3-13: appends record batches. Advertised from 0, see
// proto/kafka/produce.kmsg.
//
//   v5    the log start offset is told
//   v7    zstd may be used; before, UNSUPPORTED_COMPRESSION_TYPE (which the partition says)
//   v8    refused records and a message are told
//   v10   NOT_LEADER_OR_FOLLOWER comes with the leader and its address (KIP-951)
//   v11   TRANSACTION_ABORTABLE may be told; before, INVALID_TXN_STATE
//   v12   a transactional batch adds its partition to the transaction (KIP-890); before, the
//         coordinator only confirms that the producer did
//   v13   topics by id: a late batch for a deleted topic does not get into its successor
//
// With Kronika's own field `restore`, a partition's records are batches of a backup (decision
// 0035). With `condition`, the batch is appended only at the expected end (decision 0072).
//
// The batches of one request are handed to their partitions in the order in which they stand,
// inside the call, so that appends happen in the order of arrival. acks=0 has no answer: an error
// closes the connection. When the time of the request is over, what is not answered yet is
// REQUEST_TIMED_OUT, though it may still be committed. A partition that stands twice in a request
// gets none of its batches, and INVALID_REQUEST for each.
#include "proto/kafka/produce.h"

#include <algorithm>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

#include "broker/controller/topic_creator.h"
#include "broker/coordinator/transaction/confirmer.h"
#include "broker/kafka/api/features.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/time_limit.h"
#include "broker/kafka/request/lookup.h"
#include "broker/kafka/request/refused_batches.h"
#include "broker/model/topic_traffic.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/format_version.h"
#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

using kafka::ProduceRequest;
using kafka::ProduceResponse;
using Appended = ProduceResponse::Partition;

constexpr std::int16_t kProduceHintsFirstVersion = 10;
constexpr std::int16_t kAbortableFirstVersion = 11;
constexpr std::int16_t kAddsPartitionFirstVersion = 12;
constexpr std::int16_t kProduceTopicIdsFirstVersion = 13;
// With acks=0 Kafka ignores the timeout, and a refused batch is lost.
constexpr std::int32_t kUnacknowledgedWaitMs = 30'000;
constexpr std::string_view kAdminClientId = "__admin_client";

// Turns what a transaction's coordinator said into an error that producers of `version` act on.
// They retry after NOT_ENOUGH_REPLICAS without looking for another leader.
void TranslateForProducer(AppendResult& result, std::int16_t version) {
  const bool is_ending =
      result.error == KafkaError::kConcurrentTransactions && version < kAddsPartitionFirstVersion;
  if (is_ending || result.error == KafkaError::kCoordinatorNotAvailable) {
    result.text = "the transaction could not be verified with its coordinator: " +
                  std::string(kafka::Text(result.error));
    result.error = KafkaError::kNotEnoughReplicas;
  } else if (result.error == KafkaError::kTransactionAbortable) {
    result.text = "the partition was not added to the transaction";
    if (version < kAbortableFirstVersion) result.error = KafkaError::kInvalidTxnState;
  }
}

// A version has either the topic's name or its id. The number is first, as it is quick to compare.
using PartitionName = std::tuple<std::int32_t, std::string_view, Uuid>;

std::size_t CountPartitions(const ProduceRequest& request) {
  std::size_t out = 0;
  for (const auto& topic : request.topic_data) out += topic.partition_data.size();
  return out;
}

std::set<PartitionName> RepeatedPartitions(const ProduceRequest& request) {
  const std::size_t count = CountPartitions(request);
  if (count < 2) return {};
  std::vector<PartitionName> names;
  names.reserve(count);
  for (const auto& topic : request.topic_data) {
    for (const auto& part : topic.partition_data)
      names.emplace_back(part.index, topic.name, topic.topic_id);
  }
  std::ranges::sort(names);
  std::set<PartitionName> repeated;
  for (std::size_t i = 1; i < count; ++i) {
    if (names[i] == names[i - 1]) repeated.insert(names[i]);
  }
  return repeated;
}

// A request under way. Held by the completions of its appends, and by its timer.
class ProduceCall : public std::enable_shared_from_this<ProduceCall> {
 public:
  ProduceCall(const Services& services, const RequestContext& context,
              const ProduceRequest& request, Reply<ProduceResponse> reply)
      : services_(services),
        context_(context),
        acks_(static_cast<Acks>(request.acks)),
        timeout_ms_(acks_ == Acks::kNone ? std::max(request.timeout_ms, kUnacknowledgedWaitMs)
                                         : request.timeout_ms),
        reply_(std::move(reply)),
        response_(MakeErrorResponse(request, KafkaError::kNone)) {}

  void Start(const ProduceRequest& request) {
    const auto image = services_.metadata->Image();
    const auto repeated = RepeatedPartitions(request);
    if (const auto throttle = context_.throttle.lock())
      has_request_quota_ = throttle->budget(metadata::QuotaType::kRequest) != nullptr;
    started_.reserve(CountPartitions(request));
    for (std::size_t t = 0; t < request.topic_data.size(); ++t) {
      const auto& data = request.topic_data[t];
      const auto topic = by_id() ? image->FindTopic(data.topic_id) : image->FindTopic(data.name);
      const std::size_t topic_hash =
          by_id() ? std::hash<Uuid>{}(data.topic_id) : std::hash<std::string_view>{}(data.name);
      for (std::size_t p = 0; p < data.partition_data.size(); ++p) {
        const auto& part = data.partition_data[p];
        if (!repeated.contains({part.index, data.name, data.topic_id})) {
          StartAppend({t, p}, topic, topic_hash, part, request.transactional_id);
        } else {
          Refuse({t, p}, KafkaError::kInvalidRequest);
        }
      }
    }
    all_started_ = true;
    if (waiting_ == 0) return Finish();
    if (acks_ != Acks::kNone) StartTimer();
  }

 private:
  // Where one partition stands in the response.
  struct Place {
    std::size_t topic;
    std::size_t partition;
  };
  // Kept here, so that the completion of an append is small enough to need no allocation.
  struct Started {
    Place place;
    SentBatch sent;
  };
  Appended& At(Place place) {
    return response_.responses[place.topic].partition_responses[place.partition];
  }

  bool by_id() const { return context_.version >= kProduceTopicIdsFirstVersion; }

  void StartAppend(Place place, const metadata::TopicPtr& topic, std::size_t topic_hash,
                   const ProduceRequest::Partition& data,
                   std::optional<std::string_view> transactional_id) {
    Slice batch = data.records.value_or(Slice{});
    const auto header = wal::ParseBatchHeader(batch.bytes());
    const SentBatch sent{.topic = topic ? topic->id : Uuid{},
                         .topic_hash = topic_hash,
                         .partition = data.index,
                         .records = header ? header->record_count : 0,
                         .bytes = batch.size(),
                         .producer_id = header ? header->producer_id : -1,
                         .first_sequence = header ? header->base_sequence : -1,
                         .producer_epoch = header ? header->producer_epoch : std::int16_t{-1},
                         .arrival = context_.refused_batches->NextArrival()};
    FoundReplica replica{.error = Check(topic.get(), transactional_id.has_value())};
    if (replica.error == KafkaError::kNone) replica = FindReplica(services_, *topic, data.index);
    if (replica.error != KafkaError::kNone) {
      if (replica.error == KafkaError::kNotLeaderOrFollower) AddHint(place, sent.topic, data.index);
      return Refuse(place, context_.refused_batches->Note(sent, replica.error));
    }
    ++waiting_;
    if (acks_ == Acks::kLeader || !HasFollowers(*topic, data.index)) has_local_write_ = true;
    At(place).error_code = KafkaError::kRequestTimedOut;  // until it is answered
    const std::size_t at = started_.size();
    AppendDone done = [self = shared_from_this(), at](AppendResult result) {
      self->OnAppended(self->started_[at], std::move(result));
    };
    started_.push_back({place, sent});
    if (data.restore) {
      if (auto refused = RefuseRestore(*topic, data.restore->mark))
        return done(std::move(*refused));
      return replica.partition->Restore(
          {std::move(batch), data.restore->log_start, data.restore->log_end,
           std::string(data.restore->catalog.text())},
          std::move(done));
    }
    AppendRequest append{.batch = std::move(batch),
                         .acks = acks_,
                         .produce_version = context_.version,
                         .from_client = true,
                         .timeout_ms = timeout_ms_,
                         .connection = context_.connection_id,
                         .charge_work = WorkCharger()};
    append.follows_refusal = [this, at] {  // `done` keeps this call alive
      return context_.refused_batches->FollowsRefusal(started_[at].sent);
    };
    if (data.condition) {
      if (auto refused = RefuseCondition(header && header->transactional()))
        return done(std::move(*refused));
      append.expected_end = data.condition->expected_end;
    }
    if (header && header->transactional()) {
      if (auto refused = RefuseTransactional(transactional_id.has_value()))
        return done(std::move(*refused));
      append.ask_coordinator = CoordinatorQuery(sent, *transactional_id);
    }
    replica.partition->Append(std::move(append), std::move(done));
  }

  AskCoordinator CoordinatorQuery(const SentBatch& sent, std::string_view transactional_id) const {
    return [&confirmer = *services_.confirmer, sent, id = std::string(transactional_id),
            adds = context_.version >= kAddsPartitionFirstVersion](ProducerAndEpoch producer,
                                                                   ConfirmationDone done) {
      confirmer.Confirm({.transactional_id = id,
                         .producer = producer,
                         .topic = sent.topic,
                         .partition = sent.partition,
                         .add = adds},
                        std::move(done));
    };
  }

  // Null unless the client has a request quota.
  ChargeWork WorkCharger() const {
    if (!has_request_quota_) return nullptr;
    return [weak = context_.throttle](Duration work) {
      if (const auto throttle = weak.lock()) throttle->ChargeTime(work);
    };
  }

  std::optional<AppendResult> RefuseCondition(bool transactional) const {
    if (acks_ == Acks::kAll && !transactional) return std::nullopt;
    return AppendResult{.error = KafkaError::kInvalidRequest,
                        .text = "a conditional append needs acks=all, and cannot be transactional"};
  }

  std::optional<AppendResult> RefuseRestore(const metadata::Topic& topic,
                                            std::string_view mark) const {
    const Status known =
        NeedsFormatVersion(*services_.metadata->Image(), metadata::kVersionOfRestore);
    if (!known)
      return AppendResult{.error = KafkaError::kUnsupportedVersion, .text = known.error().text};
    const std::string* own = topic.Config(metadata::kRestoreConfig);
    if (own && *own == mark) return std::nullopt;
    return AppendResult{
        .error = KafkaError::kPolicyViolation,
        .text = "the topic was not created by this restore, or its restore is already complete"};
  }

  std::optional<AppendResult> RefuseTransactional(bool has_id) const {
    if (!has_id) {
      return AppendResult{.error = KafkaError::kTransactionalIdAuthorizationFailed,
                          .text = "a transactional batch needs a transactional id in its request"};
    }
    // The producer got its epoch from a broker that has the feature, so this one soon has it, too.
    if (auto missing = MissingFeature(services_, Feature::kTransactions))
      return AppendResult{.error = KafkaError::kNotEnoughReplicas,
                          .text = std::move(missing->text)};
    return std::nullopt;
  }

  // What can be seen without the partition; the batch is the partition's to check.
  KafkaError Check(const metadata::Topic* topic, bool in_transaction) const {
    if (topic == nullptr)
      return by_id() ? KafkaError::kUnknownTopicId : KafkaError::kUnknownTopicOrPartition;
    if (!topic->internal()) return KafkaError::kNone;
    // One unreadable record about a transaction would fence every replica (SAFETY T2).
    const bool about_transactions = in_transaction || topic->name == kTransactionTopic;
    const bool allowed = context_.client_id == kAdminClientId && !about_transactions;
    return allowed ? KafkaError::kNone : KafkaError::kInvalidTopicException;
  }

  void Refuse(Place place, KafkaError error) {
    At(place).error_code = error;
    At(place).error_message = kafka::Text(error);
    failed_ = true;
  }

  void OnAppended(const Started& started, AppendResult result) {
    const auto& [place, sent] = started;
    TranslateForProducer(result, context_.version);
    if (result.error != KafkaError::kNone) {
      const KafkaError error = context_.refused_batches->Note(sent, result.error);
      if (error != result.error)
        result = {.error = error,
                  .text = "the previous batch for this partition was rejected: resend both"};
    }
    if (finished_) return;
    Appended& out = At(place);
    out.error_code = result.error;
    out.base_offset = result.base_offset;
    out.log_append_time_ms = result.log_append_time_ms;
    out.log_start_offset = result.log_start_offset;
    if (result.error == KafkaError::kNone) {
      TopicTraffic::Counts& counts = context_.traffic->Of(sent.topic);
      counts.produced_bytes += sent.bytes;
      counts.produced_records += static_cast<std::uint64_t>(sent.records);
    } else {
      failed_ = true;
      out.error_message =
          result.text.empty() ? std::string(kafka::Text(result.error)) : result.text;
      for (auto& record : result.records) {
        auto& refused = out.record_errors.emplace_back();
        refused.batch_index = record.index;
        refused.batch_index_error_message = std::move(record.text);
      }
      if (result.error == KafkaError::kNotLeaderOrFollower)
        AddHint(place, sent.topic, sent.partition);
    }
    --waiting_;
    if (waiting_ == 0 && all_started_) Finish();
  }

  void AddHint(Place place, const Uuid& topic, std::int32_t partition) {
    if (context_.version < kProduceHintsFirstVersion) return;
    AddLeaderHint(services_, context_, services_.leadership->Find(topic, partition),
                  At(place).current_leader, response_.node_endpoints);
  }

  void StartTimer() {
    timer_ = services_.loop->RunAfter(WriteTimeLimit(timeout_ms_, has_local_write_),
                                      [self = shared_from_this()] { self->OnTimeout(); });
  }

  void OnTimeout() {
    if (finished_) return;
    timer_ = {};
    for (std::size_t t = 0; t < response_.responses.size(); ++t) {
      for (std::size_t p = 0; p < response_.responses[t].partition_responses.size(); ++p) {
        const bool is_open = At({t, p}).error_code == KafkaError::kRequestTimedOut;
        if (is_open) Refuse({t, p}, KafkaError::kRequestTimedOut);
      }
    }
    Finish();
  }

  void Finish() {
    finished_ = true;
    services_.loop->Cancel(timer_);
    if (acks_ != Acks::kNone) return reply_(response_);
    if (failed_) return reply_.Close("a produce request with acks=0 failed", response_);
    reply_.Nothing();
  }

  const Services& services_;
  const RequestContext context_;
  const Acks acks_;
  const std::int32_t timeout_ms_;
  Reply<ProduceResponse> reply_;
  ProduceResponse response_;
  std::vector<Started> started_;
  std::size_t waiting_ = 0;
  bool all_started_ = false;
  bool has_local_write_ = false;
  bool has_request_quota_ = false;
  bool failed_ = false;
  bool finished_ = false;
  TimerId timer_;
};

bool IsAcks(std::int16_t acks) {
  return acks >= -1 && acks <= 1;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<ProduceRequest> request, Reply<ProduceResponse> reply) {
  if (const auto throttle = context.throttle.lock()) {
    throttle->Charge(metadata::QuotaType::kProduce, static_cast<double>(context.request_bytes));
    if (request->acks == 0) throttle->ExemptWork();  // as in Kafka
  }
  if (!IsAcks(request->acks)) {
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidRequiredAcks,
                                   kafka::Text(KafkaError::kInvalidRequiredAcks)));
  }
  std::make_shared<ProduceCall>(services, context, *request, std::move(reply))->Start(*request);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(Produce, &broker::Answer)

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
// On the request's loop. Each shard gets its batches in one message (shard/shard_append.h), which
// is sent inside the call, so that appends happen in the order of arrival. acks=0 has no answer: an
// error closes the connection. A partition that stands twice in a request gets none of its batches,
// and INVALID_REQUEST for each.
#include "proto/kafka/produce.h"

#include <algorithm>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

#include "base/planted.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/time_limit.h"
#include "broker/kafka/records/shard/shard_append.h"
#include "broker/kafka/request/lookup.h"
#include "broker/model/topic_traffic.h"
#include "metadata/configs/topic_configs.h"
#include "wal/record_batch.h"

namespace kronika::broker {
namespace {

using kafka::ProduceRequest;
using kafka::ProduceResponse;
using Appended = ProduceResponse::Partition;

constexpr std::int16_t kProduceHintsFirstVersion = 10;
constexpr std::int16_t kProduceTopicIdsFirstVersion = 13;
// With acks=0 Kafka ignores the timeout, and a refused batch is lost.
constexpr std::int32_t kUnacknowledgedWaitMs = 30'000;
constexpr std::string_view kAdminClientId = "__admin_client";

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

// A request under way. Held by the callbacks of its questions to the shards.
class ProduceCall : public std::enable_shared_from_this<ProduceCall> {
 public:
  ProduceCall(const RecordServices& services, RequestContext context, const ProduceRequest& request,
              Reply<ProduceResponse> reply)
      : services_(services),
        context_(std::move(context)),
        acks_(static_cast<Acks>(request.acks)),
        reply_(std::move(reply)),
        response_(MakeErrorResponse(request, KafkaError::kNone)),
        shares_(services.shards.size()) {}

  void Start(const ProduceRequest& request) {
    const auto image = services_.metadata->Image();
    const auto repeated = RepeatedPartitions(request);
    share_size_ = 1 + (CountPartitions(request) / shares_.size());
    for (std::size_t t = 0; t < request.topic_data.size(); ++t) {
      const auto& data = request.topic_data[t];
      const auto topic = by_id() ? image->FindTopic(data.topic_id) : image->FindTopic(data.name);
      const std::size_t topic_hash =
          by_id() ? std::hash<Uuid>{}(data.topic_id) : std::hash<std::string_view>{}(data.name);
      for (std::size_t p = 0; p < data.partition_data.size(); ++p) {
        const auto& part = data.partition_data[p];
        if (!repeated.contains({part.index, data.name, data.topic_id})) {
          AddBatch({t, p}, topic.get(), topic_hash, part, request.transactional_id.has_value());
        } else {
          Refuse({t, p}, KafkaError::kInvalidRequest);
        }
      }
    }
    const AppendRules rules = RulesFor(request);
    for (ShardId shard = 0; shard < shares_.size(); ++shard) {
      if (!shares_[shard].batches.empty()) AskShard(shard, rules);
    }
    CountAnswer();
  }

 private:
  // Where one partition stands in the response.
  struct Place {
    std::size_t topic;
    std::size_t partition;
  };
  struct Started {
    Place place;
    PartitionId partition;
    std::size_t bytes;
    std::int32_t records;
  };
  // The batches for one shard, and what is kept of them here.
  struct Share {
    std::vector<BatchToAppend> batches;
    std::vector<Started> started;
  };
  Appended& At(Place place) {
    return response_.responses[place.topic].partition_responses[place.partition];
  }

  bool by_id() const { return context_.version >= kProduceTopicIdsFirstVersion; }

  void AddBatch(Place place, const metadata::Topic* topic, std::size_t topic_hash,
                const ProduceRequest::Partition& data, bool has_transactional_id) {
    Slice batch = data.records.value_or(Slice{});
    auto header = wal::ParseBatchHeader(batch.bytes());
    // Other formats have other fields in these places. The partition refuses them.
    if (header && header->magic != 2) header = wal::BatchHeader{};
    const SentBatch sent{.topic = topic != nullptr ? topic->id : Uuid{},
                         .topic_hash = topic_hash,
                         .partition = data.index,
                         .records = header ? header->record_count : 0,
                         .producer_id = header ? header->producer_id : -1,
                         .first_sequence = header ? header->base_sequence : -1,
                         .producer_epoch = header ? header->producer_epoch : std::int16_t{-1},
                         .early_refusals = early_refusals_};
    KafkaError error = Check(topic, data.index, has_transactional_id);
    ShardId shard = kMainShard;
    if (error == KafkaError::kNone) {
      const auto& partition = *topic->partitions[static_cast<std::size_t>(data.index)];
      shard = services_.shards.map().Of(*topic, partition);
      if (services_.shards[shard].is_silent()) error = KafkaError::kNotLeaderOrFollower;
    }
    if (error != KafkaError::kNone) {
      // Otherwise the producer's next batch could overtake the retry.
      if (sent.producer_id >= 0 && !KRONIKA_PLANTED("refusal-not-passed-on"))
        services_.early_refusals->Note(sent, error);
      return Refuse(place, error);
    }
    if (acks_ == Acks::kLeader || !HasFollowers(*topic, data.index)) has_local_write_ = true;
    Share& share = shares_[shard];
    if (share.batches.empty()) {
      share.batches.reserve(share_size_);
      share.started.reserve(share_size_);
    }
    share.started.push_back({place, {sent.topic, data.index}, batch.size(), sent.records});
    BatchToAppend& out = share.batches.emplace_back(sent, std::move(batch));
    out.is_transactional = header && header->transactional();
    std::optional<AppendResult> refusal;
    if (data.restore) {
      refusal = RefuseRestore(*topic, data.restore->mark);
      out.restore = std::make_unique<RestoreRequest>(std::exchange(out.batch, {}),
                                                     data.restore->log_start, data.restore->log_end,
                                                     std::string(data.restore->catalog.text()));
    } else if (data.condition) {
      refusal = RefuseCondition(out.is_transactional);
      out.expected_end = data.condition->expected_end;
    } else if (out.is_transactional && !has_transactional_id) {
      refusal =
          AppendResult{.error = KafkaError::kTransactionalIdAuthorizationFailed,
                       .text = "a transactional batch needs a transactional id in its request"};
    }
    if (refusal) out.refusal = std::make_unique<AppendResult>(*std::move(refusal));
  }

  AppendRules RulesFor(const ProduceRequest& request) const {
    AppendRules out{.acks = acks_,
                    .version = context_.version,
                    .timeout_ms = request.timeout_ms,
                    .connection = context_.connection_id,
                    .transactional_id = std::string(request.transactional_id.value_or(""))};
    if (acks_ == Acks::kNone) {
      out.timeout_ms = std::max(request.timeout_ms, kUnacknowledgedWaitMs);
    } else {
      out.time_limit = WriteTimeLimit(request.timeout_ms, has_local_write_);
    }
    out.work = RemoteWork(context_.throttle);
    return out;
  }

  void AskShard(ShardId shard, const AppendRules& rules) {
    using Results = std::vector<AppendResult>;
    ++waiting_;
    services_.shards[shard].Ask<Results>(
        [batches = std::move(shares_[shard].batches), rules = rules](
            ShardServices& there, Callback<Results> answer) mutable {
          if (KRONIKA_PLANTED("append-from-wrong-loop")) {
            return there.asker.Send([&there, batches = std::move(batches), rules,
                                     answer = std::move(answer)]() mutable {
              AppendInShard(there, std::move(batches), rules, std::move(answer));
            });
          }
          AppendInShard(there, std::move(batches), std::move(rules), std::move(answer));
        },
        [self = shared_from_this(), shard](Result<Results> results) {
          const std::vector<Started>& started = self->shares_[shard].started;
          if (!results) results = Results(started.size(), {KafkaError::kNotLeaderOrFollower});
          for (std::size_t i = 0; i < started.size(); ++i)
            self->OnAppended(started[i], (*results)[i]);
          self->CountAnswer();
        });
  }

  std::optional<AppendResult> RefuseCondition(bool transactional) const {
    if (acks_ == Acks::kAll && !transactional) return std::nullopt;
    return AppendResult{.error = KafkaError::kInvalidRequest,
                        .text = "a conditional append needs acks=all, and cannot be transactional"};
  }

  static std::optional<AppendResult> RefuseRestore(const metadata::Topic& topic,
                                                   std::string_view mark) {
    const std::string* own = topic.Config(metadata::kRestoreConfig);
    if (own && *own == mark) return std::nullopt;
    return AppendResult{
        .error = KafkaError::kPolicyViolation,
        .text = "the topic was not created by this restore, or its restore is already complete"};
  }

  // What can be seen without the partition; the batch is the partition's to check.
  KafkaError Check(const metadata::Topic* topic, std::int32_t partition,
                   bool in_transaction) const {
    if (topic == nullptr)
      return by_id() ? KafkaError::kUnknownTopicId : KafkaError::kUnknownTopicOrPartition;
    if (topic->internal()) {
      // One unreadable record about a transaction would fence every replica (SAFETY T2).
      const bool about_transactions = in_transaction || topic->name == kafka::kTransactionTopic;
      if (context_.client_id != kAdminClientId || about_transactions)
        return KafkaError::kInvalidTopicException;
    }
    return HasPartition(*topic, partition) ? KafkaError::kNone
                                           : KafkaError::kUnknownTopicOrPartition;
  }

  void Refuse(Place place, KafkaError error) {
    At(place).error_code = error;
    At(place).error_message = kafka::Text(error);
    failed_ = true;
  }

  void OnAppended(const Started& started, AppendResult& result) {
    Appended& out = At(started.place);
    out.error_code = result.error;
    out.base_offset = result.base_offset;
    out.log_append_time_ms = result.log_append_time_ms;
    out.log_start_offset = result.log_start_offset;
    if (result.error == KafkaError::kNone) {
      TopicTraffic::Counts& counts = context_.traffic->Of(started.partition.topic);
      counts.produced_bytes += started.bytes;
      counts.produced_records += static_cast<std::uint64_t>(started.records);
    } else {
      failed_ = true;
      out.error_message =
          result.text.empty() ? std::string(kafka::Text(result.error)) : result.text;
      for (auto& record : result.records) {
        auto& refused = out.record_errors.emplace_back();
        refused.batch_index = record.index;
        refused.batch_index_error_message = std::move(record.text);
      }
      if (result.error == KafkaError::kNotLeaderOrFollower) AddHint(started);
    }
  }

  void AddHint(const Started& started) {
    if (context_.version < kProduceHintsFirstVersion) return;
    const auto& [topic, partition] = started.partition;
    AddLeaderHint(services_, context_, services_.leadership->Find(topic, partition),
                  At(started.place).current_leader, response_.node_endpoints);
  }

  void CountAnswer() {
    if (--waiting_ > 0) return;
    if (acks_ != Acks::kNone) return reply_(response_);
    if (failed_) return reply_.Close("a produce request with acks=0 failed", response_);
    reply_.Nothing();
  }

  const RecordServices& services_;
  const RequestContext context_;
  const Acks acks_;
  Reply<ProduceResponse> reply_;
  ProduceResponse response_;
  const std::uint64_t early_refusals_ = services_.early_refusals->count();
  std::vector<Share> shares_;   // by shard
  std::size_t share_size_ = 0;  // if the batches are spread evenly
  std::size_t waiting_ = 1;     // for Start(), and for each shard that is asked
  bool has_local_write_ = false;
  bool failed_ = false;
};

bool IsAcks(std::int16_t acks) {
  return acks >= -1 && acks <= 1;
}

void Answer(const RecordServices& services, const RequestContext& context,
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

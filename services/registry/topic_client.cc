// See topic_client.h.
#include "services/registry/topic_client.h"

#include "client/admin/admin.h"
#include "client/admin/configs.h"
#include "metadata/configs/schemas_topic.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/produce.h"
#include "wal/record_builder.h"

namespace kronika::registry {
namespace {

using kafka::KafkaError;
using metadata::kSchemasTopic;

constexpr client::Milliseconds kFetchWait{1000};
constexpr kafka::VersionRange kProduceByTopicId{13, 127};

std::vector<std::pair<std::string, std::string>> OwnedTopicConfigs() {
  return {{"cleanup.policy", "compact"},
          {"max.message.bytes", std::to_string(kMessageBytesMax + (64 << 10))},
          {std::string(metadata::kSchemaRegistryConfig), "true"}};
}

Error TopicError(KafkaError error, std::string_view detail = {}) {
  return client::FromKafka(error, "topic _schemas", detail);
}

Error MissingPartition() {
  return {ErrorCode::kUnavailable, "the broker's response lacks the partition", "topic _schemas"};
}

Slice BuildBatch(const std::vector<Record>& records) {
  wal::RecordBuilder builder({});
  const std::int64_t now_ms = client::WallMilliseconds();
  for (const auto& [key, value] : records)
    builder.Add({.timestamp = now_ms, .key = key, .value = value});
  return builder.Build();
}

}  // namespace

Result<client::Fetched> TopicClient::Fetch(const Uuid& topic_id, std::int64_t offset) {
  KRONIKA_ASSIGN(const std::int32_t leader, Leader());
  const auto connection = cluster_.To(leader);
  if (!connection) return ForgetLeader(connection.error());
  const client::Moment deadline = cluster_.RequestDeadline();
  const Status sent = SendFetch(**connection,
                                {.topic = std::string(kSchemasTopic),
                                 .topic_id = topic_id,
                                 .partitions = {{.partition = 0, .offset = offset}},
                                 .wait_max = kFetchWait},
                                deadline);
  auto fetched = sent ? ReceiveFetch(**connection, deadline) : std::unexpected(sent.error());
  if (!fetched) return ForgetLeader(fetched.error());
  if (fetched->empty()) return ForgetLeader(MissingPartition());
  const KafkaError error = fetched->front().error;
  if (error != KafkaError::kNone && error != KafkaError::kOffsetOutOfRange)
    return ForgetLeader(TopicError(error));
  return std::move(fetched->front());
}

Result<std::int64_t> TopicClient::LogStart() {
  return ListOffset(client::kStartOfLog);
}

Result<std::int64_t> TopicClient::ConfirmedEnd() {
  return ListOffset(client::kEndOfLog);
}

// Only one batch can ever be committed at the expected end, so sending it again is safe.
Result<bool> TopicClient::Append(const ConditionalAppend& append, client::Moment deadline) {
  const Slice batch = BuildBatch(append.records);
  bool may_be_appended = false;
  for (;;) {
    const Status produced = Produce(append, batch);
    if (produced) return true;
    Error why = produced.error();
    const KafkaError code = client::KafkaErrorOf(why);
    if (code == KafkaError::kOffsetOutOfRange) {
      if (!may_be_appended) return false;
      auto ours = IsInLog(append, batch);
      if (ours) return ours;
      why = ours.error();
    } else if (code != KafkaError::kNone && !kafka::IsRetriable(code) && !may_be_appended) {
      return std::unexpected(std::move(why));
    } else if (code != KafkaError::kNotEnoughReplicas) {
      may_be_appended = true;
    }
    if (client::Now() >= deadline || why.code == ErrorCode::kDenied) {
      why.code = may_be_appended ? ErrorCode::kTimedOut : ErrorCode::kUnavailable;
      return std::unexpected(std::move(why));
    }
    cluster_.PauseAfter(why);
  }
}

Status TopicClient::CreateTopic(std::size_t brokers) {
  client::NewTopic topic{
      .name = std::string(kSchemasTopic), .partitions = 1, .configs = OwnedTopicConfigs()};
  // Records of every topic depend on this one, whatever the default is.
  if (brokers >= 3) topic.replication_factor = 3;
  const Status created = client::CreateTopic(cluster_, topic);
  return created || created.error().code == ErrorCode::kAlreadyExists ? Status() : created;
}

Status TopicClient::AdoptTopic() {
  std::vector<client::ConfigEdit> edits;
  for (auto& [name, value] : OwnedTopicConfigs()) edits.push_back({name, value});
  return AlterConfigs(cluster_, client::ConfigOwner::Topic(std::string(kSchemasTopic)), edits,
                      false);
}

Result<std::int32_t> TopicClient::Leader() {
  if (leader_) return *leader_;
  KRONIKA_ASSIGN(const auto topic, cluster_.DescribeTopic(std::string(kSchemasTopic)));
  if (topic.partitions.empty() || topic.partitions.front().leader < 0)
    return std::unexpected(TopicError(KafkaError::kLeaderNotAvailable));
  return *(leader_ = topic.partitions.front().leader);
}

Result<std::int64_t> TopicClient::ListOffset(std::int64_t timestamp) {
  KRONIKA_ASSIGN(const std::int32_t leader, Leader());
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = PatienceOfBroker(cluster_);
  auto& topic = request.topics.emplace_back();
  topic.name = kSchemasTopic;
  topic.partitions.push_back({.partition_index = 0, .timestamp = timestamp});
  const auto answer = cluster_.CallAt(leader, request);
  if (!answer) return ForgetLeader(answer.error());
  if (answer->topics.empty() || answer->topics.front().partitions.empty())
    return ForgetLeader(MissingPartition());
  const auto& partition = answer->topics.front().partitions.front();
  if (partition.error_code != KafkaError::kNone)
    return ForgetLeader(TopicError(partition.error_code));
  return partition.offset;
}

Status TopicClient::Produce(const ConditionalAppend& append, const Slice& batch) {
  KRONIKA_ASSIGN(const std::int32_t leader, Leader());
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = PatienceOfBroker(cluster_);
  auto& topic = request.topic_data.emplace_back();
  topic.topic_id = append.topic_id;
  auto& sent = topic.partition_data.emplace_back();
  sent.records = batch;
  sent.condition.emplace().expected_end = append.expected_end;
  const auto answer = cluster_.CallAt(leader, request, kProduceByTopicId);
  if (!answer) return ForgetLeader(answer.error());
  if (answer->responses.empty() || answer->responses.front().partition_responses.empty())
    return ForgetLeader(MissingPartition());
  const auto& partition = answer->responses.front().partition_responses.front();
  if (partition.error_code == KafkaError::kNone) return {};
  Error why = TopicError(partition.error_code, partition.error_message.value_or(""));
  if (partition.error_code == KafkaError::kOffsetOutOfRange) return std::unexpected(std::move(why));
  return ForgetLeader(std::move(why));
}

// A topic's compression changes a batch's bytes, so the records are compared.
Result<bool> TopicClient::IsInLog(const ConditionalAppend& append, const Slice& batch) {
  const auto first_records = [&](const Slice& batches, std::int64_t from) {
    std::vector<std::pair<std::string, std::string>> out;
    const auto collect = [&](const wal::BatchHeader&, const wal::RecordView& record) {
      if (out.size() < append.records.size())
        out.emplace_back(AsText(record.key.value_or(Bytes())),
                         AsText(record.value.value_or(Bytes())));
    };
    IgnoreError(client::ReadRecords(batches, from, collect), "what cannot be read is not ours");
    return out;
  };
  KRONIKA_ASSIGN(const auto fetched, Fetch(append.topic_id, append.expected_end));
  if (fetched.records.size() == 0)
    return Fail(ErrorCode::kUnavailable, "a write is not committed yet", "topic _schemas");
  return first_records(fetched.records, append.expected_end) == first_records(batch, 0);
}

std::unexpected<Error> TopicClient::ForgetLeader(Error why) {
  if (leader_) cluster_.Drop(*std::exchange(leader_, std::nullopt));
  return std::unexpected(std::move(why));
}

}  // namespace kronika::registry

// ListOffsets (key 2), versions 1-11: offsets by time.
//
//   timestamp   -1        the end; with read_committed the last stable offset
//               -2        the start
//               -3 (v7)   the record with the largest timestamp
//               -4 (v8)   the local start
//               -5 (v9)   the last tiered offset
//               -6 (v11)  the first offset that waits for its upload
//               ≥ 0       the first record that is not older
//               Anything else, or too early a version, is UNSUPPORTED_VERSION for that partition.
//   v4          the client's leader epoch is checked, and the offset's is told. That of a deleted
//               topic of the same name counts as none: admin clients never refresh it.
//   before v5   OFFSET_NOT_AVAILABLE is LEADER_NOT_AVAILABLE
//   v10         a time limit; clients that know of none send 0, and the broker's own holds
//
// Only the leader answers; a partition that is asked for twice is INVALID_REQUEST.
#include "proto/kafka/list_offsets.h"

#include <map>
#include <optional>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"

namespace kronika::broker {
namespace {

using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;
using Found = ListOffsetsResponse::Partition;

constexpr std::int16_t kNotAvailableFirstVersion = 5;
constexpr std::int16_t kTimeLimitFirstVersion = 10;
constexpr std::int32_t kTimeLimitMs = 30'000;

// What to ask the partition; nothing if the version does not know the timestamp.
std::optional<OffsetQuery::Kind> KindOf(std::int64_t timestamp, std::int16_t version) {
  if (timestamp >= 0) return OffsetQuery::Kind::kTimestamp;
  if (timestamp == -1) return OffsetQuery::Kind::kLatest;
  if (timestamp == -2) return OffsetQuery::Kind::kEarliest;
  if (timestamp == -3 && version >= 7) return OffsetQuery::Kind::kMaxTimestamp;
  if (timestamp == -4 && version >= 8) return OffsetQuery::Kind::kEarliestLocal;
  if (timestamp == -5 && version >= 9) return OffsetQuery::Kind::kLatestTiered;
  if (timestamp == -6 && version >= 11) return OffsetQuery::Kind::kEarliestPendingUpload;
  return std::nullopt;
}

void Fill(Found& out, const OffsetAnswer& answer, std::int16_t version) {
  out.error_code = answer.error;
  if (answer.error == KafkaError::kOffsetNotAvailable && version < kNotAvailableFirstVersion)
    out.error_code = KafkaError::kLeaderNotAvailable;
  out.offset = answer.offset;
  out.timestamp = answer.timestamp_ms;
  out.leader_epoch = answer.leader_epoch;
}

struct OffsetQuestion {
  OffsetQuery query;
  std::int32_t client_epoch = -1;
};

void FindOffsetOnLeader(Partition& replica, const OffsetQuestion& asked, OffsetDone done) {
  const KafkaError refused = CheckLeadsIn(replica, asked.client_epoch);
  if (refused != KafkaError::kNone) return done({.error = refused});
  replica.FindOffset(asked.query, std::move(done));
}

Duration LimitOf(const ListOffsetsRequest& request, std::int16_t version) {
  const bool given = version >= kTimeLimitFirstVersion && request.timeout_ms > 0;
  return std::chrono::milliseconds(given ? request.timeout_ms : kTimeLimitMs);
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<ListOffsetsRequest> request, Reply<ListOffsetsResponse> reply) {
  const auto image = services.metadata->Image();
  const Isolation isolation =
      request->isolation_level == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
  PartitionQuestions<OffsetQuestion, OffsetAnswer> questions(services.shards);
  for (const auto& asked : request->topics) {
    const auto topic = image->FindTopic(asked.name);
    std::map<std::int32_t, int> times;
    for (const auto& partition : asked.partitions) ++times[partition.partition_index];
    for (const auto& partition : asked.partitions) {
      const auto kind = KindOf(partition.timestamp, context.version);
      if (times[partition.partition_index] > 1) {
        questions.Refuse(KafkaError::kInvalidRequest);
      } else if (!topic) {
        questions.Refuse(KafkaError::kUnknownTopicOrPartition);
      } else if (!kind) {
        questions.Refuse(KafkaError::kUnsupportedVersion);
      } else {
        const OffsetQuery query{
            .kind = *kind, .timestamp_ms = partition.timestamp, .isolation = isolation};
        const std::int32_t epoch = partition.current_leader_epoch;
        const bool is_foreign = IsEpochOfEarlierTopic(*topic, partition.partition_index, epoch);
        questions.Add(topic.get(), partition.partition_index, {query, is_foreign ? -1 : epoch});
      }
    }
  }
  auto fill = [version = context.version](Found& out, const OffsetAnswer& answer) {
    Fill(out, answer, version);
  };
  std::move(questions).Ask(
      LimitOf(*request, context.version), &FindOffsetOnLeader,
      ReplyWithAnswers(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut),
                       fill));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListOffsets, &broker::Answer)

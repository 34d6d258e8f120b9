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
//   v4          the client's leader epoch is checked, and the offset's is told
//   before v5   OFFSET_NOT_AVAILABLE is LEADER_NOT_AVAILABLE
//   v10         a time limit; clients that know of none send 0, and the broker's own holds
//
// Only the leader answers; a partition that is asked for twice is INVALID_REQUEST.
#include "proto/kafka/list_offsets.h"

#include <map>
#include <optional>

#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;
using AskedOffset = ListOffsetsRequest::Partition;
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

// What holds for the whole request.
struct Terms {
  std::int16_t version = 0;
  Isolation isolation = Isolation::kReadUncommitted;
};

void Ask(const Services& services, const metadata::Topic& topic, const AskedOffset& asked,
         const Terms& terms, OffsetDone done) {
  const auto refuse = [&](KafkaError error) { done({.error = error}); };
  const auto kind = KindOf(asked.timestamp, terms.version);
  if (!kind) return refuse(KafkaError::kUnsupportedVersion);
  const FoundReplica replica =
      FindLeader(services, topic, asked.partition_index, asked.current_leader_epoch);
  if (replica.error != KafkaError::kNone) return refuse(replica.error);
  replica.partition->FindOffset(
      {.kind = *kind, .timestamp_ms = asked.timestamp, .isolation = terms.isolation},
      std::move(done));
}

Duration LimitOf(const ListOffsetsRequest& request, std::int16_t version) {
  const bool given = version >= kTimeLimitFirstVersion && request.timeout_ms > 0;
  return std::chrono::milliseconds(given ? request.timeout_ms : kTimeLimitMs);
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<ListOffsetsRequest> request, Reply<ListOffsetsResponse> reply) {
  const auto image = services.metadata->Image();
  const Terms terms{.version = context.version,
                    .isolation = request->isolation_level == 1 ? Isolation::kReadCommitted
                                                               : Isolation::kReadUncommitted};
  const auto gathered =
      Gather(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut));
  for (std::size_t t = 0; t < request->topics.size(); ++t) {
    const auto& asked = request->topics[t];
    const auto topic = image->FindTopic(asked.name);
    std::map<std::int32_t, int> times;
    for (const auto& partition : asked.partitions) ++times[partition.partition_index];
    for (std::size_t p = 0; p < asked.partitions.size(); ++p) {
      OffsetDone done = gathered->Expect(
          [t, p, version = context.version](auto& response, const OffsetAnswer& answer) {
            Fill(response.topics[t].partitions[p], answer, version);
          });
      if (times[asked.partitions[p].partition_index] > 1) {
        done({.error = KafkaError::kInvalidRequest});
      } else if (!topic) {
        done({.error = KafkaError::kUnknownTopicOrPartition});
      } else {
        Ask(services, *topic, asked.partitions[p], terms, std::move(done));
      }
    }
  }
  gathered->SendWithin(*services.loop, LimitOf(*request, context.version));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListOffsets, &broker::Answer)

// What ShareFetch and ShareAcknowledge have in common: the session, and acknowledgements.
//
// On the main loop. One partition's acknowledgements succeed or fail together. They succeed when
// they are committed, whatever min.insync.replicas says (safety rule Q2).
// Source: KIP-932, "Share sessions"; KIP-1222.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/share/shard/shard_shares.h"
#include "broker/coordinator/share/share_sessions.h"
#include "broker/kafka/request/lookup.h"
#include "broker/kafka/request/services.h"
#include "broker/kafka/rights/access.h"

namespace kronika::broker {

inline constexpr std::int32_t kOpenShareSession = 0;
inline constexpr std::int32_t kCloseShareSession = -1;

struct ShareSessionName {
  std::optional<std::string_view> group;
  std::optional<std::string_view> member;
  std::int32_t epoch = 0;
};

// Opens the session, or moves its epoch on. A fetch of it that still waits is ended (Q5).
std::expected<std::shared_ptr<ShareSession>, ShareError> EnterSession(const Services& services,
                                                                      const RequestContext& context,
                                                                      const ShareSessionName& name);

std::int32_t LockDurationMs(const Services& services, std::string_view group);

// kNone: the partition exists.
KafkaError ErrorIfUnknown(const metadata::Image& image, PartitionId partition);

// kNone: the partition exists, and the caller may read it.
KafkaError RefusalOfShare(const rights::Access& access, PartitionId partition);

struct PartitionAcks {
  std::vector<ShareAck> acks;
  ShareError error;  // what is wrong with them, and later their outcome
};
// Has every partition that a request names.
using ShareAcks = std::map<PartitionId, PartitionAcks>;

// One AcknowledgementBatch of the wire, with the request's is_renew_ack.
void AddAcks(PartitionAcks& to, std::int64_t first_offset, std::int64_t last_offset,
             std::span<const std::int8_t> types, bool may_renew);

template <class Request>
ShareAcks AcksOf(const Request& request) {
  ShareAcks out;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      PartitionAcks& acks = out[{topic.topic_id, partition.partition_index}];
      for (const auto& batch : partition.acknowledgement_batches) {
        AddAcks(acks, batch.first_offset, batch.last_offset, batch.acknowledge_types,
                request.is_renew_ack);
      }
    }
  }
  return out;
}

// The leaders take them before all later messages. `done` gets their outcomes, perhaps inside the
// call, unless the connection ends first.
void Acknowledge(const Services& services, const RequestContext& context,
                 const ShareSession& session, ShareAcks acks,
                 std::move_only_function<void(ShareAcks)> done);

// Adds a partition to a response. Those of a topic have to be added in a row.
template <class Response>
auto& AddSharePartition(Response& response, PartitionId id) {
  if (response.responses.empty() || response.responses.back().topic_id != id.topic)
    response.responses.emplace_back().topic_id = id.topic;
  auto& out = response.responses.back().partitions.emplace_back();
  out.partition_index = id.number;
  return out;
}

inline std::optional<std::string> TextOf(ShareError error) {
  return error.text.empty() ? std::nullopt : std::optional(std::string(error.text));
}

// For the partition that was added last, if it is not led here.
template <class Response>
void AddShareLeaderHint(const Services& services, const RequestContext& context, PartitionId id,
                        Response& response) {
  auto& leader = response.responses.back().partitions.back().current_leader;
  leader = {.leader_id = -1, .leader_epoch = -1};
  AddLeaderHint(services, context, services.leadership->Find(id.topic, id.number), leader,
                response.node_endpoints);
}

// Call it right before an answer. While a quota pauses the connection the member cannot
// acknowledge, so that time is added to its locks.
void ExtendLocksByPause(const Services& services, const RequestContext& context,
                        const std::weak_ptr<ShareSession>& session);

}  // namespace kronika::broker

// The heartbeat of the consumer and streams protocols and its answer, as they pass between the
// Kafka handler and the coordinator.
//
// Plain values. Source: KIP-848.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "broker/coordinator/group/state/assignor.h"
#include "broker/coordinator/group/state/streams_calls.h"
#include "broker/model/kafka_error.h"
#include "metadata/acl/caller.h"

namespace kronika::broker {

using SubscribedNames = std::set<std::string, std::less<>>;

inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
inline constexpr std::int32_t kStaticLeaveEpoch = -2;  // the instance will be back

// A field without a value means "as before".
struct ConsumerHeartbeatCall {
  std::string group;
  std::string member;  // the handler makes one for a join of version 0
  std::int32_t epoch = kJoinEpoch;
  std::optional<std::string> instance = {};
  std::optional<std::string> rack = {};
  std::optional<std::int32_t> rebalance_timeout_ms = {};
  std::optional<SubscribedNames> topics = {};
  std::optional<std::string> pattern = {};  // RE2; empty: none
  std::optional<std::string> assignor = {};
  std::optional<Assignment> owned = {};
  std::string client_id = {};
  std::string client_host = {};
  metadata::Caller caller = {};  // its pattern matches only topics that it may describe
  std::shared_ptr<const StreamsHeartbeat> streams = {};  // null under the consumer protocol

  // Of the group that it is meant for.
  std::string_view type() const { return streams ? kStreamsType : "consumer"; }
};

struct ConsumerHeartbeatAnswer {
  KafkaError error = KafkaError::kNone;
  std::string text = {};  // of the error; may be empty
  std::string member = {};
  std::int32_t epoch = 0;
  std::int32_t interval_ms = 0;
  std::optional<Assignment> assignment = {};          // nothing: as before
  std::shared_ptr<const StreamsAnswer> streams = {};  // for a member that stays in a streams group
};

}  // namespace kronika::broker

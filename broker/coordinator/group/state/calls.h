// Questions to a consumer group's coordinator, and its answers: the values that pass between the
// Kafka handlers and the state machine.
//
// Plain values. A ticket names a question; its answer carries it. Source: Kafka's classic group
// protocol (KIP-62, KIP-345, KIP-394), offset commits.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "broker/coordinator/group/state/consumer_calls.h"
#include "broker/coordinator/group/state/records.h"
#include "broker/coordinator/group/state/share_requests.h"
#include "broker/coordinator/ticket.h"
#include "broker/model/kafka_error.h"
#include "broker/model/transactional.h"

namespace kronika::broker {

using GroupTime = CoordinatorTime;

struct GroupProtocol {
  std::string name;
  std::string metadata;
  bool operator==(const GroupProtocol&) const = default;
};

struct JoinCall {
  std::string group;
  std::string member;  // empty: a new one
  std::optional<std::string> instance;
  std::string new_member;  // the id that a new member gets
  std::string client_id;
  std::string client_host;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  std::string protocol_type;
  std::vector<GroupProtocol> protocols;
  bool id_required = false;          // a new dynamic member has to join again with its id (v4)
  bool may_skip_assignment = false;  // v9
};

struct JoinedMember {
  std::string id;
  std::optional<std::string> instance;
  std::string metadata;
};

struct JoinAnswer {
  KafkaError error = KafkaError::kNone;
  std::string member;
  std::int32_t generation = -1;
  std::string protocol_type;
  std::optional<std::string> protocol;
  std::string leader;
  bool skip_assignment = false;
  std::vector<JoinedMember> members;  // for the leader alone
};

// The part of SyncGroup, Heartbeat and OffsetCommit that says who asks.
struct MemberRef {
  std::string group;
  std::int32_t generation = -1;
  std::string member;
  std::optional<std::string> instance;
};

struct SyncCall {
  MemberRef from;
  std::optional<std::string> protocol_type;  // nothing: not said
  std::optional<std::string> protocol;
  std::vector<std::pair<std::string, std::string>> assignments;  // by member id
};

struct SyncAnswer {
  KafkaError error = KafkaError::kNone;
  std::string protocol_type;
  std::optional<std::string> protocol;
  std::string assignment;
};

struct LeavingMember {
  std::string member;
  std::optional<std::string> instance;
};

struct LeaveCall {
  std::string group;
  std::vector<LeavingMember> members;
};

struct OffsetToCommit {
  std::string topic;
  std::int32_t partition = 0;
  StoredOffset offset;  // its times are the coordinator's
};

struct CommitCall {
  MemberRef from;
  std::optional<std::int64_t> retention_ms;  // nothing: as long as the option says
  std::vector<OffsetToCommit> offsets;       // none of it refused already
  std::optional<ProducerAndEpoch> transaction = {};
  bool knows_member_epochs = false;  // OffsetCommit from version 9
  bool mirrored = false;             // of a mirror link
};

struct DeleteOffsetsCall {
  std::string group;
  std::vector<std::pair<std::string, std::int32_t>> partitions;
};

struct DeleteGroupCall {
  std::string group;
};

// The coordinator's own call: it removes the offsets of deleted topics, or those that have expired.
struct ForgetOffsetsCall {
  std::string group;
  std::set<Uuid> topics;  // empty: what has expired
};

// A MemberRef alone is a heartbeat of the classic protocol.
using GroupCall = std::variant<JoinCall, SyncCall, MemberRef, LeaveCall, ConsumerHeartbeatCall,
                               CommitCall, DeleteOffsetsCall, DeleteGroupCall, ForgetOffsetsCall,
                               ShareHeartbeatCall, ResetSharesCall, DeleteSharesCall>;

// Of calls that name many things: one for each that was named, and one for all of them.
struct ManyAnswer {
  KafkaError error = KafkaError::kNone;
  std::vector<KafkaError> each = {};
};

// Of Heartbeat, Commit and DeleteGroup an error is the whole answer.
struct GroupAnswer {
  Ticket ticket = 0;
  std::variant<KafkaError, JoinAnswer, SyncAnswer, ManyAnswer, ConsumerHeartbeatAnswer> what;
  // It rests on a committed record. Others rest on what this replica believed: a quorum has to
  // confirm its leadership before they leave (safety rule C1).
  bool committed = false;
};

// Records to be written as one batch.
struct GroupProposal {
  std::uint64_t id = 0;
  std::string group;
  std::vector<GroupRecord> records;
  std::optional<ProducerAndEpoch> transaction = {};
};

// Work that is too long for the loop. It owns all that it touches and may run on any thread.
struct GroupJob {
  std::uint64_t id = 0;
  std::function<void()> work;
};

struct GroupOutput {
  std::vector<GroupProposal> proposals;
  std::vector<GroupAnswer> answers;
  std::vector<GroupJob> jobs;
  std::vector<std::weak_ptr<ShareOrder>> orders;
};

}  // namespace kronika::broker

// The controller's decisions: (image, who is alive, request) → records, or a refusal. The metadata
// group's leader proposes the records; nothing here has an effect.
//
// Pure functions; any thread. Random values (topic ids) are drawn by the caller and passed in.
// Rules that they hold:
// 1. A decision is made from the newest image of a leader that has applied an entry of its own
//    term, and the next one only after the records of the last are applied: else they may be void.
// 2. Records that come back always apply to the image that they were made from. Source: Kafka's
//    CreateTopics, DeleteTopics, InitProducerId; safety rules A4, A12, A13, B15, C10, D-8.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "metadata/acl/login_methods.h"
#include "metadata/configs/broker_configs.h"
#include "metadata/image/broker_abilities.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

// Why a change was refused. Each is one error code of Kafka's.
enum class RefusalCode : std::uint8_t {
  kInvalidTopicName,
  kTopicExists,
  kUnknownTopic,
  kUnknownTopicId,
  kInvalidPartitions,
  kInvalidReplicationFactor,
  kInvalidReplicaAssignment,
  kInvalidConfig,
  kInvalidRequest,
  kPolicyViolation,  // too large for one metadata entry; of a deletion: it is disabled
  kNoReassignment,
  kUnsupportedVersion,  // unused; the numbers travel between brokers
  kTopicDenied,
  kClusterDenied,
  kUnknownUser,
  kUnknownMechanism,
  kUnacceptableCredential,
  kGroupDenied,
};

struct Refusal {
  RefusalCode code = RefusalCode::kInvalidRequest;
  std::string text;  // for the client
};

// For want of a right; it says no more than Kafka's.
inline Refusal Denial(RefusalCode code) {
  return {.code = code, .text = "Authorization failed."};
}

// The facts that a decision is made from.
struct ControllerView {
  const Image& image;
  std::vector<BrokerId> live;  // brokers that the metadata leader has heard of lately (liveness.h)
  BrokerSettings settings;
  std::uint64_t entry_bytes_max = 2 << 20;
  std::map<BrokerId, std::uint32_t> known_versions = {};  // of the live: metadata versions
  // The largest batch that a broker's journal takes, as it said last.
  std::map<BrokerId, std::uint64_t> batch_bytes_max = {};
  std::vector<BrokerId> away = {};      // not heard of for so long that nobody should wait for them
  Caller caller = {};                   // who asks for the decision
  std::vector<BrokerId> unfit = {};     // of the live (decision 0058)
  std::int64_t wall_ms = 0;             // the brokers' agreed clock
  std::vector<BrokerId> replaced = {};  // see BalancePlan
  // Of the controller's node file.
  ConfigMap topic_defaults = {};
  bool names_bucket = false;
  LoginMethods logins = {};
};

// --- topics

struct TopicRequest {
  std::string name;
  Uuid id;                                        // drawn by the caller
  std::int32_t partitions = -1;                   // -1 = num.partitions
  std::int32_t replication_factor = -1;           // -1 = default.replication.factor
  std::vector<std::vector<BrokerId>> assignment;  // by partition number; empty = placed here
  std::vector<std::pair<std::string, std::optional<std::string>>> configs;
};

struct TopicResult {
  std::string name;
  Uuid id;
  std::int32_t partitions = -1;
  std::int32_t replication_factor = -1;
  std::optional<Refusal> refusal;
};

struct TopicPlan {
  Records records;                   // of the topics that were not refused
  std::vector<TopicResult> results;  // one a request, in order
};

// A plan for validate_only is the same plan, not proposed.
TopicPlan CreateTopics(const ControllerView& view, std::span<const TopicRequest> requests);

// `partitions` is the new number, and `assignment` that of the partitions that are added; the rest
// of a request does not count.
TopicPlan CreatePartitions(const ControllerView& view, std::span<const TopicRequest> requests);

// The numbers are those of DeleteTopics' tagged field, and of the call to the controller.
enum class DeleteIntent : std::uint8_t {
  kDelete = 0,   // it can be undone for `settings.delete_topic_grace_ms`
  kForGood = 1,  // hidden or not
  kDiscard = 2,  // for good, but only a topic that is hidden
  kUndo = 3,
  kUndoAs = 4,  // under another name
  kRename = 5,  // kDelete and kUndoAs in one entry, so the topic cannot be discarded in between
};
inline bool Renames(DeleteIntent intent) {
  return intent == DeleteIntent::kUndoAs || intent == DeleteIntent::kRename;
}
inline bool Undoes(DeleteIntent intent) {
  return intent == DeleteIntent::kUndo || intent == DeleteIntent::kUndoAs;
}
// What delete.topic.enable=false forbids. The other intents keep every record.
inline bool Deletes(DeleteIntent intent) {
  return intent == DeleteIntent::kDelete || intent == DeleteIntent::kForGood ||
         intent == DeleteIntent::kDiscard;
}

struct DeleteRequest {
  std::string name;  // empty: by id
  Uuid id;
  // The highest that the caller has heard of for any of its partitions (safety rule C10).
  Term highest_leader_epoch;
  DeleteIntent intent = DeleteIntent::kDelete;
  std::string new_name = {};  // with kUndoAs and kRename
};

TopicPlan DeleteTopics(const ControllerView& view, std::span<const DeleteRequest> requests);

inline constexpr std::int32_t kProducerIdBlock = 1000;
Records AllocateProducerIds(const Image& image, BrokerId broker);

// --- brokers and membership

// The record that raises the cluster to `version`; none if it is there. kInvalidArgument names
// every registered broker that does not know it, or is not there to say so.
Result<Records> RaiseFormatVersion(const ControllerView& view, std::uint32_t version);

// The first decision in a new cluster; empty once it was made.
Records FoundCluster(const Image& image, Uuid cluster, const std::vector<FoundingVoter>& voters);

// A broker says hello. kFenced: another directory is registered under this id, this one belongs to
// another id, or its boot epoch went back (D-8). Nothing new: no records. A broker
// that the metadata group does not have yet becomes a learner of it, unless it is leaving.
Result<Records> RegisterBroker(const Image& image, const BrokerRegistered& registration);

// The wish that the metadata group gets a learner on a broker where it has no replica.
MembershipWished LearnerPlaced(const Image& image, BrokerId broker);

// The operator's word that broker `broker` lost its disk and is now the one with `directory`.
Result<Records> ReplaceBroker(const Image& image, BrokerId broker, Uuid directory);

// The next wishes for partitions of replaced brokers that have registered again, `groups_max` at
// most; the metadata group's own come first (voters.h). Nothing to do now: no records. To be asked
// after each image.
Records PlanReplacements(const Image& image, std::size_t groups_max);

// A new incarnation for one replica that was fenced (safety rule A4). kNotFound; kInvalidArgument
// if `damaged` is not that broker's newest incarnation in the group.
Result<Records> ReplaceReplica(const Image& image, GroupId group, raft::ReplicaId damaged);

// The group's leader reports its configuration: empty unless it is the newest wish's.
Records ConfirmMembership(const Image& image, GroupId group, std::uint64_t metadata_index);

}  // namespace kronika::metadata

// The metadata log's vocabulary: what the controller decides, as records.
//
// Called from any thread (plain values). Source: SAFETY A3, A4, A13, C10 and D-8, and decisions
// 0006 and 0013.
//
// 1. A batch of records is one Raft entry. It is applied whole, or it is void: nothing of it is
//    applied.
// 2. Records are decisions. What is soft (who is live, who leads, ISR) is never a record.
// 3. A replica that a record places carries kPlacedHere; applying the record puts the entry's index
//    there.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/crypto/scram.h"
#include "base/ids.h"
#include "base/net/host_port.h"
#include "metadata/acl/acl.h"
#include "metadata/image/bucket.h"
#include "metadata/image/delegation_token.h"
#include "metadata/image/mirror.h"
#include "metadata/image/quota.h"
#include "metadata/image/site_switch.h"
#include "raft/core/types.h"
#include "raft/wire/life.h"

namespace kronika::metadata {

inline constexpr std::size_t kMetadataVotersMax = 5;

// Stands in a record for "the index of the entry that holds this record" (safety rule A4).
inline constexpr Incarnation kPlacedHere{std::numeric_limits<std::uint64_t>::max()};

// The highest metadata version that this program knows: it covers all that is written to a
// metadata log, and how that is applied. A record of a version above the image's own may not be
// written (format_version.h); decision 0013 says what each version brought.
inline constexpr std::uint32_t kFormatVersion = 18;

// One Kafka listener as clients are told to reach it.
struct Listener {
  std::string name;  // "PLAINTEXT"
  HostPort address;
  bool operator==(const Listener&) const = default;
};

// One of the brokers that a cluster was founded with, as `kronika format` wrote it (safety rule
// A12).
struct FoundingVoter {
  BrokerId broker = kNoBroker;
  HostPort peer;
  Uuid directory;
  bool operator==(const FoundingVoter&) const = default;
};

// The first decision of the first controller: repeats what every founder's identity file says, so
// that brokers that join later know it, too. Founding replicas of the metadata group have
// incarnation 0.
struct ClusterFounded {
  Uuid cluster;
  std::vector<FoundingVoter> voters;
  bool operator==(const ClusterFounded&) const = default;
};

struct FormatVersionSet {
  std::uint32_t version = 0;
  bool operator==(const FormatVersionSet&) const = default;
};

// A broker's addresses, repeated at every start: the newest boot epoch wins.
struct BrokerRegistered {
  BrokerId broker = kNoBroker;
  Uuid directory;
  std::uint64_t boot_epoch = 0;
  std::vector<Listener> listeners;
  HostPort peer;
  std::string rack;                 // empty = none
  std::uint64_t format_nonce = 0;   // metadata/image/directory_claim.h
  std::uint64_t process_nonce = 0;  // of the life that boot_epoch counts
  raft::Lives lives{};              // what the controller judges by; none in the log
  // The paths of those that are online. Empty: it has never had more than one.
  std::vector<std::string> data_dirs{};
  bool operator==(const BrokerRegistered&) const = default;
};

// From now on the broker is the one with `directory`. Its replicas get new incarnations by
// MembershipWished records that follow, the metadata group's first.
struct BrokerReplaced {
  BrokerId broker = kNoBroker;
  Uuid directory;
  bool operator==(const BrokerReplaced&) const = default;
};

// The operator lets a directory in as a broker that the cluster did not have. Neither the id nor
// the directory was ever another one's. Its replica of the metadata group, a learner, is placed by
// a MembershipWished record of the same batch.
struct BrokerAdded {
  BrokerId broker = kNoBroker;
  Uuid directory;
  bool operator==(const BrokerAdded&) const = default;
};

// The state that an operator wants a broker to have.
enum class BrokerState : std::uint8_t {
  kServing = 0,
  kDrained = 1,  // leads nothing, so that it can be stopped for a while
  kLeaving = 2,  // its replicas move to other brokers
  kGone = 3,     // for good: it has no replica, and nobody registers under its id again
};

struct BrokerStateSet {
  BrokerId broker = kNoBroker;
  BrokerState state = BrokerState::kServing;
  bool operator==(const BrokerStateSet&) const = default;
};

struct ConfigValue {
  std::string name;  // Kafka's dotted name
  std::string value;
  bool operator==(const ConfigValue&) const = default;
};
using ConfigValues = std::vector<ConfigValue>;  // sorted by name

// Without a value it removes the config.
void SetConfig(ConfigValues& configs, const std::string& name,
               const std::optional<std::string>& value);

struct PartitionPlaced {
  GroupId group;
  std::vector<raft::ReplicaId> replicas;  // assignment order: the first is the preferred leader
  bool pinned = false;                    // the request named the brokers
  bool operator==(const PartitionPlaced&) const = default;
};

struct TopicCreated {
  std::string name;
  Uuid topic;
  std::vector<PartitionPlaced> partitions;  // by partition number
  std::vector<ConfigValue> configs;         // sorted by name
  bool default_replicas = false;            // the request named no number of replicas
  std::vector<TopicFolder> origins = {};    // see Topic
  bool operator==(const TopicCreated&) const = default;
};

// More partitions of a topic, numbered on from those that it has.
struct PartitionsAdded {
  Uuid topic;
  std::vector<PartitionPlaced> partitions;
  bool operator==(const PartitionsAdded&) const = default;
};

struct TopicDeleted {
  Uuid topic;
  // The highest leader epoch that the proposer had heard of for any of its partitions, plus 16
  // (safety rule C10).
  Term epoch_floor;
  bool operator==(const TopicDeleted&) const = default;
};

// When a topic was deleted, and until when that can be undone; by the brokers' agreed clock.
struct Grace {
  std::int64_t from_ms = 0;
  std::int64_t until_ms = 0;
  bool operator==(const Grace&) const = default;
};

// To clients the topic is deleted. Its groups live on, until TopicUndeleted or TopicDeleted.
struct TopicHidden {
  Uuid topic;
  Term epoch_floor;  // as that of TopicDeleted: no client hears of the terms that follow
  Grace grace;
  bool operator==(const TopicHidden&) const = default;
};

struct TopicUndeleted {
  Uuid topic;
  std::string name = {};  // from now on; empty: the one that it had
  bool operator==(const TopicUndeleted&) const = default;
};

enum class ConfigScope : std::uint8_t {
  kTopic,          // subject: topic name
  kBroker,         // subject: broker id in decimal; empty = the default of all brokers
  kGroup,          // subject: group id
  kClientMetrics,  // subject: the name of a telemetry subscription
};

struct ConfigSet {
  ConfigScope scope = ConfigScope::kTopic;
  std::string subject;
  std::string name;
  std::optional<std::string> value;  // none = back to the default
  bool operator==(const ConfigSet&) const = default;
};

// Who wants a partition elsewhere. From kRepair on they are the balancer's goals, in their order.
enum class MoveReason : std::uint8_t {
  kNone = 0,  // a broker leaves, a replica is renewed, or the wish is older than metadata version 9
  kOperator = 1,  // it pins the partition
  kRepair = 2,
  kFactor = 3,
  kRacks = 4,
  kDisk = 5,
  kReplicas = 6,
  kBytes = 7,
  kLeaders = 8,
  kSurplus = 9,
};

enum class BalanceMode : std::uint8_t { kOff = 0, kRepair = 1, kFull = 2 };

struct BalanceModeSet {
  BalanceMode mode = BalanceMode::kOff;
  bool operator==(const BalanceModeSet&) const = default;
};

inline constexpr std::int32_t kAllPartitions = -1;

// The balancer moves a pinned partition only to repair it.
struct PinSet {
  Uuid topic;
  std::int32_t partition = kAllPartitions;
  bool pinned = false;
  bool operator==(const PinSet&) const = default;
};

// The wish: who shall make up the group (safety rule A13). Its number is the index of the entry
// that holds it. Members that stay keep their incarnation; new ones carry kPlacedHere.
struct MembershipWished {
  GroupId group;
  std::vector<raft::ReplicaId> voters;    // assignment order
  std::vector<raft::ReplicaId> learners;  // of a partition: see safety rule A20
  MoveReason reason = MoveReason::kNone;
  bool operator==(const MembershipWished&) const = default;
};

// The group reported that its own log has carried out the wish number `metadata_index`. Applying
// this record is what lets a replica that is no longer a member remove its data.
struct MembershipDone {
  GroupId group;
  std::uint64_t metadata_index = 0;
  bool operator==(const MembershipDone&) const = default;
};

// `broker` may hand out producer ids [first, first + count).
struct ProducerIdsAllocated {
  BrokerId broker = kNoBroker;
  std::int64_t first = 0;
  std::int32_t count = 0;
  bool operator==(const ProducerIdsAllocated&) const = default;
};

// The first record of a batch that somebody asked for, so that a change and its author commit
// together. It leaves the image as it is.
struct AskedBy {
  std::string principal;
  std::string address;
  bool operator==(const AskedBy&) const = default;
};

// A user's password for one mechanism, as far as a broker needs it. A user exists while it has one.
struct VerifierSet {
  std::string user;  // without "User:"
  ScramVerifier verifier;
  bool operator==(const VerifierSet&) const = default;
};

struct VerifierRemoved {
  std::string user;
  ScramMechanism mechanism = ScramMechanism::kSha256;
  bool operator==(const VerifierRemoved&) const = default;
};

struct AclAdded {
  Acl acl;
  bool operator==(const AclAdded&) const = default;
};

struct AclRemoved {
  Acl acl;
  bool operator==(const AclRemoved&) const = default;
};

using Record =
    std::variant<ClusterFounded, FormatVersionSet, BrokerRegistered, BrokerReplaced, TopicCreated,
                 TopicDeleted, ConfigSet, MembershipWished, MembershipDone, ProducerIdsAllocated,
                 BrokerAdded, BrokerStateSet, PartitionsAdded, AskedBy, VerifierSet,
                 VerifierRemoved, AclAdded, AclRemoved, TopicHidden, TopicUndeleted, BalanceModeSet,
                 PinSet, QuotaSet, BucketMarked, BucketClaimed, FolderEmptied, ClaimEnded,
                 MirrorLinkCreated, MirrorLinkPaused, MirrorLinkDeleted, MirrorBegun, MirrorEnded,
                 MirrorAclSet, MirrorQuotaSet, DelegationTokenSet, DelegationTokenRemoved,
                 SiteSwitchSet, SwitchAttemptSet>;
using Records = std::vector<Record>;

// "serving", "drained", "leaving", "gone".
std::string_view NameOf(BrokerState state);
// The words of docs/operate/balance.md.
std::string_view NameOf(MoveReason reason);
std::string_view NameOf(BalanceMode mode);
// "none", "draining", "closed", "standby".
std::string_view NameOf(SwitchPhase phase);

// One line for logs and traces. It holds neither salts nor keys.
std::string Describe(const Record& record);
// One line that says what the state means for this cluster's applications.
std::string Describe(const SiteSwitch& state);

}  // namespace kronika::metadata

// The metadata image: what all records up to one index add up to. Immutable; handlers read it and
// never lock.
//
//   records ──Apply──▶ image ──Diff──▶ delta ──▶ groups are created, changed or removed,
//                                                and caches renewed
//
// Called from any thread: readers hold an ImagePtr as long as they like. Invariants:
// 1. An image is a function of the records alone: the same log gives equal images on every
//    broker.
// 2. topics and groups name the same topics and partitions; a group id or topic id appears once,
//    ever. A topic's name is in topic_names or, while it is hidden, in hidden_names; never in both.
//    No two topics have the same folders.
// 3. Images share what did not change (persistent_map.h); making the next one costs what the record
//    changes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "metadata/acl/acl_store.h"
#include "metadata/image/records.h"
#include "metadata/persistent_map.h"
#include "raft/core/types.h"

namespace kronika::metadata {

struct Broker {
  BrokerId id = kNoBroker;
  Uuid directory;
  std::uint64_t boot_epoch = 0;
  std::vector<Listener> listeners;
  HostPort peer;
  std::string rack;
  std::uint64_t format_nonce = 0;   // metadata/image/directory_claim.h
  std::uint64_t process_nonce = 0;  // of the life that boot_epoch counts
  bool registered = false;  // false: a founder or replacement that has not been heard of yet
  // The index at which `directory` became this broker's: its replicas of a lower incarnation are
  // lost and wait for a new one. 0 = since the founding or its first registration.
  Index replaced_at;
  BrokerState state = BrokerState::kServing;
  std::vector<std::string> data_dirs = {};  // as in BrokerRegistered
  bool operator==(const Broker&) const = default;

  const Listener* FindListener(std::string_view name) const;
};

// A change of membership that was decided and is not confirmed yet.
struct MembershipWish {
  std::uint64_t metadata_index = 0;  // the wish's number
  std::vector<raft::ReplicaId> voters;
  std::vector<raft::ReplicaId> learners;
  MoveReason reason = MoveReason::kNone;
  bool operator==(const MembershipWish&) const = default;
};

// The members of one Raft group, a partition's or the metadata group's.
struct GroupMembers {
  std::vector<raft::ReplicaId> founding;  // membership at index 0, the same for ever
  std::vector<raft::ReplicaId> voters;    // confirmed; assignment order
  std::vector<raft::ReplicaId> learners;  // confirmed; of a partition: see safety rule A20
  std::uint64_t metadata_index =
      0;  // of the confirmed wish; for a partition as created: its creation
  std::optional<MembershipWish> wish;
  // Placed by earlier wishes that were not confirmed, and not in the newest: the group may have
  // them as voters all the same, so they keep their data until that one is confirmed (safety rule
  // A13). Empty before metadata version 2.
  std::vector<raft::ReplicaId> superseded;
  bool operator==(const GroupMembers&) const = default;

  // Confirmed, wished for or superseded.
  bool Contains(raft::ReplicaId replica) const;
  // This broker's newest incarnation in the group; not valid() if it has none.
  raft::ReplicaId ReplicaOf(BrokerId broker) const;
  // The membership that a founding replica starts with, and the one that the wish asks for.
  raft::Membership FoundingMembership() const;
  raft::Membership WishedMembership() const;  // wish must be there
};

// Distance of a deleted topic's highest known epoch to the floor: terms that the proposer of the
// deletion has not heard of yet.
inline constexpr std::uint64_t kEpochFloorMargin = 16;

// A recovery has continued a partition's log from `end_offset`, and may have lost what followed.
// truncations.h has what follows from that.
struct Truncation {
  Index at;  // of the recovery, in the metadata log
  std::int64_t end_offset = 0;
  Term epoch_floor;  // of the records below `end_offset`; the recovery raises the partition's
  bool operator==(const Truncation&) const = default;
};

struct Partition {
  GroupId group;
  std::int32_t number = 0;
  Index created_at;  // a replica whose incarnation equals it boots with the founding membership,
                     // all others empty
  Term epoch_floor;  // the term that the `created` record of a founding replica carries (safety
                     // rules A3, C10)
  GroupMembers members;
  bool pinned = false;                       // somebody chose its brokers, and has not released it
  std::vector<Truncation> truncations = {};  // both indexes and offsets ascend
  bool operator==(const Partition&) const = default;
  bool BootsFounding(raft::ReplicaId replica) const {
    return replica.incarnation.value == created_at.value;
  }
};
using PartitionPtr = std::shared_ptr<const Partition>;

struct Topic {
  std::string name;
  Uuid id;
  Index created_at;
  std::vector<ConfigValue> configs;      // only what was set; sorted by name
  std::vector<PartitionPtr> partitions;  // by number
  // It is older than retention: it keeps everything until a limit is set on the topic itself.
  bool keeps_all = false;
  std::optional<Grace> hidden;  // it was deleted, and can still be brought back
  // Nobody chose its number of replicas, or lowered it since.
  bool default_replicas = false;
  std::string folder = {};  // see FolderPrefix(); empty: its name
  // Of its name when it was undeleted: its leaders go on above this term (safety rule C10).
  Term epoch_floor = {};
  // Of its name when it was last hidden. The epochs above, up to `epoch_floor`, are other topics'.
  Term floor_when_hidden = {};
  // Folders of other clusters, whose objects a restore has adopted for it.
  std::vector<TopicFolder> origins = {};
  std::optional<TopicMirror> mirror = {};  // it is a mirror, or was one
  bool operator==(const Topic& other) const;

  // What the folders of its partitions are named after. It never changes, whatever its name does.
  const std::string& FolderPrefix() const { return folder.empty() ? name : folder; }

  bool internal() const;  // __consumer_offsets and __transaction_state
  const std::string* Config(std::string_view config) const;
};
using TopicPtr = std::shared_ptr<const Topic>;

struct GroupPlace {
  Uuid topic;
  std::int32_t partition = 0;
  bool operator==(const GroupPlace&) const = default;
};

// A partition together with its topic; null members = not there.
struct PartitionRef {
  TopicPtr topic;
  PartitionPtr partition;
  explicit operator bool() const { return partition != nullptr; }
};

// No entry is empty.
using NamedConfigs = PersistentMap<std::string, std::shared_ptr<const ConfigValues>>;

class Image;
using ImagePtr = std::shared_ptr<const Image>;

class Image {
 public:
  Uuid cluster;
  std::uint32_t format_version = 0;
  Generation generation{1};  // raised by each recovery from a lost majority (safety rule B14)
  Index applied;             // the index of the last entry that is in this image
  Term epoch_floor;  // of all names: raised by recoveries, and by deletions before version 6
  std::int64_t next_producer_id = 0;
  GroupId next_group{1};
  GroupMembers metadata_group;
  BalanceMode balance_mode = BalanceMode::kOff;
  Ownership ownership;

  PersistentMap<BrokerId, Broker> brokers;
  PersistentMap<Uuid, TopicPtr> topics;  // the hidden ones, too
  PersistentMap<std::string, Uuid> topic_names;
  PersistentMap<std::string, std::vector<Uuid>> hidden_names;  // the ids are sorted
  PersistentMap<std::string, Uuid> folders;                    // by Topic::FolderPrefix()
  // The epoch floors of deleted topics' names, by NameSlot().
  PersistentMap<std::uint32_t, Term> name_floors;
  PersistentMap<GroupId, GroupPlace> groups;
  // Broker configs: (broker id in decimal, or empty for all brokers; name) → value.
  PersistentMap<std::pair<std::string, std::string>, std::string> broker_configs;
  NamedConfigs group_configs;
  NamedConfigs telemetry_subscriptions;
  PersistentMap<std::string, std::shared_ptr<const DelegationToken>> delegation_tokens;  // by id
  PersistentMap<QuotaKey, double> quotas;
  PersistentMap<std::pair<std::string, ScramMechanism>, std::shared_ptr<const ScramVerifier>> users;
  // Of topics that are deleted for good, with the index of the deletion, until they are empty.
  PersistentMap<TopicFolder, Index> released;
  PersistentMap<Uuid, std::shared_ptr<const MirrorLink>> mirror_links;
  // These three give the link's id. The first has every topic with a TopicMirror.
  PersistentMap<Uuid, Uuid> mirrored_topics;
  PersistentMap<Acl, Uuid> mirrored_acls;
  PersistentMap<QuotaKey, Uuid> mirrored_quotas;
  // Ids of deleted topics, which no mirror may adopt (safety rule M8), with the deletion's index.
  PersistentMap<Uuid, Index> spent_topic_ids;
  std::vector<ProducerIdRange> skipped_producer_ids;  // by links; ascending
  SiteSwitch site_switch;
  AclStore acls;
  RightsMode rights = RightsMode::kOff;  // ConfiguredRights(), at hand for every request

  // The mode that broker_configs holds.
  RightsMode ConfiguredRights() const;
  // Null: the user has no password for the mechanism. Valid as long as the image.
  const ScramVerifier* FindVerifier(std::string_view user, ScramMechanism mechanism) const;

  TopicPtr FindTopic(std::string_view name) const;  // null = unknown, or hidden
  TopicPtr FindTopic(Uuid id) const;
  TopicPtr FindStoredTopic(Uuid id) const;                // hidden or not
  TopicPtr FindHiddenTopic(std::string_view name) const;  // the one that was deleted last
  std::vector<TopicPtr> FindHiddenTopics(std::string_view name) const;  // that one first
  // A topic that gets this name has leader epochs above it (safety rule C10).
  Term EpochFloorOf(std::string_view name) const;
  PartitionRef FindGroup(GroupId group) const;  // not of the metadata group
  const Broker* FindBroker(BrokerId broker) const { return brokers.Find(broker); }
  const GroupMembers* FindMembers(
      GroupId group) const;  // also of the metadata group; valid as long as the image
  // Whether any partition has a replica on the broker, or may have one; and any group, the metadata
  // group among them.
  bool HasPartitionOn(BrokerId broker) const;
  bool HasReplicaOn(BrokerId broker) const;
  // Brokers that registered, by id.
  std::vector<BrokerId> RegisteredBrokers() const;
  // A founder that has never registered. New partitions treat it as a broker that is down.
  bool IsLateFounder(BrokerId broker) const;
  // Those that registered, and the late founders; by id.
  std::vector<BrokerId> ExpectedBrokers() const;

  // For who makes an image. The topic's name enters or leaves topic_names, or hidden_names.
  void AddName(const Topic& topic);
  void RemoveName(const Topic& topic);
  // Before metadata version 6 that of all names.
  void RaiseEpochFloor(std::string_view name, Term floor);

  // Compares everything but `applied`.
  bool SameContent(const Image& other) const;
};

// Names with the same slot share an epoch floor. That bounds what deleted topics leave in the
// image, and forgets none of them. Part of the format: it may not change.
std::uint32_t NameSlot(std::string_view name);

// The image before the first record, from the founding text that every founder's identity file
// repeats.
ImagePtr FoundingImage(Uuid cluster, const std::vector<FoundingVoter>& voters);

// The image after the entry at `index` that holds `records`. kInvalidArgument: the batch
// contradicts the image and is void (rule 1 of records.h); the caller goes on with WithApplied().
// Depends on the arguments alone.
Result<ImagePtr> Apply(const Image& image, Index index, const Records& records);

// The same image at a later index, for entries that hold no records or void ones.
ImagePtr WithApplied(const Image& image, Index index);

}  // namespace kronika::metadata

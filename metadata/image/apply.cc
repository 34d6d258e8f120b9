// Applying a batch of records to an image: the only code that makes a next image out of decisions.
//
// Every check here depends on the image and the batch alone, so that all brokers agree on what is
// void. Whether a decision is wise (valid names, known configs, spread replicas) is the
// controller's business, not this file's: a later version may decide differently, and old entries
// must still mean what they meant.
#include <algorithm>
#include <map>
#include <set>
#include <span>

#include <fmt/format.h>

#include "metadata/image/apply_bucket.h"
#include "metadata/image/apply_mirror.h"
#include "metadata/image/apply_tenants.h"
#include "metadata/image/directory_claim.h"
#include "metadata/image/format_version.h"
#include "metadata/image/image.h"

namespace kronika::metadata {
namespace {

class Applier {
 public:
  Applier(const Image& image, Index index) : next_(std::make_shared<Image>(image)), index_(index) {
    next_->applied = index;
  }

  Status operator()(const ClusterFounded& record);
  Status operator()(const FormatVersionSet& record);
  Status operator()(const BrokerRegistered& record);
  Status operator()(const BrokerReplaced& record);
  Status operator()(const TopicCreated& record);
  Status operator()(const PartitionsAdded& record);
  Status operator()(const TopicDeleted& record);
  Status operator()(const TopicHidden& record);
  Status operator()(const TopicUndeleted& record);
  Status operator()(const ConfigSet& record);
  Status operator()(const MembershipWished& record);
  Status operator()(const MembershipDone& record);
  Status operator()(const BrokerAdded& record);
  Status operator()(const BrokerStateSet& record);
  Status operator()(const BalanceModeSet& record);
  Status operator()(const PinSet& record);
  Status operator()(const MirrorLinkDeleted& record) { return ApplyRecord(*next_, record, open_); }
  Status operator()(const MirrorBegun& record) { return ApplyRecord(*next_, record, open_); }
  Status operator()(const MirrorEnded& record) { return ApplyRecord(*next_, record, open_); }
  Status operator()(const auto& record) { return ApplyRecord(*next_, record); }

  // The finished image; the object is used up.
  ImagePtr Finish() {
    for (auto& [id, topic] : open_topics_) next_->topics.Set(id, std::move(topic));
    next_->rights = next_->ConfiguredRights();
    return std::move(next_);
  }

 private:
  // A copy of the topic that this batch may change, made once a batch; null = unknown.
  Topic* OpenTopic(Uuid id) {
    auto open = open_topics_.find(id);
    if (open != open_topics_.end()) return open->second.get();
    const TopicPtr* topic = next_->topics.Find(id);
    if (!topic) return nullptr;
    return (open_topics_[id] = std::make_shared<Topic>(**topic)).get();
  }

  bool balances() const { return next_->format_version >= kVersionOfBalance; }
  Status CheckPlaced(const std::vector<PartitionPlaced>& partitions) const;
  void AddPartitions(Topic& topic, const std::vector<PartitionPlaced>& partitions);
  bool DirectoryTaken(BrokerId broker, Uuid directory) const;
  Status SetTopicConfig(const ConfigSet& record);
  // Gives new members their incarnation; fails on members that are neither new nor of the group.
  Status Place(const GroupMembers& members, std::vector<raft::ReplicaId>& replicas) const;
  // Calls change(GroupMembers&) on the group's members, in this batch's copy.
  template <class Change>
  Status ChangeMembers(GroupId group, Change&& change);

  std::shared_ptr<Image> next_;
  const Index index_;
  std::map<Uuid, std::shared_ptr<Topic>> open_topics_;
  const TopicOpener open_ = [this](const Uuid& id) { return OpenTopic(id); };
};

Status Applier::operator()(const ClusterFounded& record) {
  if (!next_->cluster.IsZero()) {
    if (next_->cluster == record.cluster) return {};  // a founder knew it from its identity file
    return Void("bootstraps a different cluster");
  }
  next_->cluster = record.cluster;
  for (const auto& voter : record.voters) {
    const raft::ReplicaId replica{.broker = voter.broker, .incarnation = {}};
    next_->metadata_group.founding.push_back(replica);
    next_->metadata_group.voters.push_back(replica);
    next_->brokers.Set(
        voter.broker, Broker{.id = voter.broker, .directory = voter.directory, .peer = voter.peer});
  }
  return {};
}

Status Applier::operator()(const FormatVersionSet& record) {
  KRONIKA_TRY(CheckFormatVersion(record.version));
  if (record.version <= next_->format_version)
    return Void("the metadata version does not increase");
  const bool deletes_from_now_on =
      next_->format_version < kVersionOfLogStarts && record.version >= kVersionOfLogStarts;
  if (deletes_from_now_on) {
    next_->topics.ForEach([this](Uuid id, const TopicPtr&) { OpenTopic(id)->keeps_all = true; });
  }
  const bool founds = next_->format_version == 0;
  if (founds && record.version >= kVersionOfBalance) next_->balance_mode = BalanceMode::kFull;
  next_->format_version = record.version;
  return {};
}

bool Applier::DirectoryTaken(BrokerId broker, Uuid directory) const {
  bool taken = false;
  next_->brokers.ForEach([&](BrokerId id, const Broker& other) {
    if (id != broker && other.directory == directory) taken = true;
  });
  return taken;
}

Status Applier::operator()(const BrokerRegistered& record) {
  const Broker* known = next_->brokers.Find(record.broker);
  if (known) {
    if (auto checked = CheckClaim(*known, ClaimOf(record)); !checked)
      return Void(checked.error().text);
  }
  if (DirectoryTaken(record.broker, record.directory))
    return Void("directory belongs to another broker");
  Broker broker = known ? *known : Broker{.id = record.broker, .directory = record.directory};
  broker.boot_epoch = record.boot_epoch;
  broker.listeners = record.listeners;
  broker.peer = record.peer;
  broker.rack = record.rack;
  broker.format_nonce = record.format_nonce;
  broker.process_nonce = record.process_nonce;
  broker.data_dirs = record.data_dirs;
  broker.registered = true;
  next_->brokers.Set(record.broker, std::move(broker));
  return {};
}

Status Applier::operator()(const BrokerReplaced& record) {
  const Broker* known = next_->brokers.Find(record.broker);
  if (!known) return Void("replaces an unknown broker");
  if (known->state == BrokerState::kGone) return Void("replaces a decommissioned broker");
  if (known->directory == record.directory) return Void("replaces a broker by itself");
  if (DirectoryTaken(record.broker, record.directory))
    return Void("directory belongs to another broker");
  Broker broker = *known;
  broker.directory = record.directory;
  broker.boot_epoch = 0;
  broker.format_nonce = 0;
  broker.process_nonce = 0;
  broker.registered = false;
  broker.replaced_at = index_;
  next_->brokers.Set(record.broker, std::move(broker));
  return {};
}

Status Applier::operator()(const BrokerAdded& record) {
  if (next_->brokers.Find(record.broker)) return Void("adds a broker under an id that was used");
  if (record.directory.IsZero() || DirectoryTaken(record.broker, record.directory))
    return Void("directory belongs to another broker");
  next_->brokers.Set(record.broker, Broker{.id = record.broker, .directory = record.directory});
  return {};
}

Status Applier::operator()(const BrokerStateSet& record) {
  const Broker* known = next_->brokers.Find(record.broker);
  if (!known) return Void("sets the state of an unknown broker");
  if (known->state == BrokerState::kGone) return Void("sets the state of a decommissioned broker");
  Broker broker = *known;
  broker.state = record.state;
  if (record.state == BrokerState::kGone) {
    if (next_->HasReplicaOn(record.broker))
      return Void("decommissions a broker that still has replicas");
    broker.registered = false;
  }
  next_->brokers.Set(record.broker, std::move(broker));
  return {};
}

Status Applier::CheckPlaced(const std::vector<PartitionPlaced>& partitions) const {
  const bool may_skip = next_->format_version >= kVersionOfShards;
  GroupId expected = next_->next_group;
  for (const auto& placed : partitions) {
    if (may_skip ? placed.group < expected : placed.group != expected)
      return Void("the Raft group id is out of sequence");
    expected = {placed.group.value + 1};
    if (may_skip && expected == kMetadataGroup) return Void("the Raft group ids would wrap around");
    std::set<BrokerId> brokers;
    for (const auto& replica : placed.replicas) {
      if (replica.incarnation != kPlacedHere) return Void("a new replica has an old incarnation");
      if (!next_->brokers.Find(replica.broker)) return Void("a replica on an unknown broker");
      if (!brokers.insert(replica.broker).second)
        return Void("two replicas of a partition on one broker");
    }
    if (brokers.empty()) return Void("a partition without replicas");
  }
  return {};
}

void Applier::AddPartitions(Topic& topic, const std::vector<PartitionPlaced>& partitions) {
  for (const auto& placed : partitions) {
    Partition partition{.group = placed.group,
                        .number = static_cast<std::int32_t>(topic.partitions.size()),
                        .created_at = index_,
                        .epoch_floor = FloorOfNewPartition(*next_, topic)};
    for (const auto& replica : placed.replicas) {
      partition.members.founding.push_back(
          {.broker = replica.broker, .incarnation = {index_.value}});
    }
    partition.pinned = placed.pinned && balances();
    partition.members.voters = partition.members.founding;
    partition.members.metadata_index = index_.value;
    next_->groups.Set(placed.group, {.topic = topic.id, .partition = partition.number});
    next_->next_group = {placed.group.value + 1};
    topic.partitions.push_back(std::make_shared<const Partition>(std::move(partition)));
  }
}

Status Applier::operator()(const TopicCreated& record) {
  if (record.name.empty() || record.topic.IsZero() || record.partitions.empty())
    return Void("incomplete topic");
  const bool folders_taken = next_->folders.Find(record.name) != nullptr;
  if (next_->topic_names.Find(record.name) ||
      (folders_taken && next_->format_version < kVersionOfUndeleteAs))
    return Void("topic name is taken: " + record.name);
  if (next_->topics.Find(record.topic)) return Void("topic id is taken");
  KRONIKA_TRY(CheckPlaced(record.partitions));
  auto topic = std::make_shared<Topic>();
  topic->name = record.name;
  topic->id = record.topic;
  topic->created_at = index_;
  topic->configs = record.configs;
  std::ranges::sort(topic->configs, {}, &ConfigValue::name);
  topic->default_replicas =
      record.default_replicas && next_->format_version >= kVersionOfLateFounders;
  topic->origins = record.origins;
  KRONIKA_TRY(AdoptOrigins(*next_, *topic));
  // No topic's name has an '@', and a folder's name has 255 bytes at most.
  if (folders_taken)
    topic->folder = fmt::format("{:.200}@{}", record.name, record.topic.ToString());
  AddPartitions(*topic, record.partitions);
  next_->AddName(*topic);
  next_->folders.Set(topic->FolderPrefix(), record.topic);
  next_->topics.Set(record.topic, std::move(topic));
  return {};
}

Status Applier::operator()(const PartitionsAdded& record) {
  if (record.partitions.empty()) return Void("adds no partition");
  KRONIKA_TRY(CheckPlaced(record.partitions));
  Topic* topic = OpenTopic(record.topic);
  if (!topic || topic->hidden) return Void("adds partitions to an unknown topic");
  AddPartitions(*topic, record.partitions);
  return {};
}

Status Applier::operator()(const TopicDeleted& record) {
  const Topic* topic = OpenTopic(record.topic);
  if (!topic) return Void("deletes an unknown topic");
  for (const auto& partition : topic->partitions) next_->groups.Erase(partition->group);
  next_->RemoveName(*topic);
  next_->folders.Erase(topic->FolderPrefix());
  next_->RaiseEpochFloor(topic->name, record.epoch_floor);
  ReleaseFolders(*next_, *topic);
  RetireTopicId(*next_, record.topic);
  next_->topics.Erase(record.topic);
  open_topics_.erase(record.topic);
  return {};
}

Status Applier::operator()(const TopicHidden& record) {
  if (next_->format_version < kVersionOfUndelete)
    return Void("a record of a later metadata version");
  Topic* topic = OpenTopic(record.topic);
  if (!topic || topic->hidden) return Void("soft-deletes an unknown topic");
  next_->RemoveName(*topic);
  topic->hidden = record.grace;
  if (next_->format_version >= kVersionOfNameFloors) topic->floor_when_hidden = record.epoch_floor;
  next_->AddName(*topic);
  next_->RaiseEpochFloor(topic->name, record.epoch_floor);
  return {};
}

Status Applier::operator()(const TopicUndeleted& record) {
  Topic* topic = OpenTopic(record.topic);
  if (!topic || !topic->hidden) return Void("undeletes a topic that is not soft-deleted");
  if (!record.name.empty() && next_->format_version < kVersionOfUndeleteAs)
    return Void("a record of a later metadata version");
  const std::string name = record.name.empty() ? topic->name : record.name;
  if (next_->topic_names.Find(name)) return Void("topic name is taken: " + name);
  next_->RemoveName(*topic);
  topic->hidden.reset();
  if (name != topic->name && topic->folder.empty()) topic->folder = topic->name;
  if (name != topic->name) DetachMirror(*next_, *topic);
  topic->name = name;
  next_->AddName(*topic);
  if (next_->format_version >= kVersionOfNameFloors)
    topic->epoch_floor = std::max(topic->epoch_floor, next_->EpochFloorOf(name));
  return {};
}

Status Applier::operator()(const ConfigSet& record) {
  if (record.scope == ConfigScope::kTopic) return SetTopicConfig(record);
  if (record.scope != ConfigScope::kBroker) return ApplyNamedConfig(*next_, record);
  const auto key = std::pair(record.subject, record.name);
  if (record.value) {
    next_->broker_configs.Set(key, *record.value);
  } else {
    next_->broker_configs.Erase(key);
  }
  return {};
}

Status Applier::SetTopicConfig(const ConfigSet& record) {
  const Uuid* id = next_->topic_names.Find(record.subject);
  Topic* topic = id ? OpenTopic(*id) : nullptr;
  if (!topic) return Void("config of an unknown topic");
  SetConfig(topic->configs, record.name, record.value);
  return {};
}

template <class Change>
Status Applier::ChangeMembers(GroupId group, Change&& change) {
  if (group == kMetadataGroup) return change(next_->metadata_group);
  const GroupPlace* place = next_->groups.Find(group);
  Topic* topic = place ? OpenTopic(place->topic) : nullptr;
  if (!topic) return Void("reassigns an unknown Raft group");
  PartitionPtr& slot = topic->partitions[static_cast<std::size_t>(place->partition)];
  auto partition = std::make_shared<Partition>(*slot);
  KRONIKA_TRY(change(partition->members));
  slot = std::move(partition);
  return {};
}

Status Applier::Place(const GroupMembers& members, std::vector<raft::ReplicaId>& replicas) const {
  for (auto& replica : replicas) {
    if (!next_->brokers.Find(replica.broker)) return Void("a member on an unknown broker");
    if (replica.incarnation == kPlacedHere) {
      replica.incarnation = {index_.value};
    } else if (!members.Contains(replica)) {
      return Void("a replica that was never assigned to the Raft group");
    }
  }
  return {};
}

// The group's log may have carried out a part of the wish that `next` takes the place of, or all of
// it: its replicas may be the ones that hold what was acknowledged (safety rule A13).
void KeepSuperseded(GroupMembers& members, const MembershipWish& next) {
  GroupMembers after{.voters = members.voters, .learners = members.learners, .wish = next};
  auto keep = [&](const std::vector<raft::ReplicaId>& placed) {
    for (const auto replica : placed) {
      if (!after.Contains(replica)) after.superseded.push_back(replica);
    }
  };
  keep(members.superseded);
  if (members.wish) keep(members.wish->voters);
  if (members.wish) keep(members.wish->learners);
  members.superseded = std::move(after.superseded);
}

Status Applier::operator()(const MembershipWished& record) {
  if (const GroupPlace* place = next_->groups.Find(record.group)) {
    Topic& topic = *OpenTopic(place->topic);
    const auto& now = topic.partitions[static_cast<std::size_t>(place->partition)]->members.voters;
    if (record.voters.size() < now.size()) topic.default_replicas = false;
    if (record.reason == MoveReason::kOperator && balances())
      KRONIKA_TRY((*this)(PinSet{topic.id, place->partition, /*pinned=*/true}));
  }
  return ChangeMembers(record.group, [&](GroupMembers& members) -> Status {
    MembershipWish wish{
        .metadata_index = index_.value, .voters = record.voters, .learners = record.learners};
    if (balances()) wish.reason = record.reason;
    KRONIKA_TRY(Place(members, wish.voters));
    KRONIKA_TRY(Place(members, wish.learners));
    std::set<BrokerId> brokers;
    for (const auto& replica : wish.voters) brokers.insert(replica.broker);
    for (const auto& replica : wish.learners) brokers.insert(replica.broker);
    if (wish.voters.empty()) return Void("a Raft group without voters");
    if (brokers.size() != wish.voters.size() + wish.learners.size())
      return Void("a broker is a member twice");
    if (next_->format_version >= kVersionOfMoves) KeepSuperseded(members, wish);
    members.wish = std::move(wish);
    return {};
  });
}

Status Applier::operator()(const MembershipDone& record) {
  return ChangeMembers(record.group, [&](GroupMembers& members) -> Status {
    if (!members.wish || members.wish->metadata_index != record.metadata_index) {
      return Void("completes a reassignment that has been superseded");
    }
    members.voters = std::move(members.wish->voters);
    members.learners = std::move(members.wish->learners);
    members.metadata_index = record.metadata_index;
    members.wish.reset();
    members.superseded.clear();
    return {};
  });
}

Status Applier::operator()(const BalanceModeSet& record) {
  if (!balances()) return Void("a record of a later metadata version");
  next_->balance_mode = record.mode;
  return {};
}

Status Applier::operator()(const PinSet& record) {
  if (!balances()) return Void("a record of a later metadata version");
  Topic* topic = OpenTopic(record.topic);
  if (!topic || record.partition < kAllPartitions ||
      record.partition >= std::ssize(topic->partitions))
    return Void("pins an unknown partition");
  std::span slots(topic->partitions);
  if (record.partition != kAllPartitions)
    slots = slots.subspan(static_cast<std::size_t>(record.partition), 1);
  for (PartitionPtr& slot : slots) {
    if (slot->pinned == record.pinned) continue;
    auto partition = std::make_shared<Partition>(*slot);
    partition->pinned = record.pinned;
    slot = std::move(partition);
  }
  return {};
}

}  // namespace

Result<ImagePtr> Apply(const Image& image, Index index, const Records& records) {
  Applier applier(image, index);
  for (const auto& record : records) {
    KRONIKA_TRY(std::visit(applier, record));
  }
  return applier.Finish();
}

ImagePtr FoundingImage(Uuid cluster, const std::vector<FoundingVoter>& voters) {
  Image empty;
  Applier applier(empty, Index{});
  IgnoreError(applier(ClusterFounded{.cluster = cluster, .voters = voters}),
              "an empty image takes every founding");
  return applier.Finish();
}

}  // namespace kronika::metadata

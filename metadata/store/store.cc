#include "metadata/store/store.h"

#include <fmt/format.h>

#include <map>

#include "base/bytes.h"
#include "metadata/image/delta.h"
#include "metadata/store/change_steps.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kState = "state";
constexpr std::string_view kReplica = "replica";
constexpr std::string_view kCarriedOut = "carried-out";
constexpr std::string_view kBroker = "broker/";
constexpr std::string_view kTopic = "topic/";
constexpr std::string_view kPartition = "partition/";
constexpr std::string_view kConfig = "config/";
// These sort behind the state: an earlier program meets the metadata version first, and asks for
// its upgrade instead of reporting damage.
constexpr std::string_view kUser = "user/";
constexpr std::string_view kAcl = "user-acl/";
constexpr std::string_view kToken = "user-token/";
constexpr std::string_view kUsedName = "used-name/";
constexpr std::string_view kTenantGroup = "tenant-group/";
constexpr std::string_view kTenantQuota = "tenant-quota/";
constexpr std::string_view kTenantTelemetry = "tenant-telemetry/";
constexpr std::string_view kReleased = "topic-released/";
constexpr std::string_view kSpentId = "topic-spent/";
constexpr std::string_view kOfMirror = "topic-mirror/";

std::unexpected<Error> CorruptStore(std::string text) {
  return Fail(ErrorCode::kCorruption, std::move(text), "metadata store");
}

std::string Key(std::string_view kind, std::string_view id) {
  return std::string(kStorePrefix) + std::string(kind) + std::string(id);
}

// Big-endian, so that the store's order is the numbers' order.
std::string NumberKey(std::string_view kind, std::uint32_t number) {
  std::byte raw[sizeof number];
  StoreBe(raw, number);
  return Key(kind, AsText(raw));
}

std::string BrokerKey(BrokerId id) {
  return NumberKey(kBroker, static_cast<std::uint32_t>(id.value));
}
std::string PartitionKey(GroupId group) {
  return NumberKey(kPartition, group.value);
}
std::string TopicKey(const Uuid& id) {
  return Key(kTopic, AsText(std::as_bytes(std::span(id.bytes))));
}
std::string ConfigKey(const std::pair<std::string, std::string>& config) {
  return Key(kConfig, config.first + "/" + config.second);  // a broker id has no slash
}

std::string UserKey(const std::string& user, ScramMechanism mechanism) {
  return Key(kUser, fmt::format("{}/{}", Name(mechanism), user));
}

// Not the ACL's message: protobuf does not promise the same bytes for the same values.
std::string AclKey(const Acl& acl) {
  LeWriter out;
  out.Int(static_cast<std::uint8_t>(acl.type)).Int(static_cast<std::uint8_t>(acl.pattern));
  out.Int(static_cast<std::uint8_t>(acl.operation)).Int(static_cast<std::uint8_t>(acl.permission));
  return Key(kAcl, out.Blob(acl.name).Blob(acl.principal).Blob(acl.host).Take());
}

void AddAccessChanges(const Image& before, const Image& after, KvBatch& batch) {
  decltype(after.users)::Diff(
      before.users, after.users, [&](const auto& user, const auto*, const auto* verifier) {
        const std::string key = UserKey(user.first, user.second);
        verifier ? batch.Put(key, EncodeVerifier({user.first, **verifier})) : batch.Delete(key);
      });
  AclStore::Diff(before.acls, after.acls, [&](const Acl& acl, bool added) {
    added ? batch.Put(AclKey(acl), EncodeAcl(acl)) : batch.Delete(AclKey(acl));
  });
  decltype(after.delegation_tokens)::Diff(
      before.delegation_tokens, after.delegation_tokens,
      [&](const std::string& id, const auto*, const auto* token) {
        const std::string key = Key(kToken, id);
        token ? batch.Put(key, EncodeRecords({DelegationTokenSet{**token}})) : batch.Delete(key);
      });
}

std::string KeyOfQuota(const QuotaKey& quota) {
  LeWriter out;
  out.Int(std::to_underlying(quota.type));
  for (const EntityType& type : kEntityTypes) {
    const auto& name = quota.entity.*type.member;
    out.Int(static_cast<std::uint8_t>(name.has_value())).Blob(name.value_or(""));
  }
  return Key(kTenantQuota, out.Take());
}

void AddNamedConfigChanges(std::string_view kind, const NamedConfigs& before,
                           const NamedConfigs& after, KvBatch& batch) {
  NamedConfigs::Diff(before, after, [&](const std::string& name, const auto*, const auto* configs) {
    const std::string key = Key(kind, name);
    configs ? batch.Put(key, EncodeGroupConfigs(**configs)) : batch.Delete(key);
  });
}

void AddTenantChanges(const Image& before, const Image& after, KvBatch& batch) {
  AddNamedConfigChanges(kTenantGroup, before.group_configs, after.group_configs, batch);
  AddNamedConfigChanges(kTenantTelemetry, before.telemetry_subscriptions,
                        after.telemetry_subscriptions, batch);
  decltype(after.quotas)::Diff(
      before.quotas, after.quotas, [&](const QuotaKey& quota, const double*, const double* value) {
        const std::string key = KeyOfQuota(quota);
        value ? batch.Put(key, EncodeQuota({quota, *value})) : batch.Delete(key);
      });
}

void AddNameFloorChanges(const Image& before, const Image& after, KvBatch& batch) {
  decltype(after.name_floors)::Diff(before.name_floors, after.name_floors,
                                    [&](std::uint32_t slot, const Term*, const Term* floor) {
                                      const std::string key = NumberKey(kUsedName, slot);
                                      floor ? batch.Put(key, LeWriter().Int(floor->value).Take())
                                            : batch.Delete(key);
                                    });
}

void AddReleasedChanges(const Image& before, const Image& after, KvBatch& batch) {
  decltype(after.released)::Diff(before.released, after.released,
                                 [&](const TopicFolder& folder, const Index*, const Index* at) {
                                   const std::string key = Key(kReleased, folder.ToString());
                                   at ? batch.Put(key, EncodeIndex(*at)) : batch.Delete(key);
                                 });
}

// A link, and its ownership of an ACL or a quota, are each stored as a batch of one record.
void AddMirrorChanges(const Image& before, const Image& after, KvBatch& batch) {
  decltype(after.mirror_links)::Diff(
      before.mirror_links, after.mirror_links, [&](const Uuid& id, const auto*, const auto* link) {
        const std::string key = Key(kOfMirror, "link/" + id.ToString());
        link ? batch.Put(key, EncodeRecords({MirrorLinkCreated{**link}})) : batch.Delete(key);
      });
  decltype(after.mirrored_acls)::Diff(
      before.mirrored_acls, after.mirrored_acls,
      [&](const Acl& acl, const Uuid*, const Uuid* link) {
        const std::string key = Key(kOfMirror, AclKey(acl).substr(kStorePrefix.size()));
        link ? batch.Put(key, EncodeRecords({MirrorAclSet{*link, acl}})) : batch.Delete(key);
      });
  decltype(after.mirrored_quotas)::Diff(
      before.mirrored_quotas, after.mirrored_quotas,
      [&](const QuotaKey& quota, const Uuid*, const Uuid* link) {
        const std::string key = Key(kOfMirror, KeyOfQuota(quota).substr(kStorePrefix.size()));
        link ? batch.Put(key, EncodeRecords({MirrorQuotaSet{*link, {quota}}})) : batch.Delete(key);
      });
  decltype(after.spent_topic_ids)::Diff(before.spent_topic_ids, after.spent_topic_ids,
                                        [&](const Uuid& id, const Index*, const Index* at) {
                                          const std::string key = Key(
                                              kSpentId, AsText(std::as_bytes(std::span(id.bytes))));
                                          at ? batch.Put(key, EncodeIndex(*at)) : batch.Delete(key);
                                        });
}

// Gathers the parts of an image until they can be put together.
class Loader {
 public:
  Status Take(std::string_view key, std::string_view value) {
    if (!key.starts_with(kStorePrefix)) return CorruptStore("a key has an unexpected prefix");
    key.remove_prefix(kStorePrefix.size());
    const Bytes bytes = AsBytes(value);
    if (key == kState) {
      seen_state_ = true;
      return DecodeState(bytes, *image_);
    }
    if (key == kReplica || key == kCarriedOut) return {};
    if (key.starts_with(kBroker)) return TakeBroker(bytes);
    if (key.starts_with(kTopic)) return TakeTopic(key.substr(kTopic.size()), bytes);
    if (key.starts_with(kPartition)) return TakePartition(key.substr(kPartition.size()), bytes);
    if (key.starts_with(kConfig)) return TakeConfig(key.substr(kConfig.size()), value);
    if (key.starts_with(kUser)) return TakeUser(bytes);
    if (key.starts_with(kAcl)) return TakeAcl(bytes);
    if (key.starts_with(kToken)) return TakeToken(bytes);
    if (key.starts_with(kTenantGroup))
      return TakeNamed(key.substr(kTenantGroup.size()), bytes, image_->group_configs);
    if (key.starts_with(kTenantTelemetry))
      return TakeNamed(key.substr(kTenantTelemetry.size()), bytes, image_->telemetry_subscriptions);
    if (key.starts_with(kTenantQuota)) return TakeQuota(bytes);
    if (key.starts_with(kUsedName)) return TakeNameFloor(key.substr(kUsedName.size()), bytes);
    if (key.starts_with(kReleased)) return TakeReleased(key.substr(kReleased.size()), bytes);
    if (key.starts_with(kSpentId)) return TakeSpentId(key.substr(kSpentId.size()), bytes);
    if (key.starts_with(kOfMirror)) return TakeOfMirror(bytes);
    return CorruptStore(fmt::format("an unknown key of {} bytes", key.size()));
  }

  Result<ImagePtr> Finish() {
    if (!seen_state_) return CorruptStore("the state is missing");
    for (auto& [id, topic] : topics_) {
      if (topic->name.empty()) return CorruptStore("partitions without their topic");
      for (const auto& partition : topic->partitions) {
        if (!partition) return CorruptStore(fmt::format("topic {} lacks a partition", topic->name));
        image_->groups.Set(partition->group, {.topic = id, .partition = partition->number});
      }
      const bool name_taken = !topic->hidden && image_->topic_names.Find(topic->name) != nullptr;
      if (name_taken || image_->folders.Find(topic->FolderPrefix()))
        return CorruptStore(fmt::format("topic {} is stored twice", topic->name));
      image_->AddName(*topic);
      image_->folders.Set(topic->FolderPrefix(), id);
      if (topic->mirror) image_->mirrored_topics.Set(id, topic->mirror->link);
      image_->topics.Set(id, std::move(topic));
    }
    image_->rights = image_->ConfiguredRights();
    return ImagePtr(std::move(image_));
  }

 private:
  Status TakeBroker(Bytes bytes) {
    KRONIKA_ASSIGN(auto broker, DecodeBroker(bytes));
    const BrokerId id = broker.id;
    image_->brokers.Set(id, std::move(broker));
    return {};
  }

  // Topics come before partitions, whatever order the pairs are in.
  std::shared_ptr<Topic>& TopicOf(const Uuid& id) {
    auto& topic = topics_[id];
    if (!topic) topic = std::make_shared<Topic>();
    return topic;
  }

  Status TakeTopic(std::string_view key, Bytes bytes) {
    Uuid id;
    if (key.size() != id.bytes.size()) return CorruptStore("invalid topic key");
    std::memcpy(id.bytes.data(), key.data(), key.size());
    KRONIKA_ASSIGN(auto decoded, DecodeTopic(bytes));
    auto& topic = TopicOf(id);
    std::vector<PartitionPtr> partitions = std::move(topic->partitions);
    if (partitions.size() > decoded.partitions || decoded.partitions > kPartitionsMax) {
      return CorruptStore("a topic's partition count does not match its stored partitions");
    }
    partitions.resize(decoded.partitions);
    *topic = std::move(decoded.topic);
    topic->id = id;
    topic->partitions = std::move(partitions);
    return {};
  }

  Status TakePartition(std::string_view key, Bytes bytes) {
    if (key.size() != sizeof(std::uint32_t)) return CorruptStore("invalid partition key");
    KRONIKA_ASSIGN(auto decoded, DecodePartition(bytes));
    decoded.partition.group = {LoadBe<std::uint32_t>(AsBytes(key).data())};
    const auto number = static_cast<std::size_t>(decoded.partition.number);
    auto& topic = TopicOf(decoded.topic);
    if (number >= kPartitionsMax) return CorruptStore("invalid partition number");
    if (topic->name.empty() && topic->partitions.size() <= number)
      topic->partitions.resize(number + 1);
    if (topic->partitions.size() <= number || topic->partitions[number]) {
      return CorruptStore("a topic's partition count does not match its stored partitions");
    }
    topic->partitions[number] = std::make_shared<const Partition>(std::move(decoded.partition));
    return {};
  }

  Status TakeConfig(std::string_view key, std::string_view value) {
    const auto slash = key.find('/');
    if (slash == std::string_view::npos) return CorruptStore("invalid config key");
    image_->broker_configs.Set(
        {std::string(key.substr(0, slash)), std::string(key.substr(slash + 1))},
        std::string(value));
    return {};
  }

  Status TakeUser(Bytes bytes) {
    KRONIKA_ASSIGN(const auto stored, DecodeVerifier(bytes));
    image_->users.Set({stored.user, stored.verifier.mechanism},
                      std::make_shared<const ScramVerifier>(stored.verifier));
    return {};
  }

  Status TakeAcl(Bytes bytes) {
    KRONIKA_ASSIGN(const auto acl, DecodeAcl(bytes));
    if (!image_->acls.Add(acl)) return CorruptStore("an ACL is stored twice");
    return {};
  }

  Status TakeToken(Bytes bytes) {
    KRONIKA_ASSIGN(const auto records, DecodeRecords(bytes));
    const auto* set = records.size() == 1 ? std::get_if<DelegationTokenSet>(&records[0]) : nullptr;
    if (set == nullptr) return CorruptStore("invalid entry for a delegation token");
    image_->delegation_tokens.Set(set->token.id,
                                  std::make_shared<const DelegationToken>(set->token));
    return {};
  }

  static Status TakeNamed(std::string_view name, Bytes bytes, NamedConfigs& into) {
    KRONIKA_ASSIGN(auto configs, DecodeGroupConfigs(bytes));
    into.Set(std::string(name), std::make_shared<const ConfigValues>(std::move(configs)));
    return {};
  }

  Status TakeQuota(Bytes bytes) {
    KRONIKA_ASSIGN(const auto quota, DecodeQuota(bytes));
    if (!quota.value) return CorruptStore("a quota without a value");
    image_->quotas.Set(quota.key, *quota.value);
    return {};
  }

  Status TakeNameFloor(std::string_view key, Bytes bytes) {
    if (key.size() != sizeof(std::uint32_t) || bytes.size() != sizeof(std::uint64_t))
      return CorruptStore("invalid minimum leader epoch for a topic name");
    image_->name_floors.Set(LoadBe<std::uint32_t>(AsBytes(key).data()),
                            Term{LeReader(bytes).Int<std::uint64_t>()});
    return {};
  }

  Status TakeReleased(std::string_view key, Bytes bytes) {
    const auto folder = TopicFolder::Parse(key);
    if (!folder || bytes.size() != sizeof(std::uint64_t))
      return CorruptStore("invalid entry for a bucket prefix that is scheduled for deletion");
    image_->released.Set(*folder, DecodeIndex(bytes));
    return {};
  }

  Status TakeSpentId(std::string_view key, Bytes bytes) {
    Uuid id;
    if (key.size() != id.bytes.size() || bytes.size() != sizeof(std::uint64_t))
      return CorruptStore("invalid entry for the id of a deleted topic");
    std::memcpy(id.bytes.data(), key.data(), key.size());
    image_->spent_topic_ids.Set(id, DecodeIndex(bytes));
    return {};
  }

  Status TakeOfMirror(Bytes bytes) {
    KRONIKA_ASSIGN(const auto records, DecodeRecords(bytes));
    const Record* record = records.size() == 1 ? &records.front() : nullptr;
    if (const auto* created = std::get_if<MirrorLinkCreated>(record)) {
      image_->mirror_links.Set(created->link.id, std::make_shared<const MirrorLink>(created->link));
    } else if (const auto* acl = std::get_if<MirrorAclSet>(record)) {
      image_->mirrored_acls.Set(acl->acl, acl->link);
    } else if (const auto* quota = std::get_if<MirrorQuotaSet>(record)) {
      image_->mirrored_quotas.Set(quota->quota.key, quota->link);
    } else {
      return CorruptStore("invalid entry for a mirror link");
    }
    return {};
  }

  static constexpr std::size_t kPartitionsMax = 1'000'000;
  std::shared_ptr<Image> image_ = std::make_shared<Image>();
  std::map<Uuid, std::shared_ptr<Topic>> topics_;
  bool seen_state_ = false;
};

}  // namespace

Pairs Dump(const Image& image) {
  KvBatch batch;
  AddChanges(Image{}, image, batch);
  Pairs pairs;
  for (auto& op : batch.ops) pairs.emplace_back(std::move(op.key), std::move(*op.value));
  return pairs;
}

Result<ImagePtr> LoadImage(const Pairs& pairs) {
  Loader loader;
  for (const auto& [key, value] : pairs) KRONIKA_TRY(loader.Take(key, value));
  return loader.Finish();
}

ChangeSteps::ChangeSteps(const Image& before, const Image& after, KvBatch& batch)
    : delta_(Diff(before, after)) {
  batch.Put(Key(kState, ""), EncodeState(after));
  for (const auto id : delta_.brokers) {
    const Broker* broker = after.FindBroker(id);
    broker ? batch.Put(BrokerKey(id), EncodeBroker(*broker)) : batch.Delete(BrokerKey(id));
  }
  for (const auto& config : delta_.broker_configs) {
    const std::string* value = after.broker_configs.Find(config);
    value ? batch.Put(ConfigKey(config), *value) : batch.Delete(ConfigKey(config));
  }
  AddAccessChanges(before, after, batch);
  AddTenantChanges(before, after, batch);
  AddNameFloorChanges(before, after, batch);
  AddReleasedChanges(before, after, batch);
  AddMirrorChanges(before, after, batch);
  batch.ops.reserve(batch.ops.size() + delta_.topics.size() + delta_.groups.size());
}

bool ChangeSteps::AddSome(KvBatch& batch) {
  std::size_t left = kPerStep;
  for (; left > 0 && topics_added_ < delta_.topics.size(); --left) {
    const auto [topic_before, topic_after] = std::move(delta_.topics[topics_added_++]);
    topic_after ? batch.Put(TopicKey(topic_after->id), EncodeTopic(*topic_after))
                : batch.Delete(TopicKey(topic_before->id));
  }
  for (; left > 0 && groups_added_ < delta_.groups.size(); --left) {
    const GroupChange change = std::move(delta_.groups[groups_added_++]);
    const PartitionPtr& partition = change.after.partition;
    partition ? batch.Put(PartitionKey(partition->group),
                          EncodePartition(change.after.topic->id, *partition))
              : batch.Delete(PartitionKey(change.before.partition->group));
  }
  return left > 0;
}

void AddChanges(const Image& before, const Image& after, KvBatch& batch) {
  ChangeSteps steps(before, after, batch);
  while (!steps.AddSome(batch)) continue;
}

std::string EncodePairs(const Pairs& pairs) {
  LeWriter out;
  out.Int(static_cast<std::uint32_t>(pairs.size()));
  for (const auto& [key, value] : pairs) out.Blob(key).Blob(value);
  return out.Take();
}

Result<Pairs> DecodePairs(Bytes bytes) {
  LeReader in(bytes);
  Pairs pairs;
  const auto count = in.Int<std::uint32_t>();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
    const Bytes key = in.Blob();
    const Bytes value = in.Blob();
    pairs.emplace_back(AsText(key), AsText(value));
  }
  if (!in.ok() || in.left() != 0) return CorruptStore("cannot decode a chunk of key-value pairs");
  return pairs;
}

std::string ReplicaKey() {
  return Key(kReplica, "");
}

std::string CarriedOutKey() {
  return Key(kCarriedOut, "");
}

std::string EncodeIndex(Index index) {
  LeWriter out;
  return out.Int(index.value).Take();
}

Index DecodeIndex(Bytes bytes) {
  return {LeReader(bytes).Int<std::uint64_t>()};
}

}  // namespace kronika::metadata

// The records of the metadata log; see codec.h.
#include "metadata/store/codec.h"

#include <algorithm>

#include "metadata/store/codec_parts.h"

namespace kronika::metadata {
namespace {

// Beside those of this file.
using metadata::Put;
using metadata::Take;

void Put(wire::ClusterFounded& out, const ClusterFounded& record) {
  Put(*out.mutable_cluster(), record.cluster);
  for (const auto& voter : record.voters) {
    auto& added = *out.add_voters();
    added.set_broker(voter.broker.value);
    Put(*added.mutable_peer(), voter.peer);
    Put(*added.mutable_directory(), voter.directory);
  }
}

bool Take(const wire::ClusterFounded& in, ClusterFounded& record) {
  for (const auto& voter : in.voters()) {
    auto& added = record.voters.emplace_back();
    added.broker = {voter.broker()};
    if (!Take(voter.peer(), added.peer) || !Take(voter.directory(), added.directory)) return false;
  }
  return Take(in.cluster(), record.cluster);
}

void Put(wire::FormatVersionSet& out, const FormatVersionSet& record) {
  out.set_version(record.version);
}

bool Take(const wire::FormatVersionSet& in, FormatVersionSet& record) {
  record.version = in.version();
  return true;
}

void Put(wire::BrokerReplaced& out, const BrokerReplaced& record) {
  out.set_broker(record.broker.value);
  Put(*out.mutable_directory(), record.directory);
}

bool Take(const wire::BrokerReplaced& in, BrokerReplaced& record) {
  record.broker = {in.broker()};
  return Take(in.directory(), record.directory);
}

using WirePartitions = google::protobuf::RepeatedPtrField<wire::PartitionPlaced>;

void Put(WirePartitions& out, const std::vector<PartitionPlaced>& partitions) {
  for (const auto& partition : partitions) {
    auto& added = *out.Add();
    added.set_group(partition.group.value);
    added.set_pinned(partition.pinned);
    Put(*added.mutable_replicas(), partition.replicas);
  }
}

void Take(const WirePartitions& in, std::vector<PartitionPlaced>& partitions) {
  for (const auto& partition : in) {
    auto& added = partitions.emplace_back();
    added.group = {partition.group()};
    added.pinned = partition.pinned();
    Take(partition.replicas(), added.replicas);
  }
}

void Put(wire::TopicCreated& out, const TopicCreated& record) {
  out.set_name(record.name);
  Put(*out.mutable_topic(), record.topic);
  Put(*out.mutable_partitions(), record.partitions);
  Put(*out.mutable_configs(), record.configs);
  out.set_default_replicas(record.default_replicas);
  Put(*out.mutable_origins(), record.origins);
}

bool Take(const wire::TopicCreated& in, TopicCreated& record) {
  record.name = in.name();
  record.default_replicas = in.default_replicas();
  Take(in.partitions(), record.partitions);
  return Take(in.configs(), record.configs) && Take(in.origins(), record.origins) &&
         Take(in.topic(), record.topic);
}

void Put(wire::PartitionsAdded& out, const PartitionsAdded& record) {
  Put(*out.mutable_topic(), record.topic);
  Put(*out.mutable_partitions(), record.partitions);
}

bool Take(const wire::PartitionsAdded& in, PartitionsAdded& record) {
  Take(in.partitions(), record.partitions);
  return Take(in.topic(), record.topic);
}

void Put(wire::TopicDeleted& out, const TopicDeleted& record) {
  Put(*out.mutable_topic(), record.topic);
  out.set_epoch_floor(record.epoch_floor.value);
}

bool Take(const wire::TopicDeleted& in, TopicDeleted& record) {
  record.epoch_floor = {in.epoch_floor()};
  return Take(in.topic(), record.topic);
}

void Put(wire::TopicHidden& out, const TopicHidden& record) {
  Put(*out.mutable_topic(), record.topic);
  out.set_epoch_floor(record.epoch_floor.value);
  out.mutable_grace()->set_from_ms(record.grace.from_ms);
  out.mutable_grace()->set_until_ms(record.grace.until_ms);
}

bool Take(const wire::TopicHidden& in, TopicHidden& record) {
  record.epoch_floor = {in.epoch_floor()};
  record.grace = {.from_ms = in.grace().from_ms(), .until_ms = in.grace().until_ms()};
  return Take(in.topic(), record.topic);
}

void Put(wire::TopicUndeleted& out, const TopicUndeleted& record) {
  Put(*out.mutable_topic(), record.topic);
  out.set_name(record.name);
}

bool Take(const wire::TopicUndeleted& in, TopicUndeleted& record) {
  record.name = in.name();
  return Take(in.topic(), record.topic);
}

void Put(wire::ConfigSet& out, const ConfigSet& record) {
  out.set_scope(std::to_underlying(record.scope));
  out.set_subject(record.subject);
  out.set_name(record.name);
  if (record.value) out.set_value(*record.value);
}

bool Take(const wire::ConfigSet& in, ConfigSet& record) {
  record.scope = static_cast<ConfigScope>(in.scope());
  record.subject = in.subject();
  record.name = in.name();
  if (in.has_value()) record.value = in.value();
  return in.scope() <= std::to_underlying(ConfigScope::kClientMetrics);
}

void Put(wire::MembershipWished& out, const MembershipWished& record) {
  out.set_group(record.group.value);
  Put(*out.mutable_voters(), record.voters);
  Put(*out.mutable_learners(), record.learners);
  out.set_reason(std::to_underlying(record.reason));
}

bool Take(const wire::MembershipWished& in, MembershipWished& record) {
  record.group = {in.group()};
  return Take(in.voters(), record.voters) && Take(in.learners(), record.learners) &&
         TakeUpTo(in.reason(), MoveReason::kSurplus, record.reason);
}

bool Take(std::uint32_t in, BalanceModeSet& record) {
  return TakeUpTo(in, BalanceMode::kFull, record.mode);
}

void Put(wire::PinSet& out, const PinSet& record) {
  Put(*out.mutable_topic(), record.topic);
  out.set_partition(record.partition);
  out.set_pinned(record.pinned);
}

bool Take(const wire::PinSet& in, PinSet& record) {
  record.partition = in.partition();
  record.pinned = in.pinned();
  return Take(in.topic(), record.topic);
}

void Put(wire::MembershipDone& out, const MembershipDone& record) {
  out.set_group(record.group.value);
  out.set_metadata_index(record.metadata_index);
}

bool Take(const wire::MembershipDone& in, MembershipDone& record) {
  record = {.group = {in.group()}, .metadata_index = in.metadata_index()};
  return true;
}

void Put(wire::ProducerIdsAllocated& out, const ProducerIdsAllocated& record) {
  out.set_broker(record.broker.value);
  out.set_first(record.first);
  out.set_count(record.count);
}

bool Take(const wire::ProducerIdsAllocated& in, ProducerIdsAllocated& record) {
  record = {.broker = {in.broker()}, .first = in.first(), .count = in.count()};
  return true;
}

void Put(wire::BrokerAdded& out, const BrokerAdded& record) {
  out.set_broker(record.broker.value);
  Put(*out.mutable_directory(), record.directory);
}

bool Take(const wire::BrokerAdded& in, BrokerAdded& record) {
  record.broker = {in.broker()};
  return Take(in.directory(), record.directory);
}

void Put(wire::BrokerStateSet& out, const BrokerStateSet& record) {
  out.set_broker(record.broker.value);
  out.set_state(std::to_underlying(record.state));
}

bool Take(const wire::BrokerStateSet& in, BrokerStateSet& record) {
  record.broker = {in.broker()};
  return Take(in.state(), record.state);
}

bool Take(const wire::Acl& in, AclAdded& record) {
  return Take(in, record.acl);
}

bool Take(const wire::Acl& in, AclRemoved& record) {
  return Take(in, record.acl);
}

bool Take(const wire::OwnerMark& in, BucketMarked& record) {
  return Take(in, record.mark);
}

bool Take(const wire::TopicFolder& in, FolderEmptied& record) {
  return Take(in, record.folder);
}

bool Take(const std::string& in, ClaimEnded& record) {
  return Take(in, record.cluster);
}

struct RecordEncoder {
  wire::Record& out;
  void operator()(const ClusterFounded& record) { Put(*out.mutable_cluster_founded(), record); }
  void operator()(const FormatVersionSet& record) {
    Put(*out.mutable_format_version_set(), record);
  }
  void operator()(const BrokerRegistered& record) { Put(*out.mutable_broker_registered(), record); }
  void operator()(const BrokerReplaced& record) { Put(*out.mutable_broker_replaced(), record); }
  void operator()(const TopicCreated& record) { Put(*out.mutable_topic_created(), record); }
  void operator()(const TopicDeleted& record) { Put(*out.mutable_topic_deleted(), record); }
  void operator()(const TopicHidden& record) { Put(*out.mutable_topic_hidden(), record); }
  void operator()(const TopicUndeleted& record) { Put(*out.mutable_topic_undeleted(), record); }
  void operator()(const ConfigSet& record) { Put(*out.mutable_config_set(), record); }
  void operator()(const MembershipWished& record) { Put(*out.mutable_membership_wished(), record); }
  void operator()(const MembershipDone& record) { Put(*out.mutable_membership_done(), record); }
  void operator()(const ProducerIdsAllocated& record) {
    Put(*out.mutable_producer_ids_allocated(), record);
  }
  void operator()(const BrokerAdded& record) { Put(*out.mutable_broker_added(), record); }
  void operator()(const BrokerStateSet& record) { Put(*out.mutable_broker_state_set(), record); }
  void operator()(const PartitionsAdded& record) { Put(*out.mutable_partitions_added(), record); }
  void operator()(const AskedBy& record) { Put(*out.mutable_asked_by(), record); }
  void operator()(const VerifierSet& record) { Put(*out.mutable_verifier_set(), record); }
  void operator()(const VerifierRemoved& record) { Put(*out.mutable_verifier_removed(), record); }
  void operator()(const DelegationTokenSet& record) {
    Put(*out.mutable_delegation_token_set(), record);
  }
  void operator()(const DelegationTokenRemoved& record) {
    out.set_delegation_token_removed(record.id);
  }
  void operator()(const AclAdded& record) { Put(*out.mutable_acl_added(), record.acl); }
  void operator()(const AclRemoved& record) { Put(*out.mutable_acl_removed(), record.acl); }
  void operator()(const BalanceModeSet& record) {
    out.set_balance_mode_set(std::to_underlying(record.mode));
  }
  void operator()(const PinSet& record) { Put(*out.mutable_pin_set(), record); }
  void operator()(const QuotaSet& record) { Put(*out.mutable_quota_set(), record); }
  void operator()(const BucketMarked& record) { Put(*out.mutable_bucket_marked(), record.mark); }
  void operator()(const BucketClaimed& record) { Put(*out.mutable_bucket_claimed(), record); }
  void operator()(const FolderEmptied& record) {
    Put(*out.mutable_folder_emptied(), record.folder);
  }
  void operator()(const ClaimEnded& record) { Put(*out.mutable_claim_ended(), record.cluster); }
};

struct EncoderWithMirrors : RecordEncoder {
  using RecordEncoder::operator();
  void operator()(const MirrorLinkCreated& record) {
    Put(*out.mutable_mirror_link_created(), record);
  }
  void operator()(const MirrorLinkPaused& record) {
    Put(*out.mutable_mirror_link_paused(), record);
  }
  void operator()(const MirrorLinkDeleted& record) {
    Put(*out.mutable_mirror_link_deleted(), record);
  }
  void operator()(const MirrorBegun& record) { Put(*out.mutable_mirror_begun(), record); }
  void operator()(const MirrorEnded& record) { Put(*out.mutable_mirror_ended(), record); }
  void operator()(const MirrorAclSet& record) { Put(*out.mutable_mirror_acl_set(), record); }
  void operator()(const MirrorQuotaSet& record) { Put(*out.mutable_mirror_quota_set(), record); }
  void operator()(const SiteSwitchSet& record) { Put(*out.mutable_site_switch_set(), record); }
  void operator()(const SwitchAttemptSet& record) {
    Put(*out.mutable_switch_attempt_set(), record);
  }
};

template <class Fact, class Wire>
Status TakeAs(const Wire& in, Records& records) {
  if (!Take(in, std::get<Fact>(records.emplace_back(Fact{})))) return Corrupt("a metadata record");
  return {};
}

Status TakeMirrorRecord(const wire::Record& in, Records& out) {
  if (in.has_mirror_link_created()) return TakeAs<MirrorLinkCreated>(in.mirror_link_created(), out);
  if (in.has_mirror_link_paused()) return TakeAs<MirrorLinkPaused>(in.mirror_link_paused(), out);
  if (in.has_mirror_link_deleted()) return TakeAs<MirrorLinkDeleted>(in.mirror_link_deleted(), out);
  if (in.has_mirror_begun()) return TakeAs<MirrorBegun>(in.mirror_begun(), out);
  if (in.has_mirror_ended()) return TakeAs<MirrorEnded>(in.mirror_ended(), out);
  if (in.has_mirror_acl_set()) return TakeAs<MirrorAclSet>(in.mirror_acl_set(), out);
  if (in.has_site_switch_set()) return TakeAs<SiteSwitchSet>(in.site_switch_set(), out);
  if (in.has_switch_attempt_set()) return TakeAs<SwitchAttemptSet>(in.switch_attempt_set(), out);
  return TakeAs<MirrorQuotaSet>(in.mirror_quota_set(), out);
}

Status TakeTokenRecord(const wire::Record& in, Records& out) {
  if (in.has_delegation_token_set())
    return TakeAs<DelegationTokenSet>(in.delegation_token_set(), out);
  out.emplace_back(DelegationTokenRemoved{in.delegation_token_removed()});
  return {};
}

Status TakeRecord(const wire::Record& in, Records& out) {
  switch (in.kind_case()) {
    case wire::Record::kClusterFounded:
      return TakeAs<ClusterFounded>(in.cluster_founded(), out);
    case wire::Record::kFormatVersionSet:
      return TakeAs<FormatVersionSet>(in.format_version_set(), out);
    case wire::Record::kBrokerRegistered:
      return TakeAs<BrokerRegistered>(in.broker_registered(), out);
    case wire::Record::kBrokerReplaced:
      return TakeAs<BrokerReplaced>(in.broker_replaced(), out);
    case wire::Record::kTopicCreated:
      return TakeAs<TopicCreated>(in.topic_created(), out);
    case wire::Record::kTopicDeleted:
      return TakeAs<TopicDeleted>(in.topic_deleted(), out);
    case wire::Record::kTopicHidden:
      return TakeAs<TopicHidden>(in.topic_hidden(), out);
    case wire::Record::kTopicUndeleted:
      return TakeAs<TopicUndeleted>(in.topic_undeleted(), out);
    case wire::Record::kConfigSet:
      return TakeAs<ConfigSet>(in.config_set(), out);
    case wire::Record::kMembershipWished:
      return TakeAs<MembershipWished>(in.membership_wished(), out);
    case wire::Record::kMembershipDone:
      return TakeAs<MembershipDone>(in.membership_done(), out);
    case wire::Record::kProducerIdsAllocated:
      return TakeAs<ProducerIdsAllocated>(in.producer_ids_allocated(), out);
    case wire::Record::kBrokerAdded:
      return TakeAs<BrokerAdded>(in.broker_added(), out);
    case wire::Record::kBrokerStateSet:
      return TakeAs<BrokerStateSet>(in.broker_state_set(), out);
    case wire::Record::kPartitionsAdded:
      return TakeAs<PartitionsAdded>(in.partitions_added(), out);
    case wire::Record::kAskedBy:
      return TakeAs<AskedBy>(in.asked_by(), out);
    case wire::Record::kVerifierSet:
      return TakeAs<VerifierSet>(in.verifier_set(), out);
    case wire::Record::kVerifierRemoved:
      return TakeAs<VerifierRemoved>(in.verifier_removed(), out);
    case wire::Record::kAclAdded:
      return TakeAs<AclAdded>(in.acl_added(), out);
    case wire::Record::kAclRemoved:
      return TakeAs<AclRemoved>(in.acl_removed(), out);
    case wire::Record::kBalanceModeSet:
      return TakeAs<BalanceModeSet>(in.balance_mode_set(), out);
    case wire::Record::kPinSet:
      return TakeAs<PinSet>(in.pin_set(), out);
    case wire::Record::kQuotaSet:
      return TakeAs<QuotaSet>(in.quota_set(), out);
    case wire::Record::kBucketMarked:
      return TakeAs<BucketMarked>(in.bucket_marked(), out);
    case wire::Record::kBucketClaimed:
      return TakeAs<BucketClaimed>(in.bucket_claimed(), out);
    case wire::Record::kFolderEmptied:
      return TakeAs<FolderEmptied>(in.folder_emptied(), out);
    case wire::Record::kClaimEnded:
      return TakeAs<ClaimEnded>(in.claim_ended(), out);
    case wire::Record::kMirrorLinkCreated:
    case wire::Record::kMirrorLinkPaused:
    case wire::Record::kMirrorLinkDeleted:
    case wire::Record::kMirrorBegun:
    case wire::Record::kMirrorEnded:
    case wire::Record::kMirrorAclSet:
    case wire::Record::kMirrorQuotaSet:
    case wire::Record::kSiteSwitchSet:
    case wire::Record::kSwitchAttemptSet:
      return TakeMirrorRecord(in, out);
    case wire::Record::kDelegationTokenSet:
    case wire::Record::kDelegationTokenRemoved:
      return TakeTokenRecord(in, out);
    case wire::Record::KIND_NOT_SET:
      break;
  }
  return Fail(ErrorCode::kUnsupported, "unknown type of metadata record; upgrade this broker",
              "metadata codec");
}

}  // namespace

std::string EncodeRecords(const Records& records) {
  wire::Batch batch;
  for (const auto& record : records) std::visit(EncoderWithMirrors{{*batch.add_records()}}, record);
  return batch.SerializeAsString();
}

Result<Records> DecodeRecords(Bytes bytes) {
  KRONIKA_ASSIGN(auto statement, DecodeStatement(bytes));
  return std::move(statement.records);
}

std::string EncodeStatement(const Statement& statement) {
  wire::Batch batch;
  for (const auto& record : statement.records)
    std::visit(EncoderWithMirrors{{*batch.add_records()}}, record);
  batch.set_known_version(statement.abilities.metadata_version);
  batch.set_batch_bytes_max(statement.abilities.batch_bytes_max);
  return batch.SerializeAsString();
}

Result<Statement> DecodeStatement(Bytes bytes) {
  wire::Batch batch;
  if (!Parse(batch, bytes)) return Corrupt("a batch of metadata records");
  Statement out;
  out.abilities = {batch.known_version(), batch.batch_bytes_max()};
  for (const auto& record : batch.records()) KRONIKA_TRY(TakeRecord(record, out.records));
  return out;
}

}  // namespace kronika::metadata

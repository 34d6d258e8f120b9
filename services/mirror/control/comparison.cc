// See comparison.h.
#include "services/mirror/control/comparison.h"

#include <fmt/format.h>

#include <iterator>
#include <map>

#include "broker/mirror/streams_topics.h"
#include "metadata/configs/topic_policy.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "services/mirror/control/local_groups.h"
#include "services/mirror/control/topic_relation.h"
#include "services/mirror/control/topics.h"

namespace kronika::mirror::control {

namespace {

bool IsInScope(const Sides& sides, const std::string& topic) {
  return sides.only.empty() || sides.only.contains(topic);
}

// Whether the topic here follows the source's present topic of this name, or is about to.
bool IsPaired(const Sides& sides, const std::string& name) {
  const metadata::TopicPtr here = sides.image.FindTopic(name);
  const client::TopicInfo* original = FindSourceTopic(sides.source, name);
  if (!here || original == nullptr || !IsInScope(sides, name)) return false;
  if (sides.reverses && here->id == original->id) return true;
  return IsMirroring(*here) && here->mirror->link == sides.link.id &&
         here->mirror->source_topic == original->id;
}

// A promoted topic is in production here, and an ended link copies nothing in its place.
bool MayBeReplaced(const Sides& sides, const std::string& name) {
  const metadata::TopicPtr here = sides.image.FindTopic(name);
  return sides.link.state != metadata::LinkState::kEnded && here && here->mirror &&
         here->mirror->link == sides.link.id &&
         here->mirror->state == metadata::MirrorState::kFailedOver;
}

std::optional<DifferenceKind> DifferenceOfTopic(const Sides& sides, const std::string& name,
                                                TopicRelation relation) {
  switch (relation) {
    case TopicRelation::kUnrelated:
    case TopicRelation::kMirrored:
    case TopicRelation::kEnded:
      return std::nullopt;
    case TopicRelation::kNotSelected:
      return name.starts_with("__") ? DifferenceKind::kReservedTopicLeftOut
                                    : DifferenceKind::kTopicLeftOut;
    case TopicRelation::kMissing:
      return DifferenceKind::kTopicMissing;
    case TopicRelation::kNameTaken:
      if (IsPaired(sides, name)) return std::nullopt;
      return DifferenceKind::kNameTaken;
    case TopicRelation::kRecreated:
      return DifferenceKind::kTopicGone;
    case TopicRelation::kRecreatedAfterEnd:
      return MayBeReplaced(sides, name) ? DifferenceKind::kRecreatedAfterFailover
                                        : DifferenceKind::kRecreatedAfterEnd;
    case TopicRelation::kCreatedAfterEnd:
      return DifferenceKind::kCreatedAfterEnd;
    case TopicRelation::kDeletedAfterReversal:
      return DifferenceKind::kDeletedAfterReversal;
  }
  std::unreachable();
}

Status CompareTopics(const Sides& sides, Differences& out) {
  KRONIKA_ASSIGN(const auto selects, CompileTopicSelection(sides.link.topics));
  for (const client::TopicInfo& each : sides.source.topics) {
    if (!IsInScope(sides, each.name)) continue;
    const TopicRelation relation = RelationOf(each, sides.link, selects, sides.image);
    if (const auto kind = DifferenceOfTopic(sides, each.name, relation))
      out.push_back({*kind, each.name});
  }
  if (sides.link.state == metadata::LinkState::kEnded) return {};
  sides.image.topic_names.ForEach([&](const std::string& name, const Uuid&) {
    const metadata::TopicPtr here = sides.image.FindTopic(name);
    if (!here || !IsInScope(sides, name) || FindSourceTopic(sides.source, name) != nullptr) return;
    if (!IsMirroring(*here)) {
      if (selects(name)) out.push_back({DifferenceKind::kTopicOnlyHere, name});
    } else if (here->mirror->link == sides.link.id) {
      out.push_back({DifferenceKind::kTopicGone, name});
    }
  });
  return {};
}

// `ends` is empty if the source's are not compared.
void ComparePartitions(const broker::MirrorTopicReport& topic, std::span<const std::int64_t> ends,
                       Differences& out) {
  for (std::size_t at = 0; at < std::max(topic.partitions.size(), ends.size()); ++at) {
    const auto add = [&](DifferenceKind kind, const std::string& detail = "") {
      out.push_back({kind, fmt::format("{}-{}", topic.name, at)});
      if (!detail.empty()) out.back().subject += " (" + detail + ")";
    };
    if (at >= topic.partitions.size()) {
      add(DifferenceKind::kBehind);
      continue;
    }
    const broker::MirrorPartitionReport& each = topic.partitions[at];
    if (each.lost_records > 0) add(DifferenceKind::kLostRecords, std::to_string(each.lost_records));
    if (each.stop != broker::MirrorStop::kNone) {
      add(DifferenceKind::kStopped, each.problem);
    } else if (at < ends.size() && each.copied_end > ends[at]) {
      add(DifferenceKind::kAhead, fmt::format("at {} instead of {}", each.copied_end, ends[at]));
    } else if (at < ends.size() && each.copied_end < ends[at]) {
      add(DifferenceKind::kBehind);
    }
  }
}

void AddLateRecords(const Sides& sides, Differences& out) {
  for (const broker::LateRecords& each : *sides.late) {
    if (!IsInScope(sides, each.topic)) continue;
    out.push_back(
        {DifferenceKind::kLateRecords, fmt::format("{}-{} (offsets {} to {})", each.topic,
                                                   each.partition, each.from, each.to - 1)});
  }
}

DifferenceKind KindOfDeleted(const DeletedRecords& records) {
  using enum DifferenceKind;
  if (records.is_protected) return records.erased ? kErasedProtected : kKeptRecords;
  return records.erased ? kErasedRecords : kCleanedRecords;
}

void AddDeletedRecords(const Sides& sides, Differences& out) {
  for (const DeletedRecords& each : *sides.deleted) {
    out.push_back({KindOfDeleted(each), fmt::format("{} (offsets {} to {})", each.where.Describe(),
                                                    each.from, each.to - 1)});
  }
}

void CompareTopicConfigs(const Sides& sides, Differences& out) {
  for (const auto& [name, wanted] : *sides.topic_configs) {
    if (!IsPaired(sides, name)) continue;
    for (const client::ConfigEdit& edit : ConfigEditsFor(*sides.image.FindTopic(name), wanted))
      out.push_back({DifferenceKind::kSettingPending, edit.name + " of topic " + name});
  }
}

// As Kafka counts it: in units of UTF-16.
std::int64_t MetadataLength(std::string_view text) {
  std::int64_t out = 0;
  for (const char byte : text) {
    const auto bits = static_cast<unsigned char>(byte);
    if ((bits & 0xC0) != 0x80) out += bits >= 0xF0 ? 2 : 1;
  }
  return out;
}

// -1: the group has none.
std::int64_t OffsetIn(const GroupOffsets& groups, const SourceGroup& group,
                      const client::TopicPartition& where) {
  const auto offsets = groups.find(group);
  if (offsets == groups.end()) return -1;
  const auto found = offsets->second.find(where);
  return found == offsets->second.end() ? -1 : found->second.offset;
}

void CompareOffsets(const Sides& sides, Differences& out) {
  const auto add = [&](DifferenceKind kind, const SourceGroup& group) {
    out.push_back({kind, NameOfGroup(group.second, group.first)});
  };
  const GroupNames unrelated =
      sides.local_offsets == nullptr
          ? GroupNames()
          : FindUnrelatedGroups(sides.image, sides.link.id, *sides.local_offsets);
  for (const auto& [group, offsets] : sides.source_offsets->groups) {
    bool too_large = false;
    bool behind = false;
    for (const auto& [where, committed] : offsets) {
      if (committed.offset < 0 || !IsPaired(sides, where.topic)) continue;
      too_large = too_large || MetadataLength(committed.metadata) > sides.offset_metadata_max;
      behind = behind || (sides.local_offsets != nullptr &&
                          OffsetIn(sides.local_offsets->groups, group, where) != committed.offset);
    }
    if (behind && unrelated.contains(group.first)) {
      add(DifferenceKind::kGroupNameTaken, group);
      continue;
    }
    if (too_large) add(DifferenceKind::kOffsetMetadata, group);
    if (behind) add(DifferenceKind::kOffsetsBehind, group);
  }
  for (const auto& [group, offsets] : FindOffsetsOnlyHere(sides)) {
    // The link gives a share group the offset 0 in partitions that it has not read at the source.
    const bool is_copy =
        group.second == client::GroupKind::kShare && sides.source_offsets->groups.contains(group);
    const auto counts = [&](const auto& each) { return each.second.offset >= (is_copy ? 1 : 0); };
    if (std::ranges::any_of(offsets, counts)) add(DifferenceKind::kOffsetsOnlyHere, group);
  }
  if (!sides.only.empty()) return;
  for (const std::string& group : sides.source_offsets->not_selected)
    out.push_back({DifferenceKind::kGroupLeftOut, group});
}

// An application's id may begin with another's, so a topic belongs to the longest one that fits.
Status AddLeftOutChangelogs(const Sides& sides, Differences& out) {
  KRONIKA_ASSIGN(const auto selects, CompileTopicSelection(sides.link.topics));
  const auto is_copied = [&](const auto& each) {
    return each.second.offset >= 0 && IsPaired(sides, each.first.topic);
  };
  std::map<std::string, bool, std::less<>> resumes_here;
  for (const std::string& group : sides.source_offsets->not_selected) resumes_here[group] = false;
  for (const auto& [group, offsets] : sides.source_offsets->groups) {
    if (group.second != client::GroupKind::kShare)
      resumes_here[group.first] = std::ranges::any_of(offsets, is_copied);
  }
  for (const client::TopicInfo& each : sides.source.topics) {
    if (!broker::NamesChangelogTopic(each.name) || selects(each.name) ||
        IsSameTopic(each, sides.image.FindTopic(each.name)))
      continue;
    const std::string_view group = broker::FindApplicationOf(each.name, resumes_here);
    const auto owner = resumes_here.find(group);
    if (owner != resumes_here.end() && owner->second)
      out.push_back(
          {DifferenceKind::kChangelogLeftOut, fmt::format("{} of group {}", each.name, group)});
  }
  return {};
}

bool IsOpen(const client::TransactionInfo& info) {
  return info.state == "Ongoing" || info.state.starts_with("Prepare");
}

// A transaction that is open only in other topics goes on at the source.
bool Moves(const Sides& sides, const client::TransactionInfo& info) {
  return !IsOpen(info) || sides.only.empty() ||
         std::ranges::any_of(info.partitions,
                             [&](const auto& where) { return IsInScope(sides, where.topic); });
}

// The source hides the ids that the link may not describe, and has forgotten a transaction whose
// marker the copy has missed (safety rule M12).
void AddUnlistedTransactions(const Sides& sides, Differences& out) {
  std::set<std::pair<std::int64_t, client::TopicPartition>> listed;
  for (const client::TransactionInfo& each : sides.producers->transactions) {
    if (!IsOpen(each)) continue;
    for (const client::TopicPartition& where : each.partitions)
      listed.emplace(each.producer.id, where);
  }
  for (const broker::MirrorTopicReport& topic : sides.copy->topics) {
    if (!sides.ends->contains(topic.name)) continue;
    for (std::size_t at = 0; at < topic.partitions.size(); ++at) {
      const client::TopicPartition where{topic.name, static_cast<std::int32_t>(at)};
      for (const broker::MirrorTransaction& open : topic.partitions[at].transactions) {
        if (listed.contains({open.producer_id, where})) continue;
        out.push_back({DifferenceKind::kUnlistedTransaction,
                       fmt::format("{} (producer {} from offset {})", where.Describe(),
                                   open.producer_id, open.first_offset)});
      }
    }
  }
}

void CompareProducers(const Sides& sides, Differences& out) {
  const ListedProducers& producers = *sides.producers;
  for (const client::TransactionInfo& each : producers.transactions) {
    if (!Moves(sides, each)) continue;
    if (IsOpen(each)) out.push_back({DifferenceKind::kOpenTransaction, each.id});
    const auto here = producers.here.find(each.id);
    if (producers.Collides(each)) {
      out.push_back({DifferenceKind::kTransactionalIdCollides, each.id});
    } else if (here != producers.here.end() && here->second != each.producer.id) {
      out.push_back({DifferenceKind::kTransactionalIdInUse, each.id});
    }
  }
  for (const std::int64_t id : FindCollidingProducerIds(sides))
    out.push_back({DifferenceKind::kProducerIdCollides, std::to_string(id)});
  for (const auto& [where, id] : producers.shared) {
    out.push_back(
        {DifferenceKind::kProducerIdShared, fmt::format("{} (producer {})", where.Describe(), id)});
  }
  if (sides.ends != nullptr) AddUnlistedTransactions(sides, out);
}

void CompareQuotas(const Sides& sides, const client::Quotas& wanted, Differences& out) {
  const auto add = [&](DifferenceKind kind, const metadata::QuotaKey& key) {
    out.push_back({kind, fmt::format("{} of {}", NameOf(key.type), Describe(key.entity))});
  };
  for (const auto& [key, value] : wanted) {
    if (sides.image.quotas.Find(key) == nullptr) add(DifferenceKind::kSettingPending, key);
  }
  sides.image.quotas.ForEach([&](const metadata::QuotaKey& key, double value) {
    const auto theirs = wanted.find(key);
    const bool shared = theirs != wanted.end();
    if ((shared && theirs->second == value) || sides.settings->skipped_quotas.contains(key)) return;
    const bool foreign = IsOwnedByARunningLink(sides.image, sides.image.mirrored_quotas.Find(key));
    if (LinkOwns(sides.image, sides.link.id, key) || (shared && sides.reverses && !foreign)) {
      add(DifferenceKind::kSettingPending, key);
    } else if (shared || !foreign) {
      add(shared ? DifferenceKind::kQuotaDiffers : DifferenceKind::kQuotaOnlyHere, key);
    }
  });
}

Status CompareGroupConfigs(const Sides& sides, const SourceGroupConfigs& wanted, Differences& out) {
  KRONIKA_ASSIGN(const auto selects, CompileMirrorFilter(sides.link.groups));
  const auto add = [&](DifferenceKind kind, const std::string& name, const std::string& group) {
    out.push_back({kind, name + " of group " + group});
  };
  for (const auto& [group, configs] : wanted) {
    const auto* here = sides.image.group_configs.Find(group);
    for (const auto& [name, value] : configs.value_or(metadata::ConfigMap())) {
      const metadata::ConfigValue config{name, value};
      if (here == nullptr || std::ranges::count(**here, config) == 0)
        add(DifferenceKind::kSettingPending, name, group);
    }
  }
  sides.image.group_configs.ForEach([&](const std::string& group, const auto& here) {
    const auto theirs = wanted.find(group);
    if (!selects(group) || (theirs != wanted.end() && !theirs->second)) return;
    for (const auto& [name, value] : *here) {
      if (theirs == wanted.end() || !theirs->second->contains(name))
        add(DifferenceKind::kGroupConfigOnlyHere, name, group);
    }
  });
  return {};
}

// Not kSettingPending: a link does not write the policies again while the source's stay the same,
// so a promotion would wait for ever for one that was changed here.
void ComparePolicies(const Sides& sides, const metadata::ConfigMap& wanted, Differences& out) {
  metadata::ConfigMap here = metadata::TopicPolicyConfigs(sides.image);
  for (const auto& [name, value] : wanted) {
    const auto copy = here.extract(name);
    if (!copy || copy.mapped() != value) out.push_back({DifferenceKind::kPolicyDiffers, name});
  }
  for (const auto& [name, value] : here) out.push_back({DifferenceKind::kPolicyOnlyHere, name});
}

Status CompareSettings(const Sides& sides, Differences& out) {
  const metadata::MirrorLink& link = sides.link;
  if (!link.copies_offsets) out.push_back({DifferenceKind::kSettingsLeftOut, "group offsets"});
  if (!link.copies_acls()) out.push_back({DifferenceKind::kSettingsLeftOut, "ACLs"});
  if (!link.copies_quotas) out.push_back({DifferenceKind::kSettingsLeftOut, "quotas"});
  const SourceSettings& settings = *sides.settings;
  if (settings.acls) CompareAcls(sides, *settings.acls, out);
  if (settings.quotas) CompareQuotas(sides, *settings.quotas, out);
  if (settings.topic_policies) ComparePolicies(sides, *settings.topic_policies, out);
  if (!settings.group_configs) return {};
  for (const std::string& group : settings.unconfigured_groups)
    out.push_back({DifferenceKind::kGroupConfigsLeftOut, group});
  return CompareGroupConfigs(sides, *settings.group_configs, out);
}

}  // namespace

Differences CompareLogs(const Sides& sides) {
  Differences out;
  for (const broker::MirrorTopicReport& topic : sides.copy->topics) {
    if (topic.mirror.state != metadata::MirrorState::kMirroring || !IsInScope(sides, topic.name))
      continue;
    std::span<const std::int64_t> ends;
    if (sides.ends != nullptr && sides.ends->contains(topic.name))
      ends = sides.ends->at(topic.name);
    ComparePartitions(topic, ends, out);
  }
  return out;
}

Result<Differences> Compare(const Sides& sides) {
  Differences out;
  KRONIKA_TRY(CompareTopics(sides, out));
  if (sides.copy != nullptr) std::ranges::move(CompareLogs(sides), std::back_inserter(out));
  if (sides.late != nullptr) AddLateRecords(sides, out);
  if (sides.deleted != nullptr) AddDeletedRecords(sides, out);
  if (sides.topic_configs != nullptr) CompareTopicConfigs(sides, out);
  if (sides.source_offsets != nullptr) {
    CompareOffsets(sides, out);
    KRONIKA_TRY(AddLeftOutChangelogs(sides, out));
  }
  if (sides.producers != nullptr) CompareProducers(sides, out);
  if (sides.settings != nullptr && sides.only.empty()) KRONIKA_TRY(CompareSettings(sides, out));
  if (sides.settings != nullptr && sides.settings->uncopied_denials)
    AddMissingDenyRules(sides, *sides.settings->uncopied_denials, out);
  std::ranges::stable_sort(out, {}, &Difference::kind);
  return out;
}

GroupOffsets FindOffsetsOnlyHere(const Sides& sides) {
  GroupOffsets out;
  if (sides.source_offsets == nullptr || sides.local_offsets == nullptr) return out;
  for (const auto& [group, offsets] : sides.local_offsets->groups) {
    if (sides.source_offsets->denied.contains(group.first)) continue;
    for (const auto& [where, committed] : offsets) {
      if (OffsetIn(sides.source_offsets->groups, group, where) < 0 && IsPaired(sides, where.topic))
        out[group][where] = committed;
    }
  }
  return out;
}

std::set<std::int64_t> FindCollidingProducerIds(const Sides& sides) {
  std::set<std::int64_t> out = sides.producers->active;
  for (const client::TransactionInfo& each : sides.producers->transactions) {
    if (!Moves(sides, each)) continue;
    if (sides.producers->Collides(each)) {
      out.insert(each.producer.id);
    } else {
      // The partitions forget its sequences, which it does not need between two transactions.
      out.erase(each.producer.id);
    }
  }
  return out;
}

}  // namespace kronika::mirror::control

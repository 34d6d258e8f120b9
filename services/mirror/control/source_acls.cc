// See source_acls.h.
#include "services/mirror/control/source_acls.h"

#include <functional>
#include <iterator>

#include "proto/kafka/constants.h"
#include "proto/kafka/list_transactions.h"
#include "services/backup/migration/copy_check.h"
#include "services/mirror/control/local_groups.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

using metadata::Acl;
using metadata::ResourceType;

bool IsLinkBack(const metadata::MirrorLink& link) {
  return link.acls == metadata::AclScope::kMirroredBack;
}

Result<std::optional<client::Acls>> ListSourceAcls(client::Cluster& source) {
  const auto listed = client::DescribeAcls(source, metadata::kAclsAndMemberships);
  if (!listed && client::KafkaErrorOf(listed.error()) == kafka::KafkaError::kSecurityDisabled)
    return std::nullopt;
  if (!listed) return std::unexpected(listed.error());
  client::Acls out;
  for (Acl acl : *listed) {
    acl.host = metadata::NormalHost(acl.host);
    out.insert(std::move(acl));
  }
  return out;
}

// Also those that the link is about to create, and those whose mirror has ended before the link.
Result<ResourceNames> FindTopicsInScope(const metadata::MirrorLink& link,
                                        const metadata::Image& image,
                                        const client::ClusterInfo& source) {
  KRONIKA_ASSIGN(const auto selects, CompileTopicSelection(link.topics));
  ResourceNames out;
  for (const metadata::TopicPtr& topic : TopicsOfLink(image, link.id)) {
    if (selects(topic->name)) out.insert(topic->name);
  }
  for (const client::TopicInfo& each : source.topics) {
    const TopicRelation relation = RelationOf(each, link, selects, image);
    const bool is_to_be_reversed =
        IsLinkBack(link) && link.id.IsZero() && relation == TopicRelation::kNameTaken;
    if (relation == TopicRelation::kMissing || is_to_be_reversed) out.insert(each.name);
  }
  return out;
}

// Offsets here keep a group in scope once the link has rules on it: those of a promoted topic
// expire at the source. They bring in no other, except at a reversal, when all have come from here.
Status AddGroupsInScope(Session& session, const metadata::Image& image, KnownState known,
                        MirroredResources& out) {
  ListedOffsets theirs;
  ListedOffsets ours;
  if (known.source_offsets == nullptr || known.local_offsets == nullptr) {
    KRONIKA_ASSIGN(theirs, ReadGroupOffsets(session));
    KRONIKA_ASSIGN(ours, ReadLocalOffsets(session));
    known = {.source_offsets = &theirs, .local_offsets = &ours};
  }
  const auto is_mirrored = [&](const auto& each) { return out.topics.contains(each.first.topic); };
  ResourceNames used = known.source_offsets->denied;
  const bool is_named = !session.link.groups.include.empty();
  for (const auto& [group, offsets] : known.source_offsets->groups) {
    if (!offsets.empty()) used.insert(group.first);
    if (is_named || std::ranges::any_of(offsets, is_mirrored)) out.groups.insert(group.first);
  }
  ResourceNames with_copies;
  for (const Acl& acl : AclsOfLink(image, session.link.id)) {
    if (acl.type == ResourceType::kGroup) with_copies.insert(acl.name);
  }
  const bool reverses =
      IsLinkBack(session.link) && session.link.state == metadata::LinkState::kPaused;
  for (const auto& [group, offsets] : known.local_offsets->groups) {
    if (!offsets.empty()) used.insert(group.first);
    if ((reverses || with_copies.contains(group.first)) &&
        std::ranges::any_of(offsets, is_mirrored))
      out.groups.insert(group.first);
  }
  // Before a reversal, the topics that it continues are no mirrors yet.
  if (!IsLinkBack(session.link)) {
    for (const auto& group : FindUnrelatedGroups(image, session.link.id, *known.local_offsets))
      out.groups.erase(group);
  }
  KRONIKA_ASSIGN(const auto selects, CompileMirrorFilter(session.link.groups));
  out.is_unused_group = [selects, used = std::move(used)](std::string_view group) {
    return selects(group) && !used.contains(std::string(group));
  };
  return {};
}

// Unlike client::ListTransactions(), it describes none, so each round can afford it.
Result<std::map<std::string, std::int64_t>> ListProducerIds(client::Cluster& cluster) {
  KRONIKA_ASSIGN(const auto info, cluster.DescribeBrokers());
  std::map<std::string, std::int64_t> out;
  for (const auto& broker : info.brokers) {
    KRONIKA_ASSIGN(const auto response,
                   cluster.CallAt(broker.id, kafka::ListTransactionsRequest()));
    if (response.error_code != kafka::KafkaError::kNone)
      return std::unexpected(client::FromKafka(response.error_code, "transactional ids"));
    for (const auto& each : response.transaction_states)
      out[each.transactional_id] = each.producer_id;
  }
  return out;
}

// An id here is local if it has another producer than at the source. Once the source's producers
// have run here, so are only those that neither the source nor one of its rules here accounts for.
Status AddTransactionalIdsInScope(Session& session, const metadata::Image& image,
                                  const client::Acls& listed, MirroredResources& out) {
  KRONIKA_ASSIGN(const auto theirs, ListProducerIds(session.source));
  std::map<std::string, std::int64_t> ours;
  if (image.FindTopic(kafka::kTransactionTopic)) {
    KRONIKA_ASSIGN(ours, ListProducerIds(session.local));
  }
  const bool have_moved = IsLinkBack(session.link) || !session.link.ended_topics.empty();
  auto shared = image.acls.Find(
      {.type = ResourceType::kTransactionalId, .permission = metadata::Permission::kAllow});
  std::erase_if(shared, [&](const Acl& acl) {
    return acl.name == metadata::kWildcard ||
           !(listed.contains(acl) || LinkOwns(image, session.link.id, acl));
  });
  for (const auto& [id, producer] : theirs) out.transactional_ids.insert(id);
  for (const auto& each : ours) {
    const auto original = theirs.find(each.first);
    const bool is_known = original != theirs.end();
    const auto covers = [&](const Acl& acl) { return CoversName(acl, each.first); };
    if (have_moved ? is_known || std::ranges::any_of(shared, covers)
                   : is_known && original->second == each.second) {
      out.transactional_ids.insert(each.first);
    } else {
      out.transactional_ids.erase(each.first);
      out.local_transactional_ids.insert(each.first);
    }
  }
  return {};
}

// Reads only what some rule can concern. `ours` are narrowed as well.
Result<MirroredResources> ReadResources(Session& session, const metadata::Image& image,
                                        const KnownState& known, const client::Acls& listed,
                                        const client::Acls& ours) {
  MirroredResources out;
  client::ClusterInfo source;
  if (known.source == nullptr) {
    KRONIKA_ASSIGN(source, DescribeSource(session));
  }
  KRONIKA_ASSIGN(out.topics, FindTopicsInScope(session.link, image,
                                               known.source != nullptr ? *known.source : source));
  const auto has_rule_on = [&](ResourceType type) {
    return std::ranges::count(listed, type, &Acl::type) > 0 ||
           std::ranges::count(ours, type, &Acl::type) > 0;
  };
  if (session.link.copies_offsets && has_rule_on(ResourceType::kGroup))
    KRONIKA_TRY(AddGroupsInScope(session, image, known, out));
  if (has_rule_on(ResourceType::kTransactionalId))
    KRONIKA_TRY(AddTransactionalIdsInScope(session, image, listed, out));
  return out;
}

// This cluster's rule on a group, on transactional ids or on the cluster may also serve topics that
// the link does not know. So only the source's removal of that very rule removes it.
void KeepAdoptedRules(const metadata::Image& image, const Uuid& link, const client::Acls& listed,
                      client::Acls& wanted) {
  for (const Acl& acl : listed) {
    if (acl.type != ResourceType::kTopic && LinkOwns(image, link, acl)) wanted.insert(acl);
  }
}

Result<client::Acls> FindRightsOnlyHere(const metadata::AclStore& store, const client::Acls& ours,
                                        const MirroredResources& resources,
                                        const SourceAcls& theirs, NarrowingCache& cache) {
  KRONIKA_ASSIGN(auto out, Result<client::Acls>(cache.Narrow(ours, resources)));
  std::erase_if(out, [&](const Acl& acl) {
    Acl wider = acl;
    wider.operation = metadata::Operation::kAll;
    const bool is_covered = !store.Contains(acl) && theirs.wanted.contains(wider);
    return acl.permission != metadata::Permission::kAllow || theirs.wanted.contains(acl) ||
           theirs.narrowed.contains(acl) || is_covered;
  });
  return out;
}

}  // namespace

Result<std::optional<SourceAcls>> ReadSourceAcls(Session& session, const metadata::Image& image,
                                                 const KnownState& known) {
  KRONIKA_ASSIGN(auto listed, ListSourceAcls(session.source));
  if (!listed) return std::nullopt;
  if (!session.link.narrows_acls()) return SourceAcls{.wanted = std::move(*listed)};
  client::Acls ours;
  if (IsLinkBack(session.link)) {
    for (Acl& acl : image.acls.Find(metadata::kAclsAndMemberships)) ours.insert(std::move(acl));
  }
  // Clusters that never use authorization have these too. They are copied once this one does.
  const auto are_unused = [&](const client::Acls& acls) {
    return image.rights == metadata::RightsMode::kOff && backup::OnlyOfFirstAdministrator(acls);
  };
  SourceAcls out;
  if (are_unused(*listed)) out.narrowed.swap(*listed);
  if (are_unused(ours)) ours.clear();
  if (listed->empty() && ours.empty()) return out;
  KRONIKA_ASSIGN(const auto resources, ReadResources(session, image, known, *listed, ours));
  NarrowingCaches unshared;
  NarrowingCaches& caches = known.caches != nullptr ? *known.caches : unshared;
  const Result<client::Acls>& narrowed = caches.theirs.Narrow(*listed, resources);
  const auto only_restrict = [&](const Error& cause) {
    return SourceAcls{
        .wanted = NarrowRestrictions(*listed, resources, AclsOfLink(image, session.link.id)),
        .complete = std::unexpected(cause)};
  };
  if (!narrowed) return only_restrict(narrowed.error());
  out.wanted = *narrowed;
  if (IsLinkBack(session.link)) KeepAdoptedRules(image, session.link.id, *listed, out.wanted);
  std::ranges::set_difference(*listed, out.wanted, std::inserter(out.narrowed, out.narrowed.end()));
  const auto stays = [&](const Acl& acl) {
    return !LinkOwns(image, session.link.id, acl) || out.wanted.contains(acl);
  };
  std::erase_if(ours, std::not_fn(stays));
  auto only_here = FindRightsOnlyHere(image.acls, ours, resources, out, caches.ours);
  if (!only_here) return only_restrict(only_here.error());
  out.granted_only_here = std::move(*only_here);
  // Without its copies, a link back would add them once the wide rule is revoked here, and so give
  // the right back. EndMirrorsAndTidyAcls() removes them.
  if (IsLinkBack(session.link) && !session.link.id.IsZero()) return out;
  // This cluster may have the wide rule too. Narrowed copies would outlive its revocation here.
  std::erase_if(out.wanted, [&](const Acl& acl) {
    return acl.permission == metadata::Permission::kAllow && !image.acls.Contains(acl) &&
           IsImpliedByAnother(image.acls, acl, stays);
  });
  return out;
}

Result<client::Acls> ReadDenyRulesOf(Session& session, ResourceNames topics) {
  KRONIKA_ASSIGN(const auto listed, ListSourceAcls(session.source));
  client::Acls rules = listed.value_or(client::Acls());
  std::erase_if(rules, [](const Acl& acl) {
    return !IsMembership(acl) &&
           (acl.type != ResourceType::kTopic || acl.permission != metadata::Permission::kDeny);
  });
  return NarrowAcls(rules, {.topics = std::move(topics)});
}

}  // namespace kronika::mirror::control

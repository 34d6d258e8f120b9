// See settings.h.
#include "services/mirror/control/settings.h"

#include "base/text/name_list.h"
#include "client/admin/configs.h"
#include "metadata/configs/group_configs.h"
#include "metadata/configs/topic_policy.h"
#include "metadata/controller/access_changes.h"
#include "metadata/controller/alter_quotas.h"
#include "metadata/controller/mirrors/mirror_changes.h"
#include "proto/kafka/constants.h"
#include "services/mirror/control/differences.h"
#include "services/mirror/control/local_groups.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

using metadata::Acl;
using metadata::Permission;

constexpr std::size_t kSettingsPerRequest = 200;

bool IsUnsupported(const auto& result) {
  return !result && result.error().code == ErrorCode::kUnsupported;
}

Status CommitInOrder(Session& session, const metadata::Records& records,
                     const metadata::Caller& caller = metadata::TheCluster()) {
  if (records.empty()) return {};
  // The listing may have come over a new connection, and so from another cluster.
  KRONIKA_TRY(DescribeSource(session, std::vector<std::string>{}));
  return InChunks(records, kSettingsPerRequest,
                  [&](const auto& chunk) { return session.target.Change(caller, chunk); });
}

// An ALLOW rule that Kronika would refuse is skipped. Such a DENY rule stops the copy, and so does
// a membership, since its group may have one.
Result<client::Acls> KeepValidAcls(Session& session, const client::Acls& listed) {
  client::Acls out;
  for (const Acl& acl : listed) {
    const auto refusal = metadata::CheckAccessChange(metadata::AclAdded{acl});
    if (!refusal) {
      out.insert(acl);
      continue;
    }
    const std::string text =
        fmt::format("rule for {:?} on {:?} is not valid here; correct it at the source: {}",
                    acl.principal, acl.name, refusal->text);
    if (acl.permission != Permission::kAllow || IsMembership(acl))
      return Fail(ErrorCode::kInvalidArgument,
                  (IsMembership(acl) ? "a membership " : "a DENY ") + text);
    session.notes.push_back("an ALLOW " + text);
  }
  return out;
}

Status ReadAcls(Session& session, const KnownState& known, SourceSettings& out) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  KRONIKA_ASSIGN(auto read, ReadSourceAcls(session, *image, known));
  if (!read) {
    session.notes.emplace_back("the source has no authorizer, so no ACLs are copied");
    return {};
  }
  KRONIKA_ASSIGN(out.acls, KeepValidAcls(session, read->wanted));
  out.narrowed_acls = std::move(read->narrowed);
  out.granted_only_here = std::move(read->granted_only_here);
  return read->complete;
}

// A link that reverses only some topics cannot copy them: the old link would copy them back.
Status ReadUncopiedDenials(Session& session, SourceSettings& out) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  ResourceNames topics;
  for (const metadata::TopicPtr& topic : TopicsOfLink(*image, session.link.id)) {
    if (HasReturned(*topic)) topics.insert(topic->name);
  }
  auto rules = topics.empty() ? client::Acls() : ReadDenyRulesOf(session, std::move(topics));
  if (client::IsDenied(rules)) {
    session.notes.emplace_back(
        "the source's DENY rules are not compared, since it does not grant DESCRIBE on the "
        "cluster");
    rules = client::Acls();
  }
  KRONIKA_ASSIGN(out.uncopied_denials, std::move(rules));
  return {};
}

// Each of its parts is absent or the default.
bool NamesNobody(const metadata::QuotaEntity& entity) {
  return std::ranges::all_of(metadata::kEntityTypes, [&](const metadata::EntityType& type) {
    return (entity.*type.member).value_or("").empty();
  });
}

Status ReadQuotas(Session& session, SourceSettings& out) {
  const auto listed = client::DescribeQuotas(session.source, {});
  if (!listed) return IsUnsupported(listed) ? Status() : std::unexpected(listed.error());
  client::Quotas& quotas = out.quotas.emplace();
  for (const auto& [key, value] : *listed) {
    Status valid = metadata::CheckQuota({key, value});
    if (session.link.narrows_acls() && NamesNobody(key.entity)) {
      valid = Fail(ErrorCode::kInvalidArgument,
                   "a default would also limit this cluster's own clients");
    }
    if (!valid) {
      session.notes.push_back(
          fmt::format("a quota of {} is skipped: {}", Describe(key.entity), valid.error().text));
      out.skipped_quotas.insert(key);
    } else {
      quotas.emplace(key, value);
    }
  }
  return {};
}

// A link for some topics concerns only their readers, unless it names its groups (safety rule M14).
Status LeaveOutOtherGroups(Session& session, SourceGroupConfigs& found, SourceSettings& out) {
  GroupNames names;
  for (const auto& [group, configs] : found) names.insert(group);
  if (names.empty()) return {};
  const metadata::MirrorLink& link = session.link;
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  GroupNames of_link = names;
  if (!link.topics.include.empty() && link.groups.include.empty()) {
    KRONIKA_ASSIGN(auto theirs, ReadGroupOffsets(session, &names));
    of_link = FindReadersOfMirrors(*image, link.id, std::move(theirs.groups));
  }
  KRONIKA_ASSIGN(const auto local, ReadLocalOffsets(session, &names));
  const GroupNames in_use = FindGroupsInUse(*image, local);
  for (auto& [group, configs] : found) {
    if (!configs || (of_link.contains(group) && !in_use.contains(group))) continue;
    metadata::ConfigMap here;
    if (const auto* stored = image->group_configs.Find(group)) {
      for (const auto& [name, value] : **stored) here.emplace(name, value);
    }
    if (here != *configs) out.unconfigured_groups.push_back(group);
    configs.reset();
  }
  return {};
}

Status ReadGroupConfigs(Session& session, SourceSettings& out) {
  auto groups = client::ListGroupsWithConfigs(session.source);
  if (!groups) return IsUnsupported(groups) ? Status() : std::unexpected(groups.error());
  KRONIKA_ASSIGN(const auto selects, CompileMirrorFilter(session.link.groups));
  std::vector<std::string> selected;
  std::ranges::copy_if(*groups, std::back_inserter(selected), selects);
  SourceGroupConfigs found;
  const auto read_chunk = [&](const std::vector<std::string>& chunk) -> Status {
    KRONIKA_ASSIGN(auto read, ReadConfigs(session, kafka::kGroupResource, chunk));
    for (const std::string& group : chunk) found.try_emplace(group);
    for (auto& [group, configs] : read) {
      std::erase_if(configs.own, [](const auto& each) {
        return FindConfig(metadata::GroupConfigs(), each.first) == nullptr;
      });
      found[group] = std::move(configs.own);
    }
    return {};
  };
  KRONIKA_TRY(InChunks(selected, kSettingsPerRequest, read_chunk));
  KRONIKA_TRY(LeaveOutOtherGroups(session, found, out));
  out.group_configs = std::move(found);
  return {};
}

// A link needs this permission only for quotas, and a source of Kafka has no policies anyway.
Status ReadTopicPolicies(Session& session, SourceSettings& out) {
  const auto configs = client::DescribeConfigs(session.source, {});
  if (!configs) return client::IsDenied(configs) ? Status() : std::unexpected(configs.error());
  out.topic_policies.emplace();
  for (const client::ConfigInfo& each : *configs) {
    if (metadata::IsTopicPolicyConfig(each.name))
      out.topic_policies->emplace(each.name, each.value);
  }
  return {};
}

bool OperationsOverlap(metadata::Operation allowed, metadata::Operation denied) {
  using enum metadata::Operation;
  if (allowed == denied || allowed == kAll || denied == kAll) return true;
  if (denied == kDescribeConfigs) return allowed == kAlterConfigs;
  return denied == kDescribe &&
         (allowed == kRead || allowed == kWrite || allowed == kDelete || allowed == kAlter);
}

// Whether some request may match both rules.
bool Overlap(const Acl& allow, const Acl& deny) {
  const auto is_shared = [](const Acl& acl) {
    return acl.principal == metadata::kEveryUser ||
           acl.principal.starts_with(metadata::kGroupPrefix);
  };
  return allow.type == deny.type && OperationsOverlap(allow.operation, deny.operation) &&
         (allow.principal == deny.principal || is_shared(allow) || is_shared(deny)) &&
         metadata::AddressRange::Parse(allow.host)
             .Overlaps(metadata::AddressRange::Parse(deny.host)) &&
         (CoversName(allow, deny.name) || CoversName(deny, allow.name));
}

Status CopyAcls(Session& session, const metadata::Image& image, const client::Acls& wanted) {
  if (!wanted.empty() && image.rights == metadata::RightsMode::kReport)
    session.notes.emplace_back(
        "the copied ACLs have no effect until you run `kronika rights enforce`");
  const Uuid link = session.link.id;
  metadata::Records records;
  const client::Acls kept = FindKeptDenyRules(image, link, wanted);
  const auto add = [&](const std::vector<Acl>& acls) {
    for (const Acl& acl : acls) {
      if (!image.acls.Contains(acl)) records.emplace_back(metadata::MirrorAclSet{link, acl, true});
    }
  };
  const auto remove = [&](const std::vector<Acl>& acls) {
    for (const Acl& acl : acls) {
      if (!wanted.contains(acl) && !kept.contains(acl))
        records.emplace_back(metadata::MirrorAclSet{link, acl, false});
    }
  };
  const client::AclsByEffect of_source = client::SplitByEffect(wanted);
  client::AclsByEffect of_link = client::SplitByEffect(AclsOfLink(image, link));
  std::ranges::reverse(of_link.restricting);
  add(of_source.restricting);
  remove(of_link.granting);
  add(of_source.granting);
  remove(of_link.restricting);
  return CommitInOrder(session, records);
}

Status CopyQuotas(Session& session, const metadata::Image& image, const client::Quotas& wanted,
                  const std::set<metadata::QuotaKey>& skipped) {
  const Uuid link = session.link.id;
  metadata::Records records;
  for (const auto& [key, value] : wanted) {
    const double* present = image.quotas.Find(key);
    if (present == nullptr || (*present != value && LinkOwns(image, link, key)))
      records.emplace_back(metadata::MirrorQuotaSet{link, {key, value}});
  }
  image.mirrored_quotas.ForEach([&](const metadata::QuotaKey& key, const Uuid& owner) {
    if (owner == link && !wanted.contains(key) && !skipped.contains(key))
      records.emplace_back(metadata::MirrorQuotaSet{link, {key}});
  });
  return CommitInOrder(session, records);
}

void NoteMissingUsers(Session& session, const metadata::Image& image) {
  const auto users = client::DescribeUsers(session.source, {});
  if (!users) return;  // only advice depends on it
  std::vector<std::string> missing;
  for (const auto& user : *users) {
    const auto exists = [&](const auto& each) {
      return image.FindVerifier(user.first, each.first) != nullptr;
    };
    if (!std::ranges::all_of(user.second, exists)) missing.push_back(user.first);
  }
  if (!missing.empty())
    session.notes.push_back("passwords are not copied; create these users with `kronika user`: " +
                            FirstNames(missing));
}

// Only what the source has changed since `copied` is written.
Status CopyConfigsOf(Session& session, const client::ConfigOwner& owner, metadata::ConfigMap wanted,
                     metadata::ConfigMap& copied) {
  if (wanted == copied) return {};
  std::vector<client::ConfigEdit> edits;
  for (const auto& [name, value] : wanted) edits.push_back({name, value});
  for (const auto& [name, value] : copied) {
    if (!wanted.contains(name)) edits.push_back({name, std::nullopt});
  }
  KRONIKA_TRY(AlterConfigs(session.local, owner, edits, /*dry_run=*/false));
  copied = std::move(wanted);
  return {};
}

void CopyGroupConfigs(Session& session, const SourceGroupConfigs& wanted,
                      std::map<std::string, metadata::ConfigMap>& copied) {
  const auto copy = [&](const std::string& group, const metadata::ConfigMap& configs) {
    session.NoteFailure(
        "copy group configs",
        CopyConfigsOf(session, client::ConfigOwner::Group(group), configs, copied[group]));
  };
  for (const auto& [group, configs] : copied) {
    if (!wanted.contains(group)) copy(group, {});
  }
  for (const auto& [group, configs] : wanted) {
    if (configs) copy(group, *configs);
  }
  std::erase_if(copied, [](const auto& each) { return each.second.empty(); });
}

Status DropIncludedCopies(Session& session) {
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  const Uuid link = session.link.id;
  metadata::Records records;
  std::vector<std::string> names;
  for (const Acl& acl : AclsOfLink(*image, link)) {
    const auto is_own = [&](const Acl& wider) {
      return wider.principal != acl.principal || !LinkOwns(*image, link, wider);
    };
    if (acl.permission != Permission::kAllow || !IsImpliedByAnother(image->acls, acl, is_own))
      continue;
    records.emplace_back(metadata::MirrorAclSet{link, acl, false});
    names.push_back(AclText(acl));
  }
  if (records.empty()) return {};
  KRONIKA_TRY(InChunks(records, kSettingsPerRequest, [&](const auto& chunk) {
    return session.target.Change(metadata::TheCluster(), chunk);
  }));
  session.notes.push_back(
      "the link's copies of these ACLs were removed, since wider rules or user groups here "
      "include them: " +
      FirstNames(std::move(names)));
  return {};
}

}  // namespace

SourceSettings ReadSettings(Session& session, const KnownState& known) {
  SourceSettings out;
  if (session.link.copies_acls()) {
    session.NoteFailure("copy ACLs", ReadAcls(session, known, out));
  } else {
    session.NoteFailure("compare DENY rules", ReadUncopiedDenials(session, out));
  }
  if (session.link.acls == metadata::AclScope::kAll)
    session.NoteFailure("copy topic policies", ReadTopicPolicies(session, out));
  if (session.link.copies_quotas) session.NoteFailure("copy quotas", ReadQuotas(session, out));
  if (session.link.copies_offsets)
    session.NoteFailure("copy group configs", ReadGroupConfigs(session, out));
  return out;
}

client::Acls FindGrantsOnlyHere(const metadata::Image& image, const metadata::MirrorLink& link,
                                const SourceSettings& settings) {
  const std::vector<Acl> listed = image.acls.Find(metadata::kAclsAndMemberships);
  const client::Acls all(listed.begin(), listed.end());
  client::Acls out = link.narrows_acls() ? settings.granted_only_here : all;
  std::erase_if(out, [&](const Acl& acl) {
    return !all.contains(acl) || settings.acls->contains(acl) ||
           (IsOwnedByARunningLink(image, image.mirrored_acls.Find(acl)) &&
            !LinkOwns(image, link.id, acl));
  });
  return KeepGrants(std::move(out), all);
}

client::Acls FindGrantsOnlyAtSource(const metadata::Image& image, const client::Acls& wanted) {
  client::Acls out = KeepGrants(wanted, wanted);
  std::erase_if(out, [&](const Acl& acl) { return IsInForce(image.acls, acl); });
  return out;
}

Status CopyDenyRulesAhead(Session& session, ResourceNames topics) {
  if (!session.link.narrows_acls() || topics.empty()) return {};
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  auto rules = ReadDenyRulesOf(session, std::move(topics));
  if (rules) rules = KeepValidAcls(session, *rules);
  // A link that --force has created may never get any. The copy of the others reports the cause.
  if (!rules && AclsOfLink(*image, session.link.id).empty()) return {};
  if (!rules)
    return Fail(rules.error().code,
                "new topics wait for their DENY rules: " + rules.error().Describe());
  metadata::Records records;
  for (const Acl& acl : *rules) {
    if (!image->acls.Contains(acl))
      records.emplace_back(metadata::MirrorAclSet{session.link.id, acl, true});
  }
  return CommitInOrder(session, records);
}

client::Acls FindKeptDenyRules(const metadata::Image& image, const Uuid& link,
                               const client::Acls& wanted) {
  std::vector<Acl> revoked;
  std::vector<Acl> allowed_here;
  std::set<std::string> joined_here;  // groups with a member that the source does not know
  for (const Acl& acl : image.acls.Find({.type = metadata::ResourceType::kUserGroup})) {
    if (!wanted.contains(acl) && !LinkOwns(image, link, acl))
      joined_here.insert(metadata::PrincipalOfGroup(acl.name));
  }
  for (const Acl& acl : image.acls.Find({})) {
    if (acl.permission == Permission::kAllow && joined_here.contains(acl.principal))
      allowed_here.push_back(acl);
    if (wanted.contains(acl)) continue;
    const bool owned = LinkOwns(image, link, acl);
    if (owned && acl.permission == Permission::kDeny) revoked.push_back(acl);
    if (!owned && acl.permission == Permission::kAllow) allowed_here.push_back(acl);
  }
  client::Acls out;
  for (const Acl& deny : revoked) {
    if (std::ranges::any_of(allowed_here, [&](const Acl& allow) { return Overlap(allow, deny); }))
      out.insert(deny);
  }
  return out;
}

void CopySettings(Session& session, const SourceSettings& settings, CopiedConfigs& copied_configs) {
  const auto image = session.target.Image();
  if (!image) return session.NoteFailure("copy settings", std::unexpected(image.error()));
  if (settings.acls) session.NoteFailure("copy ACLs", CopyAcls(session, **image, *settings.acls));
  if (settings.quotas)
    session.NoteFailure("copy quotas",
                        CopyQuotas(session, **image, *settings.quotas, settings.skipped_quotas));
  if (settings.group_configs)
    CopyGroupConfigs(session, *settings.group_configs, copied_configs.groups);
  if (settings.topic_policies) {
    session.NoteFailure("copy topic policies", CopyConfigsOf(session, {}, *settings.topic_policies,
                                                             copied_configs.topic_policies));
  }
  NoteMissingUsers(session, **image);
}

Status AdoptSettings(Session& session, const metadata::Caller& caller, bool removes_revoked) {
  SourceSettings settings;
  if (session.link.copies_acls()) KRONIKA_TRY(ReadAcls(session, {}, settings));
  if (session.link.copies_quotas) KRONIKA_TRY(ReadQuotas(session, settings));
  KRONIKA_ASSIGN(const auto image, session.target.Image());
  const Uuid link = session.link.id;
  metadata::Records records;
  client::Acls acls = settings.acls.value_or(client::Acls());
  if (settings.acls && removes_revoked)
    acls.merge(FindGrantsOnlyHere(*image, session.link, settings));
  for (const Acl& acl : acls) {
    // A narrowed copy must be there before anybody can revoke the wider rule that includes it.
    if (session.link.narrows_acls() ? IsInForce(image->acls, acl) : image->acls.Contains(acl))
      records.emplace_back(metadata::MirrorAclSet{link, acl, true});
  }
  for (const auto& [key, value] : settings.quotas.value_or(client::Quotas())) {
    if (const double* present = image->quotas.Find(key))
      records.emplace_back(metadata::MirrorQuotaSet{link, {key, *present}});
  }
  return CommitInOrder(session, records, caller);
}

Status EndMirrorsAndTidyAcls(Session& session, const metadata::Caller& caller,
                             const metadata::MirrorEnded& ended) {
  KRONIKA_TRY(session.target.Change(caller, {ended}));
  if (ended.topics.empty() && session.link.acls == metadata::AclScope::kMirroredBack)
    session.NoteFailure("remove the ACLs that wider ones include", DropIncludedCopies(session));
  return {};
}

}  // namespace kronika::mirror::control

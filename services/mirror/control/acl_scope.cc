// See acl_scope.h.
#include "services/mirror/control/acl_scope.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "base/plural.h"
#include "base/text/name_list.h"
#include "services/backup/migration/copy_check.h"
#include "services/mirror/control/differences.h"
#include "services/mirror/control/topic_relation.h"

namespace kronika::mirror::control {

namespace {

using metadata::Acl;
using metadata::Operation;
using metadata::PatternType;
using metadata::Permission;
using metadata::ResourceType;

bool IsAllowRule(const Acl& acl) {
  return acl.permission == Permission::kAllow;
}

bool NamesOneResource(const Acl& acl) {
  return acl.pattern == PatternType::kLiteral && acl.name != metadata::kWildcard;
}

// The names that a rule covers stand together, and begin here.
auto FirstCandidate(const Acl& acl, const ResourceNames& names) {
  const bool covers_all = acl.pattern == PatternType::kLiteral && acl.name == metadata::kWildcard;
  return covers_all ? names.begin() : names.lower_bound(acl.name);
}

auto NamesCoveredBy(const Acl& acl, const ResourceNames& names) {
  const auto first = FirstCandidate(acl, names);
  return std::ranges::subrange(first, std::find_if_not(first, names.end(), [&](const auto& name) {
                                 return CoversName(acl, name);
                               }));
}

bool CoversAny(const Acl& acl, const ResourceNames& names) {
  const auto first = FirstCandidate(acl, names);
  return first != names.end() && CoversName(acl, *first);
}

bool StartsWithAny(std::string name, const ResourceNames& prefixes) {
  while (!name.empty() && !prefixes.contains(name)) name.pop_back();
  return !name.empty();
}

// Without the memberships. Each member has its own copy of its group's rules.
client::Acls WithRulesOfMembers(const client::Acls& acls) {
  std::map<std::string, std::vector<std::string>> members;
  for (const Acl& acl : acls) {
    if (IsMembership(acl)) members[metadata::PrincipalOfGroup(acl.name)].push_back(acl.principal);
  }
  client::Acls out;
  for (Acl acl : acls) {
    if (IsMembership(acl)) continue;
    out.insert(acl);
    const auto group = members.find(acl.principal);
    if (group == members.end()) continue;
    for (const std::string& member : group->second) {
      acl.principal = member;
      out.insert(acl);
    }
  }
  return out;
}

bool IncludesPrincipal(const std::set<std::string>& principals, const std::string& principal) {
  if (principal == metadata::kEveryUser) return !principals.empty();
  return principals.contains(principal) || principals.contains(std::string(metadata::kEveryUser));
}

class AclNarrower {
 public:
  AclNarrower(const client::Acls& acls, const MirroredResources& resources)
      : resources_(resources) {
    for (const Acl& acl : WithRulesOfMembers(acls)) rules_[acl.type].push_back(acl);
  }

  client::Acls Narrow() && {
    NarrowTopicRules();
    NarrowGroupRules();
    NarrowTransactionalIdRules();
    NarrowClusterRules();
    return std::move(out_);
  }

 private:
  bool IsFull() const { return out_.size() > kNarrowedAclsMax; }

  void Add(Acl acl, PatternType pattern, const std::string& name) {
    acl.pattern = pattern;
    acl.name = name;
    if (!IsFull()) out_.insert(std::move(acl));
  }

  void AddForEach(const Acl& acl, const ResourceNames& names) {
    if (IsFull()) return;
    for (const std::string& name : NamesCoveredBy(acl, names)) {
      // As a literal, this group's or transactional id's name would stand for all others.
      if (name != metadata::kWildcard) Add(acl, PatternType::kLiteral, name);
    }
  }

  void NarrowTopicRules() {
    for (const Acl& acl : rules_[ResourceType::kTopic]) {
      AddForEach(acl, resources_.topics);
      if (!IsAllowRule(acl) || !CoversAny(acl, resources_.topics)) continue;
      const bool allows_all = acl.operation == Operation::kAll;
      if (allows_all || acl.operation == Operation::kRead) readers_.insert(acl.principal);
      if (allows_all || acl.operation == Operation::kWrite) writers_.insert(acl.principal);
    }
  }

  void NarrowGroupRules() {
    ResourceNames groups = resources_.groups;
    for (const Acl& acl : rules_[ResourceType::kGroup]) {
      if (IsAllowRule(acl) && NamesOneResource(acl) && IncludesPrincipal(readers_, acl.principal) &&
          resources_.is_unused_group(acl.name))
        groups.insert(acl.name);
    }
    for (const Acl& acl : rules_[ResourceType::kGroup]) AddForEach(acl, groups);
  }

  void NarrowTransactionalIdRules() {
    std::vector<Acl>& rules = rules_[ResourceType::kTransactionalId];
    std::erase_if(rules, [&](const Acl& acl) {
      return IsAllowRule(acl) && !IncludesPrincipal(writers_, acl.principal);
    });
    ResourceNames ids = resources_.transactional_ids;
    ResourceNames prefixes;
    for (const Acl& acl : rules) {
      if (CoversAny(acl, resources_.local_transactional_ids)) continue;
      if (NamesOneResource(acl)) ids.insert(acl.name);
      if (acl.pattern == PatternType::kPrefixed && IsAllowRule(acl)) prefixes.insert(acl.name);
    }
    // A wide rule gets a copy for each prefix, so the ids that producers invent there need none.
    ResourceNames other_ids = ids;
    std::erase_if(other_ids, [&](const std::string& id) { return StartsWithAny(id, prefixes); });
    for (const Acl& acl : rules) {
      if (acl.pattern == PatternType::kPrefixed && StartsWithAny(acl.name, prefixes)) {
        Add(acl, acl.pattern, acl.name);
        continue;
      }
      AddForEach(acl, NamesOneResource(acl) ? ids : other_ids);
      if (NamesOneResource(acl) || IsFull()) continue;
      for (const std::string& prefix : NamesCoveredBy(acl, prefixes))
        Add(acl, PatternType::kPrefixed, prefix);
    }
  }

  void NarrowClusterRules() {
    const std::string cluster(metadata::kClusterResource.name);
    for (Acl acl : rules_[ResourceType::kCluster]) {
      if (acl.operation == Operation::kAll) acl.operation = Operation::kIdempotentWrite;
      if (acl.operation == Operation::kIdempotentWrite && CoversName(acl, cluster) &&
          IncludesPrincipal(writers_, acl.principal))
        Add(acl, PatternType::kLiteral, cluster);
    }
  }

  const MirroredResources& resources_;
  std::map<ResourceType, std::vector<Acl>> rules_;
  // The principals that some rule allows to read a mirrored topic, and to write to one.
  std::set<std::string> readers_;
  std::set<std::string> writers_;
  client::Acls out_;
};

// Not the topics that came from the link's source, nor the tails that a reversal has kept.
ResourceNames ListLocalTopics(const metadata::Image& image, const metadata::MirrorLink& link) {
  ResourceNames out;
  image.topic_names.ForEach([&](const std::string& name, const Uuid&) {
    const metadata::TopicPtr topic = image.FindTopic(name);
    if (!topic || topic->internal() || IsKeptTail(*topic)) return;
    const auto* owner = topic->mirror ? FindMirrorLink(image, topic->mirror->link) : nullptr;
    if (owner == nullptr || owner->source_cluster != link.source_cluster) out.insert(name);
  });
  return out;
}

bool IsOverruled(const metadata::AclStore& store, Acl allow, const std::string& topic) {
  allow.permission = Permission::kDeny;
  allow.pattern = PatternType::kLiteral;
  allow.name = topic;
  return IsInForce(store, allow);
}

}  // namespace

Result<client::Acls> NarrowAcls(const client::Acls& acls, const MirroredResources& resources) {
  client::Acls out = AclNarrower(acls, resources).Narrow();
  if (out.size() <= kNarrowedAclsMax) return out;
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("narrowing the source's ACLs would make more than {} rules; use a link "
                          "with fewer topics, or with --all-acls or --no-acls",
                          kNarrowedAclsMax));
}

const Result<client::Acls>& NarrowingCache::Narrow(const client::Acls& acls,
                                                   const MirroredResources& resources) {
  ResourceNames unused_groups;
  for (const Acl& acl : acls) {
    if (acl.type == ResourceType::kGroup && resources.is_unused_group(acl.name))
      unused_groups.insert(acl.name);
  }
  std::vector<ResourceNames> names = {resources.topics, resources.groups, std::move(unused_groups),
                                      resources.transactional_ids,
                                      resources.local_transactional_ids};
  if (names == names_ && acls == acls_) return narrowed_;
  acls_ = acls;
  names_ = std::move(names);
  narrowed_ = NarrowAcls(acls, resources);
  return narrowed_;
}

client::Acls NarrowRestrictions(const client::Acls& acls, const MirroredResources& resources,
                                client::Acls copies) {
  metadata::AclStore source;
  client::Acls denials;
  for (const Acl& acl : acls) {
    source.Add(acl);
    if (IsMembership(acl) || !IsAllowRule(acl)) denials.insert(acl);
  }
  std::erase_if(copies,
                [&](const Acl& acl) { return IsAllowRule(acl) && !IsInForce(source, acl); });
  if (auto narrowed = NarrowAcls(denials, resources)) copies.merge(*narrowed);
  return copies;
}

bool CoversName(const Acl& acl, const std::string& name) {
  if (acl.pattern == PatternType::kPrefixed) return name.starts_with(acl.name);
  return acl.name == name || acl.name == metadata::kWildcard;
}

bool IsImpliedByAnother(const metadata::AclStore& store, const Acl& acl,
                        const std::function<bool(const Acl&)>& counts) {
  if (IsMembership(acl)) return false;
  Acl other = acl;
  const auto exists = [&](PatternType pattern, std::string_view name) {
    other.pattern = pattern;
    other.name = name;
    return other != acl && store.Contains(other) && counts(other);
  };
  const auto groups = store.GroupsOf(acl.principal);
  std::vector<std::string> principals(groups.begin(), groups.end());
  principals.push_back(acl.principal);
  for (const std::string& principal : principals) {
    other.principal = principal;
    for (const Operation operation : {acl.operation, Operation::kAll}) {
      other.operation = operation;
      if (exists(acl.pattern, acl.name) || exists(PatternType::kLiteral, metadata::kWildcard))
        return true;
      for (std::string_view prefix = acl.name; !prefix.empty(); prefix.remove_suffix(1)) {
        if (prefix != metadata::kWildcard && exists(PatternType::kPrefixed, prefix)) return true;
      }
    }
  }
  return false;
}

bool IsInForce(const metadata::AclStore& store, const Acl& acl) {
  return store.Contains(acl) || IsImpliedByAnother(store, acl, [](const Acl&) { return true; });
}

std::optional<std::string> DescribeRemainingGrants(const metadata::AclStore& store,
                                                   const client::Acls& removed) {
  metadata::AclStore revoked;
  for (const Acl& acl : store.Find({.type = ResourceType::kUserGroup})) revoked.Add(acl);
  for (const Acl& acl : removed) {
    if (!IsMembership(acl)) {
      revoked.Add(acl);
      continue;
    }
    for (Acl rule : store.Find({.principal = metadata::PrincipalOfGroup(acl.name)})) {
      rule.principal = acl.principal;
      revoked.Add(rule);
    }
  }
  std::vector<std::string> names;
  for (const Acl& acl : store.Find({.permission = Permission::kAllow})) {
    if (!removed.contains(acl) && IsInForce(revoked, acl)) names.push_back(AclText(acl));
  }
  if (names.empty()) return std::nullopt;
  return fmt::format(
      "these ACLs still grant a part of that right: {}; remove them too, and a mirror link's "
      "copies at its source",
      FirstNames(std::move(names)));
}

client::Acls KeepGrants(client::Acls some, const client::Acls& all) {
  std::set<std::string> allowed;
  std::set<std::string> denied;
  for (const Acl& acl : all) (IsAllowRule(acl) ? allowed : denied).insert(acl.principal);
  std::erase_if(some, [&](const Acl& acl) {
    if (!IsMembership(acl)) return !IsAllowRule(acl);
    const std::string group = metadata::PrincipalOfGroup(acl.name);
    return denied.contains(group) && !allowed.contains(group);
  });
  return some;
}

std::vector<std::string> FindLocalTopicsReached(const metadata::Image& image,
                                                const metadata::MirrorLink& link,
                                                const client::Acls& copies) {
  ResourceNames unreached = ListLocalTopics(image, link);
  std::vector<std::string> out;
  const auto follow = [&](const Acl& rule) {
    const std::size_t known = out.size();
    for (const std::string& topic : NamesCoveredBy(rule, unreached)) {
      if (!IsAllowRule(rule) || !IsOverruled(image.acls, rule, topic)) out.push_back(topic);
    }
    for (std::size_t at = known; at < out.size(); ++at) unreached.erase(out[at]);
  };
  std::map<std::string, std::vector<Acl>> rules_of_groups;
  for (const Acl& acl : copies) {
    if (acl.type == ResourceType::kTopic) follow(acl);
    if (!IsMembership(acl) || unreached.empty()) continue;
    const auto [rules, is_new] = rules_of_groups.try_emplace(acl.name);
    if (is_new) {
      rules->second = image.acls.Find(
          {.type = ResourceType::kTopic, .principal = metadata::PrincipalOfGroup(acl.name)});
    }
    for (Acl rule : rules->second) {
      rule.principal = acl.principal;
      follow(rule);
    }
  }
  std::ranges::sort(out);
  return out;
}

std::vector<std::string> FindAclProblems(const metadata::Image& image,
                                         const metadata::MirrorLink& link) {
  client::Acls owned = AclsOfLink(image, link.id);
  if (owned.empty() || link.state == metadata::LinkState::kEnded) return {};
  if (image.rights == metadata::RightsMode::kOff) {
    if (backup::OnlyOfFirstAdministrator(owned)) return {};
    return {fmt::format(
        "the link has copied {}, without effect while the rights mode is off; run `kronika rights "
        "report`, and then `kronika rights enforce`",
        Plural(owned.size(), "ACL"))};
  }
  // A reversal has adopted the ACLs of this cluster's own administrators.
  if (IsReversedLink(image, link.id)) {
    std::erase_if(owned, [&](const Acl& acl) {
      return IsAllowRule(acl) &&
             image.acls.Contains({.type = ResourceType::kCluster,
                                  .name = std::string(metadata::kClusterResource.name),
                                  .principal = acl.principal});
    });
  }
  auto topics = FindLocalTopicsReached(image, link, owned);
  if (topics.empty()) return {};
  return {fmt::format(
      "ACLs that the link has copied apply to this cluster's own topics {}; narrow those rules at "
      "the source, or override an ALLOW rule with a DENY rule here",
      FirstNames(std::move(topics)))};
}

client::Acls AclsOfLink(const metadata::Image& image, const Uuid& link) {
  client::Acls out;
  image.mirrored_acls.ForEach([&](const Acl& acl, const Uuid& owner) {
    if (owner == link) out.insert(out.end(), acl);
  });
  return out;
}

}  // namespace kronika::mirror::control

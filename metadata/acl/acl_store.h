// AclStore: a set of ACLs, ordered for the question what one principal may do.
//
//   principal ──▶ (resource type, pattern type, name) ──▶ (host, operation, permission), sorted
//
// Any thread; copies share what they have in common (persistent_map.h). Invariants:
// 1. No principal is without a pattern and no pattern without a rule: equal sets are equal stores.
// 2. Allows and AllowsAny allocate nothing, and read only the ACLs of the caller's principals: its
//    own, User:*, and the groups of its token and of its memberships.
// 3. The cost of a resource's hosts grows with the number of different prefix lengths among them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "metadata/acl/acl.h"
#include "metadata/acl/address_range.h"
#include "metadata/acl/caller.h"
#include "metadata/persistent_map.h"

namespace kronika::metadata {

class AclStore {
 public:
  std::size_t size() const { return size_; }
  bool Contains(const Acl& acl) const;
  // False if the store is as before.
  bool Add(const Acl& acl);
  bool Remove(const Acl& acl);
  // Sorted, so the ACLs of one resource stand together.
  std::vector<Acl> Find(const AclFilter& filter) const;

  // What the ACLs alone say; rights.h has the whole decision.
  bool Allows(const Caller& caller, Operation operation, Resource resource) const;
  bool AllowsAny(const Caller& caller, Operation operation, ResourceType type) const;
  // The ACL on which the answer of Allows rests: a DENY, or else an ALLOW. None: no ACL matches.
  std::optional<Acl> Explain(const Caller& caller, Operation operation, Resource resource) const;
  // The principals of the groups in which it has a membership; sorted. Valid as long as the store.
  std::span<const std::string> GroupsOf(std::string_view principal) const;

  std::size_t denial_count() const { return denial_count_; }
  // The DENY ACLs that can match no request (unmatchable.h), each with the reason.
  const PersistentMap<Acl, std::string>& unmatchable_denials() const { return unmatchable_; }

  // Calls visit(acl, added) for each ACL that only one of the two has.
  static void Diff(const AclStore& before, const AclStore& after,
                   const std::function<void(const Acl&, bool)>& visit);
  bool operator==(const AclStore&) const = default;

 private:
  struct Rule {
    explicit Rule(const Acl& acl);
    AddressRange range;
    std::string host;
    Operation operation;
    Permission permission;
    auto operator<=>(const Rule&) const = default;
  };
  using Rules = std::vector<Rule>;
  using Pattern = std::tuple<ResourceType, PatternType, std::string>;
  using Patterns = PersistentMap<Pattern, std::shared_ptr<const Rules>>;
  class Search;

  const Rules* RulesAt(const Acl& acl) const;
  void SetRulesAt(const Acl& acl, Rules rules);
  void IndexMembership(const Acl& acl, bool present);
  void IndexDenial(const Acl& acl, bool present);

  PersistentMap<std::string, Patterns> principals_;
  PersistentMap<std::string, std::shared_ptr<const std::vector<std::string>>> groups_;  // by member
  PersistentMap<Acl, std::string> unmatchable_;
  std::size_t size_ = 0;
  std::size_t denial_count_ = 0;
};

}  // namespace kronika::metadata

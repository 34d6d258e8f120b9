// The set and the search in it; see acl_store.h.
#include "metadata/acl/acl_store.h"

#include <algorithm>

#include "metadata/acl/unmatchable.h"

namespace kronika::metadata {
namespace {

using PatternView = std::tuple<ResourceType, PatternType, std::string_view>;

bool Implies(Operation allowed, Operation asked) {
  if (asked == Operation::kDescribeConfigs) return allowed == Operation::kAlterConfigs;
  return asked == Operation::kDescribe &&
         (allowed == Operation::kRead || allowed == Operation::kWrite ||
          allowed == Operation::kDelete || allowed == Operation::kAlter);
}

// Calls visit(acl) for each of the rules; null: there are none.
template <class Pattern, class Rules, class Visit>
void EachAcl(const std::string& principal, const Pattern& pattern, const Rules* rules,
             Visit visit) {
  if (!rules) return;
  Acl acl{.principal = principal};
  std::tie(acl.type, acl.pattern, acl.name) = pattern;
  for (const auto& rule : **rules) {
    acl.host = rule.host;
    acl.operation = rule.operation;
    acl.permission = rule.permission;
    visit(acl);
  }
}

}  // namespace

AclStore::Rule::Rule(const Acl& acl)
    : range(AddressRange::Parse(acl.host)),
      host(acl.host),
      operation(acl.operation),
      permission(acl.permission) {}

// One caller's question about one operation on one type of resource.
class AclStore::Search {
 public:
  Search(const AclStore& store, const Caller& caller, Operation operation, ResourceType type)
      : store_(store),
        caller_(caller),
        address_(AddressRange::Parse(caller.address)),
        operation_(operation),
        type_(type) {}

  // With kPrefixed the question is about names that begin so and have no ACL of their own.
  bool Allows(PatternType pattern, std::string_view name) const {
    Verdict verdict = Verdict::kNone;
    EachPrincipal([&](std::string_view, const Patterns& set) {
      verdict = std::max({verdict, OfLiteral(set, kWildcard), OfPrefixes(set, name)});
      if (pattern == PatternType::kLiteral) verdict = std::max(verdict, OfLiteral(set, name));
    });
    return verdict == Verdict::kAllowed;
  }

  // Whether some ACL allows, and no ACL denies all that it names.
  bool AllowsAny() const {
    bool found = Allows(PatternType::kPrefixed, "");
    EachPrincipal([&](std::string_view, const Patterns& set) {
      if (found) return;
      set.ForEach([&](const Pattern& key, const auto& rules) {
        const auto& [type, pattern, name] = key;
        found =
            found || (type == type_ && Of(*rules) == Verdict::kAllowed && Allows(pattern, name));
      });
    });
    return found;
  }

  std::optional<Acl> Explain(std::string_view name) const {
    std::optional<Acl> out;
    Verdict verdict = Verdict::kNone;
    AclFilter filter{.type = type_, .pattern = PatternType::kMatch, .name = std::string(name)};
    EachPrincipal([&](std::string_view principal, const Patterns&) {
      filter.principal = principal;
      for (Acl& acl : store_.Find(filter)) {
        const Verdict own = Of({Rule(acl)});
        if (own > verdict) out = std::move(acl);
        verdict = std::max(verdict, own);
      }
    });
    return out;
  }

 private:
  enum class Verdict { kNone, kAllowed, kDenied };  // the greater one wins

  // Calls visit(principal, patterns) for those of the caller's principals that have ACLs.
  template <class Visit>
  void EachPrincipal(Visit visit) const {
    const auto one = [&](std::string_view principal) {
      if (const Patterns* set = store_.principals_.Find(principal)) visit(principal, *set);
    };
    one(caller_.principal);
    one(kEveryUser);
    std::ranges::for_each(caller_.groups, one);
    std::ranges::for_each(store_.GroupsOf(caller_.principal), one);
  }

  // Among the hosts of one family and prefix length, only one range can contain the address.
  Verdict Of(const Rules& rules) const {
    const auto length_of = [](const Rule& rule) {
      return std::pair(rule.range.family, rule.range.prefix_bits);
    };
    Verdict verdict = Verdict::kNone;
    for (auto first = rules.begin(); first != rules.end();) {
      const auto end =
          std::ranges::upper_bound(first, rules.end(), length_of(*first), {}, length_of);
      const AddressRange range = first->range.family == AddressRange::Family::kAll
                                     ? first->range
                                     : address_.WithPrefix(first->range.prefix_bits);
      if (range.Contains(address_)) {
        for (const Rule& rule : std::ranges::equal_range(first, end, range, {}, &Rule::range))
          verdict = std::max(verdict, OfOperation(rule));
      }
      first = end;
    }
    return verdict;
  }

  Verdict OfOperation(const Rule& rule) const {
    const bool named = rule.operation == operation_ || rule.operation == Operation::kAll;
    if (rule.permission == Permission::kDeny) return named ? Verdict::kDenied : Verdict::kNone;
    return named || Implies(rule.operation, operation_) ? Verdict::kAllowed : Verdict::kNone;
  }

  Verdict OfLiteral(const Patterns& set, std::string_view name) const {
    const auto* rules = set.Find(PatternView(type_, PatternType::kLiteral, name));
    return rules ? Of(**rules) : Verdict::kNone;
  }

  // The nearest key below a name is a prefix of it, or shows how long a prefix can be at most.
  Verdict OfPrefixes(const Patterns& set, std::string_view name) const {
    Verdict verdict = Verdict::kNone;
    while (!name.empty()) {
      const auto* below = set.Floor(PatternView(type_, PatternType::kPrefixed, name));
      if (!below) break;
      const auto& [type, pattern, prefix] = below->first;
      if (type != type_ || pattern != PatternType::kPrefixed) break;
      name = {name.begin(), std::ranges::mismatch(name, prefix).in1};
      if (name.empty() || name.size() < prefix.size()) continue;
      verdict = std::max(verdict, Of(*below->second));
      name.remove_suffix(1);
    }
    return verdict;
  }

  const AclStore& store_;
  const Caller& caller_;
  const AddressRange address_;
  const Operation operation_;
  const ResourceType type_;
};

bool AclStore::Allows(const Caller& caller, Operation operation, Resource resource) const {
  return Search(*this, caller, operation, resource.type)
      .Allows(PatternType::kLiteral, resource.name);
}

bool AclStore::AllowsAny(const Caller& caller, Operation operation, ResourceType type) const {
  return Search(*this, caller, operation, type).AllowsAny();
}

std::optional<Acl> AclStore::Explain(const Caller& caller, Operation operation,
                                     Resource resource) const {
  return Search(*this, caller, operation, resource.type).Explain(resource.name);
}

std::span<const std::string> AclStore::GroupsOf(std::string_view principal) const {
  const auto* groups = groups_.Find(principal);
  return groups != nullptr ? std::span(**groups) : std::span<const std::string>();
}

void AclStore::IndexMembership(const Acl& acl, bool present) {
  if (!IsMembership(acl)) return;
  const auto before = GroupsOf(acl.principal);
  std::vector<std::string> groups(before.begin(), before.end());
  const std::string group = PrincipalOfGroup(acl.name);
  const auto place = std::ranges::lower_bound(groups, group);
  present ? groups.insert(place, group) : groups.erase(place);
  if (groups.empty()) {
    groups_.Erase(acl.principal);
  } else {
    groups_.Set(acl.principal, std::make_shared<const std::vector<std::string>>(std::move(groups)));
  }
}

void AclStore::IndexDenial(const Acl& acl, bool present) {
  if (acl.permission != Permission::kDeny) return;
  if (present) {
    ++denial_count_;
    if (const Status usable = CheckCanMatch(acl); !usable)
      unmatchable_.Set(acl, usable.error().text);
  } else {
    --denial_count_;
    unmatchable_.Erase(acl);
  }
}

const AclStore::Rules* AclStore::RulesAt(const Acl& acl) const {
  const Patterns* set = principals_.Find(acl.principal);
  const auto* rules = set ? set->Find(PatternView(acl.type, acl.pattern, acl.name)) : nullptr;
  return rules ? rules->get() : nullptr;
}

void AclStore::SetRulesAt(const Acl& acl, Rules rules) {
  const Patterns* before = principals_.Find(acl.principal);
  Patterns set = before ? *before : Patterns();
  const Pattern key(acl.type, acl.pattern, acl.name);
  if (rules.empty()) {
    set.Erase(key);
  } else {
    set.Set(key, std::make_shared<const Rules>(std::move(rules)));
  }
  if (set.empty()) {
    principals_.Erase(acl.principal);
  } else {
    principals_.Set(acl.principal, std::move(set));
  }
}

bool AclStore::Contains(const Acl& acl) const {
  const Rules* rules = RulesAt(acl);
  return rules && std::ranges::binary_search(*rules, Rule(acl));
}

bool AclStore::Add(const Acl& acl) {
  if (Contains(acl)) return false;
  const Rules* before = RulesAt(acl);
  Rules rules = before ? *before : Rules();
  const Rule rule(acl);
  rules.insert(std::ranges::lower_bound(rules, rule), rule);
  SetRulesAt(acl, std::move(rules));
  IndexMembership(acl, /*present=*/true);
  IndexDenial(acl, /*present=*/true);
  ++size_;
  return true;
}

bool AclStore::Remove(const Acl& acl) {
  const Rules* before = RulesAt(acl);
  Rules rules = before ? *before : Rules();
  if (std::erase(rules, Rule(acl)) == 0) return false;
  SetRulesAt(acl, std::move(rules));
  IndexMembership(acl, /*present=*/false);
  IndexDenial(acl, /*present=*/false);
  --size_;
  return true;
}

std::vector<Acl> AclStore::Find(const AclFilter& filter) const {
  std::vector<Acl> out;
  const auto take = [&](const Acl& acl) {
    if (Matches(filter, acl)) out.push_back(acl);
  };
  const auto search = [&](const std::string& principal, const Patterns& set) {
    if (filter.IsNarrow()) {
      const Pattern key(filter.type, filter.pattern, *filter.name);
      return EachAcl(principal, key, set.Find(key), take);
    }
    set.ForEach(
        [&](const Pattern& key, const auto& rules) { EachAcl(principal, key, &rules, take); });
  };
  if (!filter.principal) {
    principals_.ForEach(search);
  } else if (const Patterns* set = principals_.Find(*filter.principal)) {
    search(*filter.principal, *set);
  }
  std::ranges::sort(out);
  return out;
}

void AclStore::Diff(const AclStore& before, const AclStore& after,
                    const std::function<void(const Acl&, bool)>& visit) {
  const auto if_removed = [&](const Acl& acl) {
    if (!after.Contains(acl)) visit(acl, false);
  };
  const auto if_added = [&](const Acl& acl) {
    if (!before.Contains(acl)) visit(acl, true);
  };
  const Patterns none;
  const auto compare = [&](const std::string& principal, const Patterns* was, const Patterns* is) {
    Patterns::Diff(was ? *was : none, is ? *is : none,
                   [&](const Pattern& key, const auto* old_rules, const auto* new_rules) {
                     EachAcl(principal, key, old_rules, if_removed);
                     EachAcl(principal, key, new_rules, if_added);
                   });
  };
  decltype(principals_)::Diff(before.principals_, after.principals_, compare);
}

}  // namespace kronika::metadata

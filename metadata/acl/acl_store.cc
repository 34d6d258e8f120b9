// The set and the search in it; see acl_store.h.
#include "metadata/acl/acl_store.h"

#include <algorithm>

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

// One caller's question about one operation on one type of resource.
class AclStore::Search {
 public:
  Search(const AclStore& store, const Caller& caller, Operation operation, ResourceType type)
      : sets_{store.principals_.Find(caller.principal), store.principals_.Find(kEveryUser)},
        address_(caller.address),
        operation_(operation),
        type_(type) {}

  // With kPrefixed the question is about names that begin so and have no ACL of their own.
  bool Allows(PatternType pattern, std::string_view name) const {
    Verdict verdict = Verdict::kNone;
    for (const Patterns* set : sets_) {
      if (!set) continue;
      verdict = std::max({verdict, OfLiteral(*set, kWildcard), OfPrefixes(*set, name)});
      if (pattern == PatternType::kLiteral) verdict = std::max(verdict, OfLiteral(*set, name));
    }
    return verdict == Verdict::kAllowed;
  }

  // Whether some ACL allows, and no ACL denies all that it names.
  bool AllowsAny() const {
    bool found = Allows(PatternType::kPrefixed, "");
    for (const Patterns* set : sets_) {
      if (!set || found) continue;
      set->ForEach([&](const Pattern& key, const auto& rules) {
        const auto& [type, pattern, name] = key;
        found =
            found || (type == type_ && Of(*rules) == Verdict::kAllowed && Allows(pattern, name));
      });
    }
    return found;
  }

 private:
  enum class Verdict { kNone, kAllowed, kDenied };  // the greater one wins

  Verdict Of(const Rules& rules) const {
    Verdict verdict = Verdict::kNone;
    const auto host_of = [](const Rule& rule) { return std::string_view(rule.host); };
    for (const std::string_view host : {kWildcard, address_}) {
      for (const Rule& rule : std::ranges::equal_range(rules, host, {}, host_of)) {
        const bool named = rule.operation == operation_ || rule.operation == Operation::kAll;
        if (rule.permission == Permission::kDeny) {
          if (named) return Verdict::kDenied;
        } else if (named || Implies(rule.operation, operation_)) {
          verdict = Verdict::kAllowed;
        }
      }
    }
    return verdict;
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

  const Patterns* const sets_[2];
  const std::string_view address_;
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
  return rules && std::ranges::binary_search(*rules, Rule{acl.host, acl.operation, acl.permission});
}

bool AclStore::Add(const Acl& acl) {
  if (Contains(acl)) return false;
  const Rules* before = RulesAt(acl);
  Rules rules = before ? *before : Rules();
  const Rule rule{acl.host, acl.operation, acl.permission};
  rules.insert(std::ranges::lower_bound(rules, rule), rule);
  SetRulesAt(acl, std::move(rules));
  ++size_;
  return true;
}

bool AclStore::Remove(const Acl& acl) {
  const Rules* before = RulesAt(acl);
  Rules rules = before ? *before : Rules();
  if (std::erase(rules, Rule{acl.host, acl.operation, acl.permission}) == 0) return false;
  SetRulesAt(acl, std::move(rules));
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

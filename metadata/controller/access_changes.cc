// What is refused, and which records follow; see access_changes.h.
#include "metadata/controller/access_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/text/utf8.h"
#include "metadata/configs/live_configs.h"
#include "metadata/controller/access/lockout.h"
#include "metadata/image/mirror_lookup.h"
#include "metadata/image/rights.h"
#include "metadata/store/codec.h"

namespace kronika::metadata {
namespace {

constexpr std::size_t kTextBytesMax = 4096;  // of a name, a principal or a salt
// Of one request; they bound the time that it takes on the loop.
constexpr std::size_t kRecordsMax = 10'000;
constexpr std::size_t kAclsSearchedMax = 2'000'000;

Refusal Invalid(std::string text) {
  return {.code = RefusalCode::kInvalidRequest, .text = std::move(text)};
}

Refusal Unacceptable(std::string text) {
  return {.code = RefusalCode::kUnacceptableCredential, .text = std::move(text)};
}

bool IsName(std::string_view text) {
  return !text.empty() && text.size() <= kTextBytesMax && IsUtf8(text) && !text.contains('\0');
}

std::string NameRule(std::string_view what) {
  return fmt::format("{} must be 1 to {} bytes of UTF-8 text", what, kTextBytesMax);
}

template <class AclOrFilter>
Refusal Malformed(std::string_view what, const AclOrFilter& in) {
  return Invalid(fmt::format(
      "Invalid {}: resource type {}, pattern type {}, operation {}, permission {}", what,
      NameOf(in.type), NameOf(in.pattern), NameOf(in.operation), NameOf(in.permission)));
}

// Kafka takes any text without a slash, and a DENY with it denies nobody.
bool IsAclHost(const std::string& host) {
  if (IsRange(host)) return IsName(host) && AddressRange::Parse(host).is_valid();
  return host == kWildcard || (!host.empty() && NormalAddress(host) == host);
}

std::optional<Refusal> CheckMembership(const Acl& acl) {
  if (acl != Membership(acl.name, acl.principal) || acl.name == kWildcard)
    return Invalid("A membership is a literal ALLOW of ALL operations on one group, for all hosts");
  if (!acl.principal.starts_with("User:") || acl.principal == "User:" ||
      acl.principal == kEveryUser)
    return Invalid("A member of a user group must be a single user, such as User:alice");
  return std::nullopt;
}

std::optional<Refusal> Check(const AclAdded& change) {
  const Acl& acl = change.acl;
  if (!IsWellFormed(acl)) return Malformed("ACL", acl);
  if (acl.type == ResourceType::kCluster && acl.name != kClusterResource.name)
    return Invalid(fmt::format("The name of the cluster resource in an ACL must be {}",
                               kClusterResource.name));
  if (!IsName(acl.name)) return Invalid(NameRule("A resource name"));
  if (!IsName(acl.principal)) return Invalid(NameRule("A principal"));
  if (!acl.principal.contains(':'))
    return Invalid(fmt::format("The principal lacks its type: write User:{}", acl.principal));
  if (!IsAclHost(acl.host)) {
    return Invalid(
        "The host of an ACL must be *, an IP address, or a range such as 10.1.0.0/16 or "
        "2001:db8::/32; host names are not supported");
  }
  return IsMembership(acl) ? CheckMembership(acl) : std::nullopt;
}

std::optional<Refusal> Check(const AclFilter& filter) {
  if (!IsWellFormed(filter)) return Malformed("filter", filter);
  return std::nullopt;
}

std::optional<Refusal> Check(const VerifierSet& change) {
  const ScramVerifier& verifier = change.verifier;
  if (auto wrong = CheckUser(change.user, verifier.mechanism)) return wrong;
  if (verifier.iterations < kScramIterationsMin || verifier.iterations > kScramIterationsMax) {
    return Unacceptable(fmt::format("Too {} iterations: give {} to {}",
                                    verifier.iterations < kScramIterationsMin ? "few" : "many",
                                    kScramIterationsMin, kScramIterationsMax));
  }
  if (verifier.salt.empty() || verifier.salt.size() > kTextBytesMax)
    return Unacceptable(fmt::format("A salt must have 1 to {} bytes", kTextBytesMax));
  const std::size_t bytes = ScramKeyBytes(verifier.mechanism);
  if (verifier.stored_key.size() != bytes || verifier.server_key.size() != bytes)
    return Unacceptable(
        fmt::format("A salted password of {} must have {} bytes", Name(verifier.mechanism), bytes));
  return std::nullopt;
}

std::optional<Refusal> Check(const VerifierRemoved& change) {
  return CheckUser(change.user, change.mechanism);
}

// The link would add it again in its next round (safety rule M6).
std::optional<Refusal> CheckNotMirrored(const Image& image, const Acl& acl) {
  const Uuid* owner = image.mirrored_acls.Find(acl);
  const MirrorLink* link = owner != nullptr ? FindMirrorLink(image, *owner) : nullptr;
  if (link == nullptr || link->state == LinkState::kEnded) return std::nullopt;
  return Refusal{RefusalCode::kPolicyViolation,
                 fmt::format("mirror link {} copies {}, and would restore it: remove it at the "
                             "link's source, or override an ALLOW rule with a DENY rule here",
                             link->name, Describe(acl))};
}

class Planner {
 public:
  Planner(const Image& image, Records& records) : image_(image), records_(records) {}

  AccessResult operator()(const AclAdded& change) {
    searched_ += Neighbours(change.acl)++;
    if (image_.acls.Contains(change.acl) || acls_.contains(change.acl)) return {};
    if (IsMembership(change.acl)) {
      const std::string& member = change.acl.principal;
      if (auto full = CheckGroupCount(image_, member, ++groups_added_[member]))
        return {.refusal = full};
    }
    acls_.insert(change.acl);
    records_.emplace_back(change);
    return {};
  }

  AccessResult operator()(const AclFilter& filter) {
    AccessResult result{.removed = image_.acls.Find(filter)};
    matched_ += result.removed.size();
    searched_ += filter.IsNarrow()
                     ? Neighbours({filter.type, filter.pattern, *filter.name, *filter.principal})
                     : image_.acls.size();
    for (const Acl& acl : result.removed) {
      if (auto mirrored = CheckNotMirrored(image_, acl)) return {.refusal = std::move(mirrored)};
    }
    for (const Acl& acl : result.removed) {
      if (acls_.insert(acl).second) records_.emplace_back(AclRemoved{acl});
    }
    return result;
  }

  AccessResult operator()(VerifierSet change) {
    ScramVerifier& wanted = change.verifier;
    const bool is_first = changed_users_.emplace(change.user, wanted.mechanism).second;
    const ScramVerifier* now =
        is_first ? image_.FindVerifier(change.user, wanted.mechanism) : nullptr;
    wanted.replaced_salt = now != nullptr ? now->replaced_salt : "";
    if (now != nullptr && wanted == *now) return {};
    const bool keeps = now != nullptr && IsAccessSwitchOn(image_, kKeepSessionsConfig);
    wanted.replaced_salt = keeps ? now->session_salt() : "";
    records_.emplace_back(std::move(change));
    return {};
  }

  AccessResult operator()(const VerifierRemoved& change) {
    if (!image_.FindVerifier(change.user, change.mechanism)) {
      return {.refusal =
                  Refusal{.code = RefusalCode::kUnknownUser,
                          .text = "Attempt to delete a user credential that does not exist"}};
    }
    changed_users_.emplace(change.user, change.mechanism);
    if (removed_users_.emplace(change.user, change.mechanism).second) records_.emplace_back(change);
    return {};
  }

  bool TooMuch() const {
    return std::max(records_.size(), matched_) > kRecordsMax || searched_ > kAclsSearchedMax;
  }

 private:
  // How many ACLs have this principal and resource: each change of one goes through them all.
  std::size_t& Neighbours(const Acl& acl) {
    const auto [place, is_new] =
        neighbours_.try_emplace({acl.type, acl.pattern, acl.name, acl.principal});
    if (is_new)
      place->second = image_.acls.Find({acl.type, acl.pattern, acl.name, acl.principal}).size();
    return place->second;
  }

  const Image& image_;
  Records& records_;
  std::set<Acl> acls_;  // that have a record
  std::set<std::pair<std::string, ScramMechanism>> removed_users_;
  std::set<std::pair<std::string, ScramMechanism>> changed_users_;
  std::map<std::string, std::size_t> groups_added_;  // by member
  std::map<Acl, std::size_t> neighbours_;
  std::size_t matched_ = 0;
  std::size_t searched_ = 0;
};

}  // namespace

std::optional<Refusal> CheckUser(const std::string& user, ScramMechanism mechanism) {
  if (!IsName(user)) return Unacceptable(NameRule("A user name"));
  if (std::ranges::count(kScramMechanisms, mechanism) == 0)
    return Refusal{.code = RefusalCode::kUnknownMechanism, .text = "Unknown SCRAM mechanism"};
  // Rights that are meant for such a user would go to everybody.
  if (const std::string principal = "User:" + user;
      principal == kEveryUser || principal == kAnonymous)
    return Unacceptable(fmt::format("{} is reserved in ACLs: choose another name", principal));
  return std::nullopt;
}

std::optional<Refusal> CheckAccessChange(const AccessChange& change) {
  return std::visit([](const auto& one) { return Check(one); }, change);
}

std::optional<Refusal> CheckGroupCount(const Image& image, const std::string& member,
                                       std::size_t added) {
  if (image.acls.GroupsOf(member).size() + added <= kUserGroupsMax) return std::nullopt;
  return Invalid(fmt::format("{} can be in at most {} groups; remove it from another one first",
                             member, kUserGroupsMax));
}

Result<AccessPlan> ChangeAccess(const ControllerView& view, std::span<const AccessChange> changes) {
  AccessPlan plan;
  Planner planner(view.image, plan.records);
  for (const AccessChange& change : changes) {
    const auto wrong = CheckAccessChange(change);
    plan.results.push_back(wrong ? AccessResult{.refusal = wrong} : std::visit(planner, change));
    if (planner.TooMuch()) break;
  }
  // A part is not done: it could hold an ALLOW without the DENY that was meant to narrow it.
  if (planner.TooMuch() || EncodeRecords(plan.records).size() > view.entry_bytes_max) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "the request is too large, so nothing was changed: send fewer changes or narrower filters");
  }
  if (LocksOut(view.image, view.logins, view.caller, plan.records)) {
    const Refusal lockout{RefusalCode::kPolicyViolation, std::string(kLockoutRefusal)};
    plan.records.clear();
    for (AccessResult& result : plan.results)
      result = {.refusal = result.refusal.value_or(lockout)};
  }
  return plan;
}

std::optional<Refusal> CheckAccessConfig(const ControllerView& view, std::string_view subject,
                                         const ConfigValue& config) {
  if (!IsAllowed(view.image, view.caller, Operation::kAlter, kClusterResource))
    return Denial(RefusalCode::kClusterDenied);
  if (!subject.empty())
    return Invalid(fmt::format(
        "{} applies to the whole cluster: set it as the default of all brokers", config.name));
  if (config.name != kRightsConfig) return std::nullopt;
  const auto has = [&](Operation operation) {
    return HasRight(view.image, view.caller, operation, kClusterResource);
  };
  const bool could_undo = has(Operation::kAlter) && has(Operation::kAlterConfigs);
  if (config.value != NameOf(RightsMode::kEnforce) || could_undo) return std::nullopt;
  return Refusal{
      .code = RefusalCode::kInvalidConfig,
      .text = fmt::format(
          "enforcing ACLs would lock you out: {} lacks ALTER or ALTER_CONFIGS on "
          "the cluster. Authenticate as a super user, or as a user who has both "
          "({}`kronika acl add --user NAME --cluster --operation all`)",
          view.caller.principal,
          view.image.rights == RightsMode::kOff ? "`kronika rights report`, then " : "")};
}

}  // namespace kronika::metadata

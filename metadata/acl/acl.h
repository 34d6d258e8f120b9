// The words of rights: an ACL, a filter for ACLs, and the cluster's rights mode.
//
// Plain values; any thread. The enums of ACLs have the numbers of Kafka's protocol; kAny and kMatch
// stand only in filters. Source: KIP-140, KIP-290.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kronika::metadata {

enum class RightsMode : std::uint8_t {
  kOff,      // everybody may do everything, and clients cannot change ACLs
  kReport,   // nothing is denied, and what the ACLs would refuse is logged
  kEnforce,  // the ACLs decide
};

enum class ResourceType : std::int8_t {
  kAny = 1,
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
  kUserGroup = 100,  // Kronika's own; see Membership()
};

enum class PatternType : std::int8_t { kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4 };

enum class Operation : std::int8_t {
  kAny = 1,
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};

enum class Permission : std::int8_t { kAny = 1, kDeny = 2, kAllow = 3 };

inline constexpr std::string_view kWildcard = "*";  // as a literal name, or as a host
inline constexpr std::string_view kEveryUser = "User:*";
inline constexpr std::string_view kUserPrefix = "User:";
inline constexpr std::string_view kGroupPrefix = "Group:";  // of a user group's principal
// Of one user in the cluster, and of one OAuth token.
inline constexpr std::size_t kUserGroupsMax = 200;

// What a request is about. The name is borrowed.
struct Resource {
  ResourceType type = ResourceType::kTopic;
  std::string_view name;
};
inline constexpr Resource kClusterResource{ResourceType::kCluster, "kafka-cluster"};

struct Acl {
  ResourceType type = ResourceType::kTopic;
  PatternType pattern = PatternType::kLiteral;
  std::string name;
  std::string principal;
  std::string host{kWildcard};  // or an address or a range, as NormalHost gives it
  Operation operation = Operation::kAll;
  Permission permission = Permission::kAllow;
  auto operator<=>(const Acl&) const = default;
};

// That `principal` is a member of a user group is stored as an ACL on that group, so that it
// travels wherever ACLs do (decision 0095).
inline Acl Membership(std::string group, std::string principal) {
  return {.type = ResourceType::kUserGroup,
          .name = std::move(group),
          .principal = std::move(principal)};
}
inline bool IsMembership(const Acl& acl) {
  return acl.type == ResourceType::kUserGroup;
}
inline std::string PrincipalOfGroup(std::string_view group) {
  return std::string(kGroupPrefix).append(group);
}

// A part that is left out matches everything.
struct AclFilter {
  ResourceType type = ResourceType::kAny;
  PatternType pattern = PatternType::kAny;
  std::optional<std::string> name = {};
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  Operation operation = Operation::kAny;
  Permission permission = Permission::kAny;
  // Whether the type kAny matches memberships. Kafka's tools must neither see nor delete them.
  bool with_memberships = false;
  bool operator==(const AclFilter&) const = default;

  // Whether its ACLs are found without a look at all others.
  bool IsNarrow() const {
    return principal && name && type != ResourceType::kAny && pattern >= PatternType::kLiteral;
  }
};

inline const AclFilter kAclsAndMemberships{.with_memberships = true};

// Whether the enums, which may come from a network or a disk, have values that they may have there.
bool IsWellFormed(const Acl& acl);
bool IsWellFormed(const AclFilter& filter);

bool Matches(const AclFilter& filter, const Acl& acl);
// One line for logs and messages.
std::string Describe(const Acl& acl);

// Kafka's names, such as "TRANSACTIONAL_ID"; "UNKNOWN" for a number without one.
std::string_view NameOf(ResourceType type);
std::string_view NameOf(PatternType pattern);
std::string_view NameOf(Operation operation);
std::string_view NameOf(Permission permission);

// The config of all brokers that holds the mode: "off", "report" or "enforce".
inline constexpr std::string_view kRightsConfig = "kronika.rights";
std::string_view NameOf(RightsMode mode);
std::optional<RightsMode> ParseRightsMode(std::string_view text);

// Two more configs of all brokers; metadata/configs/live_configs.cc describes them.
inline constexpr std::string_view kLockoutProtectionConfig = "kronika.lockout.protection";
inline constexpr std::string_view kKeepSessionsConfig = "kronika.password.change.keeps.sessions";
// These three need ALTER on the cluster, and a tool cannot reset them by leaving them out.
inline bool IsAccessConfig(std::string_view name) {
  return name == kRightsConfig || name == kLockoutProtectionConfig || name == kKeepSessionsConfig;
}

}  // namespace kronika::metadata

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

namespace kronika::metadata {

enum class RightsMode : std::uint8_t {
  kOff,      // everybody may do everything
  kReport,   // the same, and what the ACLs would refuse is logged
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
  std::string host{kWildcard};  // or an address, as NormalAddress gives it
  Operation operation = Operation::kAll;
  Permission permission = Permission::kAllow;
  auto operator<=>(const Acl&) const = default;
};

// A part that is left out matches everything.
struct AclFilter {
  ResourceType type = ResourceType::kAny;
  PatternType pattern = PatternType::kAny;
  std::optional<std::string> name = {};
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  Operation operation = Operation::kAny;
  Permission permission = Permission::kAny;
  bool operator==(const AclFilter&) const = default;

  // Whether its ACLs are found without a look at all others.
  bool IsNarrow() const {
    return principal && name && type != ResourceType::kAny && pattern >= PatternType::kLiteral;
  }
};

// Whether the enums, which may come from a network or a disk, have values that they may have there.
bool IsWellFormed(const Acl& acl);
bool IsWellFormed(const AclFilter& filter);

bool Matches(const AclFilter& filter, const Acl& acl);

// Kafka's names, such as "TRANSACTIONAL_ID"; "UNKNOWN" for a number without one.
std::string_view NameOf(ResourceType type);
std::string_view NameOf(PatternType pattern);
std::string_view NameOf(Operation operation);
std::string_view NameOf(Permission permission);

// The config of all brokers that holds the mode: "off", "report" or "enforce".
inline constexpr std::string_view kRightsConfig = "kronika.rights";
std::string_view NameOf(RightsMode mode);
std::optional<RightsMode> ParseRightsMode(std::string_view text);

}  // namespace kronika::metadata

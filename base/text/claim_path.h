// The path to a claim of a token, as identity providers and Strimzi write it. Pure; any thread.
//
//   groups    realm_access.roles    https://example.com/groups
//   resource_access.kafka\.prod.roles           Keycloak's escape
//   $.groups[*]    $['kafka.prod'].roles        JSONPath, as far as it names one claim
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika {

struct ClaimStep {
  std::string name;
  // Only a plain dot precedes it, which may as well be a part of one longer name.
  bool may_join_previous = false;
  bool operator==(const ClaimStep&) const = default;
};
using ClaimPath = std::vector<ClaimStep>;

// Never empty. kInvalidArgument for a text that names no claim, or may name several.
Result<ClaimPath> ParseClaimPath(std::string_view text);

}  // namespace kronika

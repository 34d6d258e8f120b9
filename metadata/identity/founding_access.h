// The first administrator and the first rights mode of a cluster, as lines of its founding text and
// of identity files:
//
//   administrator <name> <mechanism> <iterations> <salt> <StoredKey> <ServerKey>      (in Base64)
//   user <the same fields>
//   rights <report or enforce>
//
// Any thread. The lines count once, in the batch that founds the cluster. From then on the
// administrator is a user like any other, and no restart brings its password or its ACLs back.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "metadata/image/records.h"

namespace kronika::metadata {

struct FoundingAccess {
  std::vector<VerifierSet> administrators = {};
  RightsMode rights = RightsMode::kOff;
  std::vector<VerifierSet> users = {};  // without ACLs
  bool operator==(const FoundingAccess&) const = default;
};

// A verifier for each mechanism. kInvalidArgument: the name.
Result<std::vector<VerifierSet>> NewAdministrator(const std::string& name, const Secret& password);

std::string AccessLines(const FoundingAccess& access);
// False unless the words are one of the lines above.
bool ParseAccessLine(std::span<const std::string_view> words, FoundingAccess& access);

// The users, ACLs that allow them everything, and the mode.
Records RecordsOf(const FoundingAccess& access);

}  // namespace kronika::metadata

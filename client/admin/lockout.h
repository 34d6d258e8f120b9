// Whether a change of ACLs would lock out the caller who makes it.
//
// Blocking, through a Cluster that the caller owns. The protocol tells a client neither its
// principal nor its address, nor whether it is a super user. So every caller that it could be is
// judged, and the warning says whom it holds for.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin/access.h"

namespace kronika::client {

struct AclChange {
  Acls added = {};
  std::vector<metadata::AclFilter> removed = {};
};

// The warning, with the way back. None: the caller keeps ALTER and DESCRIBE on the cluster, rights
// are not enforced, or the ACLs cannot be read.
std::optional<std::string> LockoutWarning(Cluster& cluster, const AclChange& change);

enum class LockoutRisk { kNone, kPossible, kCertain };

// Whether the brokers would refuse to enforce ACLs once `added` exist, because the caller lacks
// ALTER or ALTER_CONFIGS on the cluster. `may_enforce_now` is their answer with `present`. Pure.
LockoutRisk RiskOfEnforcing(const metadata::AclStore& present, const Acls& added,
                            const Security& security, bool may_enforce_now);

struct AccessTrial {
  Acls added = {};
  Acls removed = {};
  std::vector<std::string> deleted_users = {};
};
// For dry runs: changes nothing, and fails if the brokers would refuse the change, as their lockout
// protection does. Kafka and releases before 0.6.0 do not say, nor does any to a caller who may not
// list ACLs.
Status TryAccessChange(Cluster& cluster, const AccessTrial& trial);

// What the commands and the console check before they add ACLs or members. Fails if one can match
// nobody: by its spelling (metadata/acl/unmatchable.h), or because its group is unknown.
Status CheckNewAcls(Cluster& cluster, const Acls& acls);

}  // namespace kronika::client

// Users, ACLs and the rights mode of a cluster.
//
// Blocking, through a Cluster that the caller owns. Source: KIP-140, KIP-554.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/crypto/scram.h"
#include "client/net/cluster.h"
#include "metadata/acl/acl_store.h"

namespace kronika::client {

using Credentials = std::map<ScramMechanism, std::int32_t>;  // the iterations of each
// Those of `names` that exist; without names all.
Result<std::map<std::string, Credentials>> DescribeUsers(Cluster& cluster,
                                                         const std::vector<std::string>& names);

struct CredentialChange {
  ScramMechanism mechanism{};
  std::optional<Secret> password = {};  // none: the credential is deleted
  std::int32_t iterations = kScramIterationsMin;
};
// A request for each, as Kafka's API demands. kTimedOut: some may have been made. Nothing is sent
// without TLS, since the salted password is enough to log in.
Status ChangeUser(Cluster& cluster, const std::string& user, std::vector<CredentialChange> changes);

struct StoredUser {
  std::string name;
  ScramVerifier verifier;
  bool operator==(const StoredUser&) const = default;
};
// For a backup, and back from one. Only Kronika takes these, and only over TLS.
Result<std::vector<StoredUser>> CopyVerifiers(Cluster& cluster);
Status SetVerifier(Cluster& cluster, const StoredUser& user);

// Asks the broker that answered last. False also if it does not tell this client, as it does not
// tell an anonymous one or the holder of a token.
bool HasDelegationTokensEnabled(Cluster& cluster);

using Acls = std::set<metadata::Acl>;
Result<Acls> DescribeAcls(Cluster& cluster, const metadata::AclFilter& filter);
// All ACLs and memberships, for deciding as a broker would.
Result<metadata::AclStore> DescribeAclStore(Cluster& cluster);
// The first error; other ACLs may have been made or deleted.
Status CreateAcls(Cluster& cluster, const Acls& acls);
Status DeleteAcls(Cluster& cluster, const std::vector<metadata::AclFilter>& filters);
struct AclsByEffect {
  std::vector<metadata::Acl> restricting;  // DENY ACLs, and then memberships of groups with one
  std::vector<metadata::Acl> granting;
};
AclsByEffect SplitByEffect(const Acls& acls);
metadata::AclFilter FilterFor(const metadata::Acl& acl);

// "off", "report" or "enforce". kUnsupported: the cluster is not Kronika.
Result<std::string> DescribeRightsMode(Cluster& cluster);
// Also waits a moment for all brokers to know the new mode.
Status SetRightsMode(Cluster& cluster, const std::string& mode, bool dry_run);

// Brokers learn of a change one after the other. Waits a moment at most until `knows` holds of
// each, so that a script's next line finds the change everywhere.
void AwaitBrokers(Cluster& cluster, const std::function<bool(Cluster& one_broker)>& knows);
// The same for an ACL that was added or removed.
void AwaitAcl(Cluster& cluster, const metadata::Acl& acl, bool present);

}  // namespace kronika::client

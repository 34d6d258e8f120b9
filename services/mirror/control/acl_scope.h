// Narrows ACLs to the resources that a link mirrors, and finds the copies that reach beyond them.
//
// Pure; any thread. Safety rule M15: a narrowed rule names one mirrored resource, so it matches no
// topic or group of this cluster, present or future. Members of a user group get copies of its
// rules in place of their membership, which would also give them what the group has here.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/admin/access.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::mirror::control {

inline constexpr std::size_t kNarrowedAclsMax = 200'000;

using ResourceNames = std::set<std::string>;

struct MirroredResources {
  ResourceNames topics = {};
  ResourceNames groups = {};  // that have offsets in those topics, or that the link names
  // Whether a group that has committed nothing yet may become one of those.
  metadata::MirrorMatcher is_unused_group = [](std::string_view) { return false; };
  ResourceNames transactional_ids = {};
  ResourceNames local_transactional_ids = {};  // of this cluster's own producers
};

// On the mirrored resources, the result denies all that `acls` deny. It allows transactional ids
// and IDEMPOTENT_WRITE only to those who may write to a mirrored topic, and nothing else on the
// cluster. Producers invent ids under a prefix, so such a rule stays whole unless it covers a local
// one. kInvalidArgument: it would have more than kNarrowedAclsMax rules.
Result<client::Acls> NarrowAcls(const client::Acls& acls, const MirroredResources& resources);

// Repeats NarrowAcls() only when its inputs have changed. One thread at a time.
class NarrowingCache {
 public:
  // Valid until the next call.
  const Result<client::Acls>& Narrow(const client::Acls& acls, const MirroredResources& resources);

 private:
  client::Acls acls_;
  std::vector<ResourceNames> names_;
  Result<client::Acls> narrowed_;
};

// For when NarrowAcls() fails: `copies` without the ALLOW rules that `acls` no longer grant, and
// with the narrowed DENY rules unless those alone are too many.
client::Acls NarrowRestrictions(const client::Acls& acls, const MirroredResources& resources,
                                client::Acls copies);

// Whether the rule applies to a resource of this name.
bool CoversName(const metadata::Acl& acl, const std::string& name);

// Whether another rule of `store`, for which `counts` holds, has at least the effect of `acl`.
bool IsImpliedByAnother(const metadata::AclStore& store, const metadata::Acl& acl,
                        const std::function<bool(const metadata::Acl&)>& counts);

// Whether `store` has the rule, or another that implies it.
bool IsInForce(const metadata::AclStore& store, const metadata::Acl& acl);

// Names the narrower ALLOW rules of `store` that still grant a part of these rules and memberships,
// as a link's copies do. Absent: there are none.
std::optional<std::string> DescribeRemainingGrants(const metadata::AclStore& store,
                                                   const client::Acls& removed);

// The ALLOW rules and memberships of `some`, without the members of a group that `all` only denies.
client::Acls KeepGrants(client::Acls some, const client::Acls& all);

// What `status` and the cluster's health say about the ACLs that a running link owns: that they
// have no effect, or that they apply to topics of this cluster.
std::vector<std::string> FindAclProblems(const metadata::Image& image,
                                         const metadata::MirrorLink& link);
// Sorted: this cluster's own topics whose rights these copies change.
std::vector<std::string> FindLocalTopicsReached(const metadata::Image& image,
                                                const metadata::MirrorLink& link,
                                                const client::Acls& copies);

// Those that the link has added or adopted.
client::Acls AclsOfLink(const metadata::Image& image, const Uuid& link);

}  // namespace kronika::mirror::control
